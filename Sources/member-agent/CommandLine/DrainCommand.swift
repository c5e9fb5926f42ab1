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
        _ = try await client.post("/v1/drain")
        print(
            "The node at \(client.endpoint) gives out no more shards. Its bots keep running until you stop them."
        )
        let judgement = try NodeClient.decode(
            JudgementAnswer.self, from: try await client.get("/v1/overview"))
        for problem in judgement.problems where problem.kind == "drained" && problem.severity != "notice" {
            throw Failure.failed("\(problem.what.text). \(problem.why.text) \(problem.remedy.text)")
        }
    }
}
