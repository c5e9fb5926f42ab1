import GossipCore
import Membership

/// Nodes that are dead, suspect or gone, and what that does to their bots.
enum NodeProblems {
    /// A node that leaves and comes back within this was restarted.
    private static let restartSeconds = 120.0
    /// Until then its bots are not heard, which is worth a warning after this time.
    private static let quickRestartSeconds = 13.0
    /// A suspect member is dead or alive again within seconds.
    private static let suspicionSeconds = 5.0

    static func find(_ evidence: Evidence) -> [Problem] {
        let found = evidence.picture.members.compactMap { member in
            problem(member, evidence).map { (member.record, $0) }
        }
        let (regions, rest) = RegionProblems.grouping(found, evidence)
        let losses = (regions + MassFailure.grouping(rest)).map { loss in
            var problem = loss
            problem.why = loss.why + WitnessPrice.ofLosing(loss.lostHosts, evidence)
            return problem
        }
        return losses + removed(evidence) + alone(evidence)
    }

    private static func problem(_ member: Member, _ evidence: Evidence) -> Problem? {
        // This runs for each member, again and again.
        if member.record.state == .alive, evidence.orphans[member.record.id] == nil { return nil }
        let (name, since) = (member.record.name, member.sinceWall)
        let losses = evidence.losses(of: member.record.id)
        // It runs, and its address is a problem of its own.
        if losses.isEmpty, evidence.findings.network.hiddenPeers[member.record.id] != nil { return nil }
        switch member.record.state {
        case .forgotten: return nil
        case .alive:
            let missing = (evidence.orphans[member.record.id] ?? []).filter { $0.down == .nodeDead }
            guard !missing.isEmpty else { return nil }
            return Problem(
                .nodeDead, name, .down, since: missing.map(\.since).min(),
                "Node \(node: name) is back, but not all of its bots",
                why: "They have not been heard since it died.", remedy: "Look at their logs, and start them.",
                consequences: losses)
        case .suspect:
            // Missing voters are told together.
            guard evidence.age(of: since) >= suspicionSeconds, evidence.picture.status.hasMajority else {
                return nil
            }
            return Problem(
                .nodeSuspect, name, .warning, since: since, "Node \(node: name) is suspect",
                why: "It does not answer probes.",
                remedy: "Check its load and its network. If it stays silent, it is called dead.")
        case .dead:
            if losses.isEmpty, evidence.picture.nodeNotices.notice(of: member.record)?.isDrained == true {
                return Problem(
                    .nodeLeft, name, .notice, since: since, "Node \(node: name) was drained and switched off",
                    why: "No shard ran there.",
                    remedy: "If it is gone for good: \(command: Phrase.command("forget", [name]))")
            }
            // Then the missing majority is the whole story of `exec`'s clusters.
            if !evidence.picture.status.hasMajority, !evidence.blocks.isEmpty,
                evidence.orphans[member.record.id] == nil
            {
                return nil
            }
            // Without a majority this node may be the one that is cut off. Then nobody should remove others.
            guard !losses.isEmpty || evidence.picture.status.hasMajority && !evidence.isReplaced(member)
            else { return nil }
            if !evidence.blocks.isEmpty, evidence.picture.status.hasMajority {
                return loss(of: member, evidence)
            }
            return Problem(
                .nodeDead, name, losses.isEmpty ? .warning : .down, since: since,
                "Node \(node: name) is dead",
                why: "It does not answer at \(member.record.gossip.description): it is down, or cut off.",
                remedy: losses.isEmpty
                    ? "Start it again, or let UDP through. If it is gone for good: \(command: Phrase.command("forget", [name]))"
                    : """
                    Look at its host. If that is up, check its network and the node. Else start it, and its bots. If there \
                    are spare bots, they get its shards within \(evidence.takeoverSeconds) s. If it is gone for good: \
                    \(command: Phrase.command("forget", [name]))
                    """,
                consequences: losses)
        case .left:
            guard !losses.isEmpty else { return nil }
            let onset = evidence.meshOnsets.known(Problem.Key(kind: .nodeLeft, subject: name).onsetKey)
            let age = max(evidence.age(of: since), onset?.age(at: evidence.picture.now).seconds ?? 0)
            let isRestart = age < restartSeconds
            // The stop must not hide an outage that began before it.
            let isQuick = max(age, evidence.oldestOutage(at: member.record.id)) < quickRestartSeconds
            return Problem(
                .nodeLeft, name, isQuick ? .notice : isRestart ? .warning : .down,
                since: since,
                isRestart
                    ? "Node \(node: name) was stopped"
                    : "Node \(node: name) was stopped, and has not come back",
                why: "Its bots wait for it.",
                remedy: "Start it again, or point its bots at another node.", consequences: losses)
        }
    }

    /// A host of `exec`, which may have had other bots too.
    private static func loss(of member: Member, _ evidence: Evidence) -> Problem {
        let impacts = evidence.picture.pools.flatMap {
            Diagnosis($0, evidence)?.impacts(ofLosing: member.record.id) ?? []
        }
        var problem = Incident(cause: .hostLost(member.record), impacts: impacts).problem(evidence)
        (problem.since, problem.lostHosts) = (member.sinceWall, [member.record.id])
        let others = evidence.losses(of: member.record.id, besides: problem.explains)
        if !others.isEmpty {
            (problem.severity, problem.isBeingRepaired) = (.down, false)
            problem.consequences += others
            problem.remedy =
                "Start the host and its bots, or check its network. If it is gone for good: \(command: Phrase.command("forget", [member.record.name]))"
        }
        return problem
    }

    /// Clusters at nodes that nobody knows any more.
    private static func removed(_ evidence: Evidence) -> [Problem] {
        guard !evidence.orphans.isEmpty else { return [] }
        let known = Set(evidence.picture.members.filter { $0.record.state != .forgotten }.map(\.record.id))
        let clusters = evidence.orphans.filter { !known.contains($0.key) }.flatMap(\.value)
        return Evidence.byFleet(clusters).map { clusters in
            Problem(
                .nodeRemoved, clusters[0].fleet, .down, since: clusters.map(\.since).max(),
                Evidence.areUnheard(clusters), why: "The nodes that had their heartbeats were removed.",
                remedy: """
                    Point their bots at another node. If a cluster is gone for good: \
                    \(command: Phrase.command("forget-cluster", clusters.map(\.identity)))
                    """)
        }
    }

    /// This node should have met others, and has not.
    private static func alone(_ evidence: Evidence) -> [Problem] {
        let status = evidence.picture.status
        let startedAgo = evidence.age(of: status.startedAt)
        // The others have handed over their votes and left.
        let isLast = status.voting.voters == [status.own.id] && status.voting.epoch?.number ?? 0 > 1
        guard evidence.findings.hasSeeds, startedAgo >= 10, !isLast,
            evidence.findings.network.hiddenPeers.isEmpty,
            !evidence.picture.members.contains(where: {
                $0.record.id != status.own.id && $0.record.state < .dead
            })
        else { return [] }
        return [
            Problem(
                .nodeAlone, status.own.name, .warning, "This node reaches no other node",
                why: "No host of --join answers.",
                remedy: """
                    Check the addresses, and UDP in both directions. Compare the group key files: with another key, the \
                    others do not answer.
                    """)
        ]
    }
}
