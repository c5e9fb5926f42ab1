import Console
import FoundationEssentials
import GossipCore
package import GossipRuntime
import Membership
package import Operations

/// The results of `doctor`. The node itself says what is wrong (`Judgement`); only the clock of this host is
/// compared here.
package struct Checkup {
    package var bots: Judgement.Bots
    package var headline: String
    /// Somebody has to do something about these.
    package var problems: [ProblemAnswer]
    /// Good to know.
    package var notes: [String] = []
    /// The time at the node.
    var moment: Console.Moment

    private let lacksWitness: Bool

    package var isHealthy: Bool { problems.isEmpty }

    init(_ judgement: JudgementAnswer, own: Date = Date()) {
        bots = judgement.bots
        lacksWitness = judgement.problems.contains { $0.kind == "witness" }
        headline = judgement.headline.text
        moment = Moment(generatedAt: judgement.generatedAt)
        problems = judgement.problems.filter { $0.severity != "notice" }
        notes = judgement.problems.filter { $0.severity == "notice" }.map { note in
            [note.what.text + ".", note.why.text, note.remedy.text].filter { !$0.isEmpty }.joined(
                separator: " ")
        }
        let isDeployTold = problems.contains { $0.kind == "deploy" }
        let failed = (judgement.actions ?? []).filter {
            $0.state == "failed" && ($0.deploy == nil || !isDeployTold)
        }
        notes += failed.map { action in
            let name =
                action.deploy.map { "deploy" + ($0.version.map { " of version \($0)" } ?? "") } ?? action.kind
            return action.failure.map { "The last \(name) failed. \($0.text)" }
                ?? "The last \(name) at \(action.node) failed. The log of that node says why."
        }
        notes += judgement.marginLines
        compareClocks(judgement.generatedAt, own)
    }

    package static func of(_ client: NodeClient) async throws(Failure) -> Checkup {
        // A stuck node would answer the other requests from its last picture, in which all may be well.
        guard try await client.get("/healthz", allowing: [503]).status != 503 else {
            throw .failed(
                "The node at \(client.endpoint) is stuck: its gossip loop does not run. Restart it.")
        }
        var checkup = Checkup(try await verdict(of: client))
        let status = try NodeClient.decode(StatusAnswer.self, from: try await client.get("/v1/status"))
        let members = try NodeClient.decode([MemberAnswer].self, from: try await client.get("/v1/members"))
        checkup.describe(status, members, at: client.endpoint)
        return checkup
    }

    /// Waits while the node does not know whether the bot is up. After 15 s, the node calls that a problem.
    private static func verdict(of client: NodeClient) async throws(Failure) -> JudgementAnswer {
        let deadline = Clocks.monotonic() + .seconds(20)
        while true {
            let answer = try NodeClient.decode(
                JudgementAnswer.self, from: try await client.get("/v1/overview"))
            guard answer.isPending == true, Clocks.monotonic() < deadline,
                (try? await Task.sleep(for: .milliseconds(500))) != nil
            else { return answer }
        }
    }

    private mutating func describe(_ status: StatusAnswer, _ members: [MemberAnswer], at endpoint: Endpoint) {
        let alive = Figures.plural(status.members["alive"] ?? 0, "node is", "nodes are")
        notes.append(
            "Asked \(status.name) at \(endpoint), version \(status.version), region \(status.region). \(alive) alive."
        )
        if let voters = status.voters, !voters.isEmpty {
            notes.append("Voters: \(voters.joined(separator: ", ")).")
        }
        if status.withoutMajority == "witness", members.count > 1, bots == .up, !lacksWitness {
            notes.append(
                "Without a majority, the bot runs on until it sees a successor answer."
            )
        }
        let versions = RunningVersions(members)
        // Different versions work together.
        if versions.areSeveral { notes.append(versions.advice) }
    }

    private static func time(_ text: String) -> Date? {
        try? Date(text.prefix { $0 != "." && $0 != "Z" } + "Z", strategy: .iso8601)
    }

    /// The tolerated difference between two clocks, in seconds.
    private static let clockToleranceSeconds = 30.0

    /// - Parameter generatedAt: the node's time when it answered, some seconds ago at most.
    private mutating func compareClocks(_ generatedAt: String, _ own: Date) {
        guard let theirs = Self.time(generatedAt) else { return }
        let difference = theirs.timeIntervalSince(own)
        guard abs(difference) > Self.clockToleranceSeconds else { return }
        problems.append(
            ProblemAnswer(
                severity: "warning",
                what: PhraseAnswer(
                    "The node's clock is \(Figures.age(abs(difference))) \(difference > 0 ? "ahead of" : "behind") this host's"
                ),
                why: PhraseAnswer("Times in the view and in logs are wrong."),
                remedy: PhraseAnswer("Run a time service (NTP) on both hosts.")))
    }
}
