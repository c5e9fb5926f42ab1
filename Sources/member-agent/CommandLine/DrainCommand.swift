import ArgumentParser
import GossipRuntime
import Membership
import NIOCore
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
            "Move this node's shards to spares one by one, and return when its host can be switched off. Needs sudo."
    )
    var evacuate = false

    @Flag(help: "Give out shards again, and end an evacuation. Needs sudo.")
    var undo = false

    @Option(
        help: .init(
            "With --evacuate: how long each shard may take, at least 15s. [default: \(Rollout.timeoutSeconds)s]",
            valueName: "duration"))
    var timeout: String?

    @OptionGroup var client: ClientOptions

    func validate() throws {
        if evacuate, undo { throw ValidationError("Give either --evacuate or --undo.") }
        if timeout != nil, !evacuate { throw ValidationError("--timeout is for --evacuate.") }
    }

    func run() async throws {
        if evacuate { return try await client.hostClient().perform("/v1/evacuate?", timeout: timeout) }
        if undo {
            let client = try client.hostClient()
            _ = try await client.change("/v1/undrain")
            return print(
                "The node at \(client.endpoint) gives out shards again. Those that have moved stay where they are."
            )
        }
        var client = try client.client()
        client.patience = .seconds(90)
        let response = try await client.post("/v1/drain?strict=true", allowing: [409])
        print(
            "The node at \(client.endpoint) gives out no more shards. Its bots keep running until you stop them."
        )
        guard response.status == 409 else { return }
        struct Refusal: Decodable { var detail: String }
        throw Failure.failed(
            "Do not stop it yet: \(try NodeClient.decode(Refusal.self, from: response).detail).")
    }
}
