import AgentClient
import ArgumentParser
import Operations
import Sharding

struct RebalanceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rebalance",
        abstract: "Spread the load evenly, as after a host has returned.",
        discussion: """
            Processes move from the fullest hosts to the emptiest, by memory and processors. A standby takes over \
            from each without a gap, so this needs `exec` with an adapter.

            Run it with sudo on any host of the mesh. `member-agent restart --cancel` ends it.
            """)

    @Option(help: .init("The application, as `shards` shows it.", valueName: "name"))
    var application = ShardApplication.defaultName

    @Option(
        help: .init(
            "How long a move may make no progress, at least 15s. [default: \(Rollout.timeoutSeconds)s]",
            valueName: "duration"))
    var timeout: String?

    @OptionGroup var pace: ParallelOption
    @OptionGroup var options: ActionOptions
    @OptionGroup var client: ClientOptions

    func run() async throws {
        let query =
            ActionOptions.parameter("application", application) + ActionOptions.parameter("timeout", timeout)
        let path = "/v1/shards/\(PercentEncoding.segment(application))/rebalance"
        try options.report(
            await options.result(of: "rebalance", path, query + pace.query, at: client.hostClient()))
    }
}
