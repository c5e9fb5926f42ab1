import Membership
import Testing

@testable import AgentClient
@testable import Console
@testable import Operations
@testable import member_agent

@Suite("The status command")
struct StatusCommandTests {
    private func lines(problems: [ProblemAnswer] = []) -> [String] {
        let judgement = JudgementAnswer(
            generatedAt: "2026-01-01T02:05:00.000Z", bots: .up, headline: PhraseAnswer("The bot is up"),
            problems: problems)
        let status = StatusAnswer(
            name: "a", nodeId: "1", version: "0.3.0", region: "asia", startedAt: "2026-01-01T00:00:00.000Z",
            members: ["alive": 3, "left": 1], hasMajority: true, epoch: 2, voters: ["a", "b", "c"],
            traffic: TrafficAnswer(dropped: [:]))
        return StatusCommand.screen(judgement, status).lines.map(\.plain)
    }

    @Test("It shows whether the bot is up, the nodes, the voters and the node itself")
    func healthy() {
        #expect(
            lines() == [
                "The bot is up.", "All 3 nodes are alive.", "Epoch 2, 3 voters, majority available.",
                "This is a in region asia. It has run version 0.3.0 for 2 h 5 min.",
            ])
    }

    @Test("It counts the problems, which doctor explains")
    func problems() {
        let problem = ProblemAnswer(
            severity: "warning", what: PhraseAnswer("x"), why: PhraseAnswer(""), remedy: PhraseAnswer(""))
        #expect(lines(problems: [problem]).last == "1 problem found: run `member-agent doctor`.")
    }
}
