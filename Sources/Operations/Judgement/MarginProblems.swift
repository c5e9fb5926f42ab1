import GossipCore
import Membership

/// Margin that was there, and is lost. A mesh that never had any has no problem.
enum MarginProblems {
    static let missingVoters = Problem.Key(kind: .margin, subject: "voters")

    static func find(_ margin: Margin, _ evidence: Evidence) -> [Problem] {
        [voters(margin, evidence), alerts(evidence)].compactMap(\.self)
    }

    /// Voters that do not vote. A dead node, a failed disk and an old copy are problems of their own.
    private static func voters(_ margin: Margin, _ evidence: Evidence) -> Problem? {
        let missing = margin.voters.filter { voter in
            guard voter.state == .off else { return voter.state == .catchingUp }
            guard let member = evidence.picture.members.first(where: { $0.record.id == voter.id }) else {
                return true
            }
            return member.record.state == .left || evidence.isReplaced(member)
                || evidence.picture.nodeNotices.notice(of: member.record)?.isDrained == true
        }
        guard !missing.isEmpty, evidence.picture.status.hasMajority else { return nil }
        let one = missing.count == 1
        let isReplaced = missing.allSatisfy { voter in
            voter.state == .off && evidence.living.contains { $0.name == voter.name }
        }
        return Problem(
            .margin, missingVoters.subject, .warning,
            "\(one ? "Voter" : "Voters") \(.list(missing.map { "\(node: $0.name)" })) \(one ? "does" : "do") not vote",
            why: "\(margin.hosts).",
            remedy: isReplaced
                ? """
                A new node of that name runs, and takes over the vote after a minute. If only admitted nodes may vote, first \
                \(command: "forget") the old one, and \(command: "admit") the new one.
                """
                : """
                Start the voters that are off, with their state directories. Or add a host, which takes over a vote after a minute.
                """)
    }

    private static func alerts(_ evidence: Evidence) -> Problem? {
        let members = evidence.picture.members.map(\.record)
        let senders = zip(members, evidence.picture.nodeNotices.values(of: members, \.notifies)).filter {
            $1 == true
        }
        guard !senders.isEmpty, senders.allSatisfy(\.0.state.isGone), evidence.picture.status.hasMajority
        else { return nil }
        let names = senders.map(\.0.name).sorted()
        return Problem(
            .margin, "alerts", .warning, "No node sends alerts any more",
            why: "Only \(.list(names.map { "\(node: $0)" })) had a webhook.",
            remedy: "Start such a node again, or set the webhook on another one.")
    }

    static func lostSpares(of pool: ShardPool, _ evidence: Evidence) -> Problem {
        guard evidence.clusters(of: pool).isEmpty else {
            return Problem(
                .spares, pool.name, .warning,
                "No host has room for another cluster\(PoolProblems.suffix(pool))",
                why: "If a host fails now, its clusters stay down until it is back.",
                remedy:
                    "Add a host, or raise --processes. If you want no room, this warning ends after an hour.")
        }
        return Problem(
            .spares, pool.name, .warning, "The last spare\(PoolProblems.suffix(pool)) is gone",
            why: "If a bot fails now, its shards stay offline until it is back.",
            remedy: "Start another process of the bot. If you want no spare, this warning ends after an hour."
        )
    }
}
