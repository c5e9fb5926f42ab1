import AgentClient
import ArgumentParser
import Console
import GossipCore
import GossipRuntime
import Operations
import Sharding

struct ResizeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resize",
        abstract: "Change the number of shards of an application.",
        discussion: """
            Without a flag, the new number must be a multiple or a divisor. Then the shards move one after the \
            other, and a guild is without a bot only while its own shard moves. To grow, start the additional bots \
            first. `shards` shows the progress. To go back, run the command with the former number.

            With --live no guild is without a bot. A multiple of the present number needs either `exec` with an adapter and \
            free places for standbys, or rollcall-discord. Without these the command says so, and stops the bots. Any other \
            larger number needs `start` or `exec --processes`, and room for all new processes beside the former ones.

            With --restart-all any number is possible, but shards that share guilds stop together.
            """)

    @Argument(
        help: .init(
            "The new number of shards. If there are several applications, put the name of one before it.",
            valueName: "[application] shards"))
    var words: [String]

    @Flag(help: "Allow a number for which many shards have to stop at once.")
    var restartAll = false

    @Flag(help: "Connect the new shards before the former ones stop.")
    var live = false

    @Flag(help: "Show the progress, and return when all shards have moved. Exit with 1 if the resize stalls.")
    var wait = false

    @OptionGroup var options: ActionOptions
    @OptionGroup var client: ClientOptions

    func validate() throws {
        guard words.count <= 2, words.last.flatMap({ Int($0) }) != nil else {
            throw ValidationError("Give the new number of shards, such as `resize 8` or `resize music 8`.")
        }
    }

    func run() async throws {
        let (client, shards) = (try client.client(), words.last.flatMap { Int($0) } ?? 0)
        let application = words.count == 2 ? words[0] : try await onlyApplication(at: client)
        let query =
            ["shards=\(shards)", "restart_all=\(restartAll)", "live=\(live)"]
            + ActionOptions.parameter("application", application)
        // A bot that has just started looks like one that does not report.
        let former = wait ? try await pools(at: client)?.first { $0.name == application }?.shards ?? [] : []
        let doReport = !former.isEmpty && former.allSatisfy { $0.connection?.state == "connected" }
        var answer = try await options.result(
            of: "resize", "/v1/shards/\(PercentEncoding.segment(application))/resize", query, at: client)
        if answer.state == "done", wait {
            options.say(answer.message)
            answer = try await end(of: answer, application, shards, doReport: doReport, at: client)
        } else if answer.state == "done", !answer.message.hasSuffix("already") {
            answer.message += ". `member-agent shards` shows the progress"
        }
        try options.report(answer)
    }

    private func pools(at client: NodeClient) async throws -> [PoolAnswer]? {
        let response = try await client.get("/v1/shards", allowing: [429])
        return response.status == 429
            ? nil : try NodeClient.decode(ShardsAnswer.self, from: response).applications
    }

    private func onlyApplication(at client: NodeClient) async throws -> String {
        let names = try NodeClient.decode(ShardsAnswer.self, from: try await client.get("/v1/shards"))
            .applications.map(\.name)
        guard names.count > 1 else { return names.first ?? ShardApplication.defaultName }
        throw Failure.usage(
            TerminalText.printable(
                "Name one of the applications before the number: \(names.joined(separator: ", "))."))
    }

    /// Follows the resize until every shard runs under the new number.
    private func end(
        of begun: ActionAnswer, _ application: String, _ shards: Int, doReport: Bool, at client: NodeClient
    )
        async throws -> ActionAnswer
    {
        var (answer, printed, progressAt) = (begun, "", Clocks.monotonic())
        var display = options.display
        // In the middle of its switch, a shard counts neither as ready nor as moved. The bar must not run backwards for that.
        var furthest = 0
        defer { display.clear() }
        func ended(_ state: String, _ message: String) -> ActionAnswer {
            (answer.state, answer.message) = (state, message)
            return answer
        }
        while true {
            try await Task.sleep(for: .seconds(1))
            guard let pool = try await pools(at: client)?.first(where: { $0.name == application }) else {
                continue
            }
            let running = pool.shards.count {
                $0.connection?.state == "connected" || !doReport && $0.connection?.state == "held"
            }
            (answer.done, answer.total) = (pool.resize?.movedShards ?? running, shards)
            let progress = "\(answer.done ?? 0) of \(Figures.plural(shards, "shard", "shards"))"
            var waiting = "Waiting for shards to connect"
            if pool.hasMajority == false || pool.totalShards == nil {
                waiting = "Waiting for the coordinator"
            } else if pool.totalShards != shards {
                // This node may not have heard of the new number yet.
                if !printed.isEmpty || Clocks.monotonic() - progressAt > .seconds(10) {
                    return ended(
                        "failed", "Somebody has changed the number of shards to \(pool.totalShards ?? 0)")
                }
                continue
            } else if let stall = pool.resize?.stall {
                return ended(
                    "failed",
                    "The resize has stopped after \(progress). \(stall) It goes on when that is repaired")
            } else if let unable = pool.resize?.unableBots, unable > 0 {
                return ended(
                    "failed",
                    "\(Figures.plural(unable, "bot", "bots")) cannot change while running. Repeat this without --live"
                )
            } else if let missing = pool.resize?.missingBots, missing > 0 {
                waiting = "Waiting for \(Figures.plural(missing, "more bot", "more bots"))"
            } else if let guilds = pool.loadingGuilds, guilds > 1 {
                waiting = "Waiting for \(guilds) guilds to load"
            } else if pool.resize == nil, running == shards || pool.shards.isEmpty {
                return ended("done", "\(application) has \(Figures.plural(shards, "shard", "shards"))")
            }
            let ready = pool.resize.flatMap { _ in pool.progress?.done } ?? answer.done ?? 0
            let line = "[\(ready)/\(shards)] \(waiting)"
            furthest = max(furthest, ready)
            let bar = ProgressBar(
                done: furthest, total: shards, secondsLeft: pool.progress?.secondsLeft)
            display.show(bar, waiting, at: Clocks.monotonic())
            if line != printed {
                (printed, progressAt) = (line, Clocks.monotonic())
            } else if Clocks.monotonic() - progressAt > .seconds(Rollout.timeoutSeconds) {
                return ended(
                    "failed",
                    "No progress for \(Rollout.timeoutSeconds) s after \(progress). `member-agent doctor` says why"
                )
            }
        }
    }
}
