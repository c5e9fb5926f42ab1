import FoundationEssentials
import GossipRuntime
import Membership
import Operations

/// The results of `doctor`. The node itself says what is wrong (`Judgement`); only the clock of this host is
/// compared here.
struct Checkup {
    var bots: Judgement.Bots
    var headline: String
    /// Somebody has to do something about these.
    var problems: [ProblemAnswer]
    /// Good to know.
    var notes: [String] = []
    /// The time at the node.
    var moment: Moment

    var isHealthy: Bool { problems.isEmpty }

    init(_ judgement: JudgementAnswer, own: Date = Date()) {
        bots = judgement.bots
        headline = judgement.headline.text
        moment = Moment(generatedAt: judgement.generatedAt)
        problems = judgement.problems.filter { $0.severity != "notice" }
        notes = judgement.problems.filter { $0.severity == "notice" }.map { note in
            [note.what.text + ".", note.why.text, note.remedy.text].filter { !$0.isEmpty }.joined(
                separator: " ")
        }
        compareClocks(judgement.generatedAt, own)
    }

    static func of(_ client: NodeClient) async throws(Failure) -> Checkup {
        // A stuck node would answer the other requests from its last picture, in which all may be well.
        guard try await client.get("/healthz", allowing: [503]).status != 503 else {
            throw .failed(
                "The node at \(client.endpoint) is stuck: its gossip loop does not run. Restart it.")
        }
        let overview = try await client.get("/v1/overview")
        var checkup = Checkup(try NodeClient.decode(JudgementAnswer.self, from: overview))
        let status = try NodeClient.decode(StatusAnswer.self, from: try await client.get("/v1/status"))
        let members = try NodeClient.decode([MemberAnswer].self, from: try await client.get("/v1/members"))
        checkup.describe(status, members, at: client.endpoint)
        checkup.checkCertificate(status)
        return checkup
    }

    private mutating func describe(_ status: StatusAnswer, _ members: [MemberAnswer], at endpoint: Endpoint) {
        let alive = Figures.plural(status.members["alive"] ?? 0, "node is", "nodes are")
        notes.append(
            "Asked \(status.name) at \(endpoint), version \(status.version), region \(status.region). \(alive) alive."
        )
        if let voters = status.voters, !voters.isEmpty {
            notes.append("Voters: \(voters.joined(separator: ", ")).")
        }
        if let count = status.hostsThatMayFail, status.hasMajority == true {
            notes.append(
                count == 0
                    ? "No host with a voter may fail: bots would lose their shards. With voters on three hosts, one may."
                    : "\(Figures.plural(count, "host", "hosts")) may fail without stopping the bots of the others."
            )
        }
        let versions = RunningVersions(members)
        // Different versions work together.
        if versions.areSeveral { notes.append(versions.advice) }
    }

    private mutating func checkCertificate(_ status: StatusAnswer, at now: Date = Date()) {
        guard let certificate = status.certificate, let start = Self.time(certificate.startsAt),
            let end = Self.time(certificate.endsAt)
        else { return }
        // Programs that renew certificates do so when a third of the time is left, or a month.
        let left = end.timeIntervalSince(now)
        guard left < min(end.timeIntervalSince(start) / 5, 14 * 86_400) else { return }
        problems.append(
            ProblemAnswer(
                severity: left < 0 ? "down" : "warning",
                what: PhraseAnswer(
                    left < 0
                        ? "The certificate for HTTPS has expired"
                        : "The certificate for HTTPS expires in \(Figures.age(left))"),
                why: PhraseAnswer("Bots and browsers refuse a node with an expired certificate."),
                remedy: PhraseAnswer(
                    "Renew it. If you have, the log says why the node does not take the new one.")))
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
