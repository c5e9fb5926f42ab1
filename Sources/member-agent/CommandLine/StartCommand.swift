import ArgumentParser
import GossipRuntime
import ShardRunner
import Sharding

struct StartCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "start",
        abstract: "Run a sharded bot on this host alone, with a node of its own.",
        usage: "DISCORD_TOKEN=... member-agent start [<options>] -- <program> [<arguments> ...]",
        discussion: """
            It starts a node on loopback, asks Discord for the number of shards, and runs the program as \
            `exec --processes auto` does. The node reads the ROLLCALL_ variables of `run`. With a new state directory, its \
            defaults are ROLLCALL_FAILOVER=fast and ROLLCALL_WITHOUT_MAJORITY=witness.

            To add hosts later, stop it and run `sudo member-agent init`, which keeps the numbers.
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

    func run() async throws {
        let environment = RunSettings.Host.environment
        var own = environment.filter {
            $0.key.hasPrefix("ROLLCALL_") || Self.passed.contains($0.key.uppercased())
        }
        own["ROLLCALL_URL"] = nil
        var plan = try options.plan(
            named: "start", otherwise: "auto", usualRestLimit: 50, Sidecar(http: nil, shardSecretFile: nil),
            environment,
            client: own)
        let token = ["DISCORD_TOKEN", "BOT_TOKEN"].lazy.compactMap { environment[$0] }.first { !$0.isEmpty }
        if let token, own["ROLLCALL_BOT_TOKEN_FILE"] == nil {
            own["ROLLCALL_BOT_TOKEN"] = own["ROLLCALL_BOT_TOKEN"] ?? token
        }
        if let maxShards { own["ROLLCALL_MAX_SHARDS"] = "\(maxShards)" }
        if let region { own["ROLLCALL_REGION"] = region }
        own["ROLLCALL_LOG_LEVEL"] = own["ROLLCALL_LOG_LEVEL"] ?? "warning"
        let settings = try RunFlags().settings(environment: own)
        var state = StartedState(directory: settings.stateDirectory)
        let isSetUp =
            own["ROLLCALL_STATE_DIR"] == nil
            && FileAccess.exists(HostService(unit: "rollcall").stateDirectory)
        guard !state.wasMoved, !isSetUp else {
            throw Failure.failed(
                "`init` has set up a node on this host. Run the bot beside it: `member-agent exec --processes auto -- ...`."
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
        own.merge(state.chooseModes(for: settings)) { $1 }
        // With a name, the host need not wait for its former leases after a power cut. No other host can have that name here.
        plan.instance = plan.instance ?? plan.argusIdentity ?? RunSettings.Host.current(environment: own).name
        // A released adapter asks the node itself.
        plan.sidecar.http = "\(plan.client.nodes[0].endpoint)"
        try await ProgramOptions.run(plan) { [own, state] in LocalNode(own, state: state, region: region) }
    }
}
