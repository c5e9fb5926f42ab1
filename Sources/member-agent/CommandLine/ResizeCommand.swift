import ArgumentParser

struct ResizeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resize",
        abstract: "Change the number of shards of an application.",
        discussion: """
            The new number must be a multiple or a divisor of the present one. Then the shards move one after the \
            other, and a guild is without a bot only while its own shard moves. To grow, start the additional bots \
            first. `shards` shows the progress. To go back, run the command with the former number.

            With --live no guild is without a bot. That needs bots that can change to another number of shards while they \
            run, such as those with rollcall-discord, and a multiple of the present number.

            With --restart-all any number is possible, but shards that share guilds stop together.
            """)

    @Argument(help: "Name of the application, as `shards` shows it; `default` if there is only one.")
    var application: String

    @Argument(help: "The new number of shards.")
    var shards: Int

    @Flag(help: "Allow a number for which many shards have to stop at once.")
    var restartAll = false

    @Flag(help: "Let bots change to the new number while they run.")
    var live = false

    @OptionGroup var client: ClientOptions

    private struct Reply: Decodable {
        var from: Int
        var to: Int
    }

    func run() async throws {
        let client = try client.client()
        let path =
            "/v1/shards/\(PercentEncoding.segment(application))/resize?shards=\(shards)&restart_all=\(restartAll)&live=\(live)"
        let response = try await client.change(path, refusals: [400, 404, 409, 503])
        let reply = try NodeClient.decode(Reply.self, from: response)
        guard reply.from != reply.to else {
            return print("\(application) has \(Figures.plural(reply.to, "shard", "shards")) already.")
        }
        print(
            "\(application) goes from \(reply.from) to \(Figures.plural(reply.to, "shard", "shards")). "
                + "`member-agent shards` shows the progress.")
        if reply.to > reply.from {
            print(
                "Start \(Figures.plural(reply.to - reply.from, "more bot", "more bots")), unless so many spares are waiting."
            )
        }
    }
}
