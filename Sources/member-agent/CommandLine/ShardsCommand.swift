import AgentClient
import AgentSettings
import ArgumentParser
import Console
import GossipRuntime

struct ShardsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "shards", abstract: "Show the shard pools, as a running node sees them.",
        discussion: """
            A pool of more than \(ShardsScreen.rowsMax) shards is shown by faults, hosts and clusters, the worst first. A start, a \
            restart and a resize have a progress bar.

            The column LEFT shows for a held shard how long its bot may run without another beat, and for the others \
            when the shard is free. EXTRA appears if a bot sends `extra` with its beats. With --watch, lost shards come first. \
            Clusters of `start` and `exec` follow, each with its version and its last failure.
            """)

    @OptionGroup var client: ClientOptions
    @OptionGroup var options: ShowOptions

    @Option(help: .init("Only the shards of this application.", valueName: "name"))
    var application: String?

    @Flag(help: "A row for every shard and cluster, also in a large pool.")
    var all = false

    @Flag(help: "Only free shards, one per line.")
    var free = false

    @Flag(help: "Only lost shards, whose node is dead or has left.")
    var lost = false

    @Option(
        help: .init("Show which cluster and node have this guild, and whether it is up.", valueName: "id"))
    var guild: UInt64?

    @Option(
        help: .init(
            "Show why a cluster such as 'asia #3' failed, with its last lines. Needs the operator's token.",
            valueName: "cluster"))
    var why: String?

    func validate() throws {
        if [guild != nil, why != nil, free || lost || all].count(where: \.self) > 1 {
            throw ValidationError("Use --guild or --why alone, without --all, --free and --lost.")
        }
    }

    func run() async throws {
        let client = try client.client()
        if let guild { return try await show(guild: guild, client) }
        if let why { return try await show(failureOf: why, client) }
        var selection = ShardsScreen.Selection(application: application, isComplete: all)
        if free || lost { selection.states = Set((free ? [.free] : []) + (lost ? [.lost] : [])) }
        try await options.show { () async throws(Failure) in
            try await client.get("/v1/shards")
        } screen: { [selection] isWatched async throws(Failure) in
            let shards = try await client.get("/v1/shards")
            return ShardsScreen(try NodeClient.decode(ShardsAnswer.self, from: shards), selection)
                .screen(worstFirst: isWatched)
        }
    }

    private func show(guild: UInt64, _ client: NodeClient) async throws(Failure) {
        func read() async throws(Failure) -> HTTPResponse {
            let response = try await client.get("/v1/guild?id=\(guild)", allowing: [404])
            guard response.status != 404 else { throw Self.tooOld(client) }
            return response
        }
        try await options.show(document: read) { _ async throws(Failure) in
            var answer = try NodeClient.decode(GuildAnswer.self, from: try await read())
            answer.applications.removeAll { application != nil && $0.name != application }
            guard !answer.applications.isEmpty else {
                throw .failed(
                    "This node does not know how many shards \(application ?? "the bot") has. `member-agent shards` lists its pools."
                )
            }
            return ProgramScreens.guild(answer)
        }
    }

    private func show(failureOf cluster: String, _ client: NodeClient) async throws(Failure) {
        func read() async throws(Failure) -> HTTPResponse {
            let response = try await client.get(
                "/v1/failure?cluster=" + PercentEncoding.segment(cluster), allowing: [400, 403, 404])
            switch response.status {
            case 403:
                throw .failed(
                    "A program's output needs the operator's token. Run this with sudo on a node's host, or set ROLLCALL_TOKEN_FILE."
                )
            case 404 where response.text.contains("not found"): throw Self.tooOld(client)
            case 400, 404:
                throw .usage(
                    "No cluster is called '\(cluster)'. `member-agent shards` lists them. Quote the name: --why 'asia #3'"
                )
            default: return response
            }
        }
        try await options.show(document: read) { _ async throws(Failure) in
            ProgramScreens.failure(
                try NodeClient.decode(FailureAnswer.self, from: try await read()),
                columns: Terminal.ofOutput(environment: RunSettings.Host.environment).columns)
        }
    }

    private static func tooOld(_ client: NodeClient) -> Failure {
        .failed("The node at \(client.endpoint) is too old for this option. Upgrade it.")
    }
}
