import ArgumentParser
import GossipRuntime

struct ShardsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "shards", abstract: "Show the shard pools, as a running node sees them.",
        discussion: """
            The column LEFT shows for a held shard how long its bot may run without another beat, and for the others \
            when the shard is free. EXTRA appears if a bot sends `extra` with its beats. With --watch, lost shards come first.
            """)

    @OptionGroup var client: ClientOptions
    @OptionGroup var options: ShowOptions

    @Option(help: .init("Only the shards of this application.", valueName: "name"))
    var application: String?

    @Flag(help: "Only free shards, one per line.")
    var free = false

    @Flag(help: "Only lost shards, whose node is dead or has left.")
    var lost = false

    func run() async throws {
        let client = try client.client()
        var selection = ShardsScreen.Selection(application: application)
        if free || lost { selection.states = Set((free ? [.free] : []) + (lost ? [.lost] : [])) }
        try await options.show { () async throws(Failure) in
            try await client.get("/v1/shards")
        } screen: { [selection] isWatched async throws(Failure) in
            let shards = try await client.get("/v1/shards")
            return ShardsScreen(try NodeClient.decode(ShardsAnswer.self, from: shards), selection)
                .screen(worstFirst: isWatched)
        }
    }
}
