import ArgumentParser
import NIOCore

struct DrainCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drain",
        abstract: "Stop giving out shards on the local node.",
        discussion: """
            Use this before you take a host down. Bots at this node keep running until you stop them. If the node \
            coordinates a pool, another voter takes over within a second. The node stays in the mesh and gives out \
            shards again after a restart. If the majority needs its vote, as with two hosts, it hands that over.
            """)

    @OptionGroup var client: ClientOptions

    func run() async throws {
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
