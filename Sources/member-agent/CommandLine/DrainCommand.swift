import AgentClient
import ArgumentParser
import Operations

struct DrainCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drain",
        abstract: "Stop giving out shards on the local node.",
        discussion: """
            Use this before you take a host down. Without --evacuate, bots at this node keep running until you stop them. If \
            the node coordinates a pool, another voter takes over within a second. The node stays in the mesh and gives out \
            shards again after --undo or a restart. If the majority needs its vote, as with two hosts, it hands that over.
            """)

    @Flag(
        help:
            "Move this node's shards to spares, and return when its host can be switched off. Needs sudo."
    )
    var evacuate = false

    @Flag(help: "Give out shards again, and end an evacuation. Needs sudo.")
    var undo = false

    @Option(
        help: .init(
            "With --evacuate: how long a shard may make no progress, at least 15s. [default: \(Rollout.timeoutSeconds)s]",
            valueName: "duration"))
    var timeout: String?

    @Flag(help: "Stop each bot before the next one starts, also where a standby could take over.")
    var noStandby = false

    @OptionGroup var pace: ParallelOption
    @OptionGroup var options: ActionOptions
    @OptionGroup var client: ClientOptions

    func validate() throws {
        if evacuate, undo { throw ValidationError("Give either --evacuate or --undo.") }
        if timeout != nil, !evacuate { throw ValidationError("--timeout is for --evacuate.") }
        if noStandby, !evacuate { throw ValidationError("--no-standby is for --evacuate.") }
        if pace.parallel != nil, !evacuate { throw ValidationError("--parallel is for --evacuate.") }
        if undo, options.dryRun || options.force {
            throw ValidationError("--undo takes neither --dry-run nor --force.")
        }
    }

    func run() async throws {
        if undo {
            let client = try client.hostClient()
            _ = try await client.change("/v1/undrain")
            let message =
                "The node at \(client.endpoint) gives out shards again. Those that have moved stay where they are until `member-agent rebalance`"
            return try options.report(ActionAnswer(kind: "undrain", state: "done", message: message))
        }
        guard evacuate else {
            return try options.report(
                await options.result(of: "drain", "/v1/drain", ["strict=true"], at: client.client()))
        }
        let query = ActionOptions.parameter("timeout", timeout) + (noStandby ? ["standby=false"] : [])
        try options.report(
            await options.result(
                of: "evacuation", "/v1/evacuate", query + pace.query, at: client.hostClient()))
    }
}
