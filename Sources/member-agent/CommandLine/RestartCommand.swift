import AgentClient
import AgentSettings
import ArgumentParser
import Console
import GossipRuntime
import Membership
import Operations
import Sharding

struct RestartCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restart",
        abstract: "Restart the bot of one shard, or of all shards in turn.",
        discussion: """
            Under `exec` with an adapter, a standby loads the shards beside the running bot, and then takes over without a \
            gap. --all deploys the code that is on the disks. Its first cluster is a canary: if the new process crashes, hangs or fails \
            clearly more commands, the old one takes over again. Otherwise the others follow, several clusters at once. \
            --force skips that verdict.

            Run it with sudo on any host of the mesh. The node goes on after Ctrl-C. A second --all supersedes the first.
            """)

    @Option(help: .init("The shard to restart.", valueName: "n"))
    var shard: UInt16?

    @Flag(help: "Restart all shards in turn.")
    var all = false

    @Flag(help: "End the restart, evacuation or rebalance that this node leads.")
    var cancel = false

    @Option(help: .init("The application, as `shards` shows it.", valueName: "name"))
    var application = ShardApplication.defaultName

    @Option(
        help: .init(
            "How long a shard may make no progress, at least 15s. [default: \(Rollout.timeoutSeconds)s]",
            valueName: "duration"))
    var timeout: String?

    @Option(
        help: .init(
            """
            How long each shard must stay up before the next follows; the first one \(Rollout.firstSoakFactor) times as long. \
            [default: \(Rollout.soakSeconds)s]
            """, valueName: "duration"))
    var soak: String?

    @Flag(help: "Stop each bot before the next one starts, also where a standby could take over.")
    var noStandby = false

    @OptionGroup var pace: ParallelOption
    @OptionGroup var options: ActionOptions
    @OptionGroup var client: ClientOptions

    func validate() throws {
        guard [shard != nil, all, cancel].count(where: { $0 }) == 1 else {
            throw ValidationError("Give one of --shard N, --all and --cancel.")
        }
        if pace.parallel != nil, !all { throw ValidationError("--parallel is for --all.") }
        if cancel, options.dryRun || options.force {
            throw ValidationError("--cancel takes neither --dry-run nor --force.")
        }
    }

    func run() async throws {
        if cancel { return try await cancelAction(at: client.hostClient()) }
        let query =
            [shard.map { "shard=\($0)" } ?? "all=true"] + ActionOptions.parameter("application", application)
            + ActionOptions.parameter("timeout", timeout) + ActionOptions.parameter("soak", soak)
            + (noStandby ? ["standby=false"] : [])
        let path = "/v1/shards/\(PercentEncoding.segment(application))/restart"
        let push = all ? ["deploy_id=" + String(UInt64.random(in: 0 ... .max), radix: 36)] : []
        let result = try await options.result(
            of: "restart", path, query + pace.query + push, at: client.hostClient())
        if !options.json { await showLastLines(after: result) }
        try options.report(result)
    }

    /// The report of the failure may still be on its way from another host.
    private func showLastLines(after result: ActionAnswer) async {
        guard let cluster = result.failedCluster, let began = result.startedAt else { return }
        for _ in 0..<10 {
            if let response = try? await client.hostClient().get(
                "/v1/failure?cluster=" + PercentEncoding.segment(cluster)),
                let answer = try? NodeClient.decode(FailureAnswer.self, from: response),
                answer.cluster.failures.first?.at ?? "" >= began
            {
                for failure in answer.cluster.failures.prefix(1) {
                    options.say("\(answer.cluster.name) at \(failure.node): \(failure.reason)")
                }
                let terminal = Terminal.ofOutput(environment: RunSettings.Host.environment)
                return StandardOutput.write(
                    Screen(ProgramScreens.lastLines(answer, columns: terminal.columns)).text(on: terminal))
            }
            try? await Task.sleep(for: .milliseconds(500))
        }
    }

    private func cancelAction(at client: NodeClient) async throws {
        let response = try await client.get("/v1/action", allowing: [404])
        guard response.status != 404,
            try NodeClient.decode(ActionAnswer.self, from: response).state == "running"
        else {
            let pools = try NodeClient.decode(ShardsAnswer.self, from: try await client.get("/v1/shards"))
            guard let leader = pools.applications.compactMap(\.restartLedBy).first else {
                return try options.report(
                    ActionAnswer(
                        kind: "cancel", state: "done", message: "This node leads no restart or evacuation"))
            }
            throw Failure.failed(
                "\(TerminalText.printable(leader)) leads the restart. Cancel it on that host.")
        }
        let action = try NodeClient.decode(
            ActionAnswer.self, from: try await client.change("/v1/action/cancel"))
        try options.report(ActionAnswer(kind: "cancel", state: "done", message: action.message))
    }
}
