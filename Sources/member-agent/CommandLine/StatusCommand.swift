import AgentClient
import ArgumentParser
import Console
import GossipRuntime
import Operations

struct StatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show the state of the bot and of the node on this host in a few lines.")

    @OptionGroup var client: ClientOptions
    @OptionGroup var options: ShowOptions

    func run() async throws {
        let client = try client.client()
        try await options.show { () async throws(Failure) in
            // The margin has the pools only while the node follows them.
            _ = try await client.get("/v1/overview")
            return try await client.get("/v1/status")
        } screen: { _ async throws(Failure) in
            let overview = try await client.get("/v1/overview")
            let status = try await client.get("/v1/status")
            return Self.screen(
                try NodeClient.decode(JudgementAnswer.self, from: overview),
                try NodeClient.decode(StatusAnswer.self, from: status))
        }
    }

    static func screen(_ judgement: JudgementAnswer, _ status: StatusAnswer) -> Screen {
        let problems = judgement.problems.filter { $0.severity != "notice" }
        let age = Moment(generatedAt: judgement.generatedAt).age(of: status.startedAt)
        var lines = [
            TerminalText(judgement.headline.text + ".", judgement.bots.tone),
            MembersCommand.headline(status.members), MembersCommand.voters(status),
            TerminalText(
                "This is \(status.name) in region \(status.region). It has run version \(status.version) for \(age)."
            ),
        ]
        lines += judgement.marginLines.map { TerminalText($0) }
        if !problems.isEmpty {
            let count = Figures.plural(problems.count, "problem", "problems")
            lines.append(TerminalText("\(count) found: run `member-agent doctor`.", .strong))
        }
        return Screen(lines)
    }
}
