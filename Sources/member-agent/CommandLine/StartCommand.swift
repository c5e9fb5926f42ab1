import AgentExec
import AgentSettings
import ArgumentParser
import GossipRuntime
import ShardRunner
import Sharding
import ViewerHTTP

struct StartCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "start",
        abstract: "Run a sharded bot on this host alone, with a node of its own.",
        usage: "DISCORD_TOKEN=... member-agent start [<options>] -- <program> [<arguments> ...]",
        discussion: """
            It starts a node on loopback, asks Discord for the number of shards, and runs the program as \
            `exec --processes auto --restart always` does. The node reads the ROLLCALL_ variables of `run`. With a new state directory, its \
            defaults are ROLLCALL_FAILOVER=fast and ROLLCALL_WITHOUT_MAJORITY=witness.

            A bot that has once run is restarted for ever, with a back-off of up to 30 seconds. A bot that has never run \
            ends this command after three failures.

            Each bot keeps its own shards and numbers. Unless ROLLCALL_TOKEN is set, only you and root can use the node.

            `member-agent service install` keeps it running after a logout or a reboot.

            To add hosts later, end it and run `sudo member-agent init`, which keeps the numbers.
            """)

    @Option(help: "Region of this host. [ROLLCALL_REGION; default: that of the last start, else default]")
    var region: String?

    @Option(
        help: .init(
            "Number of shards at the first start. Later, use `resize`. [default: what Discord recommends]",
            valueName: "n"))
    var maxShards: Int?

    @OptionGroup var options: ProgramOptions

    /// Of the other variables, some mean one thing to a bot and another to a node, such as SECRET_KEY.
    private static let passed: Set = [
        "HOME", "XDG_STATE_HOME", "HTTPS_PROXY", "NO_PROXY", "SSL_CERT_FILE", "SSL_CERT_DIR",
        "LD_LIBRARY_PATH",
    ]

    struct Prepared {
        var plan: ProgramPlan
        var state: StartedState
        var settings: RunSettings
        var nodeEnvironment: [String: String]
        var region: String
        var ceiling: ProcessCeiling?
    }

    func run() async throws {
        let prepared = try prepare(options.source(named: "start"))
        var state = prepared.state
        let own = prepared.nodeEnvironment.merging(state.chooseModes(for: prepared.settings)) { $1 }
        try await ProgramOptions.run(prepared.plan) {
            [state, region = prepared.region, ceiling = prepared.ceiling] in
            LocalNode(own, state: state, region: region, ceiling: ceiling)
        }
    }

    /// Checks the flags and the variables. It starts nothing, and writes nothing.
    func prepare(_ source: ProgramSource) throws -> Prepared {
        let environment = source.first.environment
        var own = environment.filter {
            $0.key.hasPrefix("ROLLCALL_") || Self.passed.contains($0.key.uppercased())
        }
        own["ROLLCALL_URL"] = nil
        if let name = ["DISCORD_TOKEN", "BOT_TOKEN"].first(where: { environment[$0]?.isEmpty == false }),
            own["ROLLCALL_BOT_TOKEN_FILE"] == nil, own["ROLLCALL_BOT_TOKEN"] == nil
        {
            guard let token = DiscordToken(environment[name] ?? "") else {
                throw Failure.usage(
                    "\(name) does not contain a bot token: it must be one word of visible ASCII characters.")
            }
            own["ROLLCALL_BOT_TOKEN"] = token.secret.text
            own[DiscordToken.originVariable] = name
        }
        if let maxShards { own["ROLLCALL_MAX_SHARDS"] = "\(maxShards)" }
        if let region { own["ROLLCALL_REGION"] = region }
        own["ROLLCALL_LOG_LEVEL"] = own["ROLLCALL_LOG_LEVEL"] ?? "warning"
        let settings = try RunFlags().settings(environment: own)
        let state = StartedState(of: settings.shards.bot, under: settings.stateDirectory)
        let isSetUp =
            own["ROLLCALL_STATE_DIR"] == nil
            && FileAccess.exists(HostService(unit: "rollcall").stateDirectory)
        guard !state.wasMoved, !isSetUp else {
            throw Failure.failed(
                """
                `init` has set up a node on this host. Run the bot beside it: `member-agent exec --processes auto -- ...`. \
                For another bot, set ROLLCALL_STATE_DIR to a new directory, and \(LocalNode.otherPorts).
                """
            )
        }
        guard settings.shards.applications.contains(where: { $0.plan.hasToken || $0.plan.shards != nil })
        else {
            throw Failure.usage(
                "Set DISCORD_TOKEN to the bot's token, so that Discord can tell the number of shards. Or set --max-shards."
            )
        }
        let region =
            own["ROLLCALL_REGION"] == nil ? state.settings?.region ?? settings.region : settings.region
        own["ROLLCALL_REGION"] = region
        own["ROLLCALL_STATE_DIR"] = state.directory
        let hasTokens = !settings.access.viewerTokens.isEmpty && !settings.access.ingestTokens.isEmpty
        if settings.given[.ownerOnly] == nil, settings.http.isLoopback, !hasTokens {
            own["ROLLCALL_OWNER_ONLY"] = "true"
        }
        // The last start may have had another port. A released adapter asks the node itself, and needs the address too.
        let sidecar = Sidecar(
            http: own["ROLLCALL_HTTP"].flatMap { $0.hasPrefix("https:") ? $0 : nil }
                ?? "\(settings.http.onThisHost)", shardSecretFile: nil)
        var plan = try options.plan(
            source, otherwise: "auto", usualCap: ProcessCeiling.processesMax, usualRestLimit: 50,
            usualRestart: "always", sidecar, client: own)
        plan.cleansToken = true
        // With a name, the host need not wait for its former leases after a power cut. No other host can have that name here.
        plan.instance = plan.instance ?? plan.argusIdentity ?? RunSettings.Host.current(environment: own).name
        // A later change of --shards renames the clusters, so a new bot has to fit. One that has run is better partly up.
        let ceiling = (state.settings == nil && !options.hasOwnLimit ? plan.limit : nil).map {
            ProcessCeiling($0, filesAllow: plan.filesAllow, shardsEach: plan.runner.shardsMax)
        }
        return Prepared(
            plan: plan, state: state, settings: settings, nodeEnvironment: own, region: region,
            ceiling: ceiling)
    }
}
