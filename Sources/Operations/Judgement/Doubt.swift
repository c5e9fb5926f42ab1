import GossipCore
import Membership

/// Why this node cannot tell whether the bots run. If that lasts, it is a problem.
enum Doubt {
    /// It does not follow the pools, because nobody looks.
    case notLooking
    case noCoordinator
    /// It has not heard from another node since its start.
    case notSynchronised
    /// A new coordinator has not heard these bots yet.
    case unheardShards
    /// Their node was restarted, and has not heard them yet.
    case unheardClusters

    init?(_ evidence: Evidence) {
        let (status, findings) = (evidence.picture.status, evidence.findings)
        if findings.lacksShards {
            self = .noCoordinator
        } else if !findings.knowsShards {
            self = .notLooking
        } else if !status.isSynchronised, !findings.wasSynchronised, !status.hasMajority {
            self = .notSynchronised
        } else if evidence.isHandover {
            self = .unheardShards
        } else if evidence.usedPools.isEmpty, evidence.unheardCount > 0 {
            self = .unheardClusters
        } else {
            return nil
        }
    }

    /// - Returns: nil if another problem explains it.
    func problem(_ evidence: Evidence, beside others: [Problem]) -> Problem? {
        guard !others.contains(where: { [.noMajority, .noVoters, .quarrel].contains($0.kind) })
        else { return nil }
        let (why, remedy): (Phrase, Phrase)
        switch self {
        case .notLooking: return nil
        case .noCoordinator where others.contains(where: { $0.kind == .link }):
            why = "The coordinator does not answer it directly, probably because of the broken link."
            remedy = "Ask a node in a third region, and repair the link."
        case .noCoordinator:
            why = "No coordinator answers it, so bots here may lose their shards."
            remedy =
                "Run \(command: "member-agent doctor") at a voter, and check the voters' disks and the network to them."
        case .notSynchronised where others.contains(where: { $0.kind == .nodeAlone }): return nil
        case .notSynchronised:
            why = "It has not heard from the other nodes since its start."
            remedy = "Check that they run, and UDP in both directions."
        case .unheardShards:
            why = "The coordinator is new, and some bots have not sent it a beat."
            remedy = "Their next beats end this. Shards without one count as down after 45 s."
        case .unheardClusters:
            why = "A node was restarted, and some of its clusters have not sent a heartbeat since."
            remedy =
                "Their next heartbeats end this. Clusters without one count as down after \(Int(evidence.settings.timeToLive.seconds)) s."
        }
        let name = evidence.picture.status.own.name
        return Problem(
            .notKnown, name, .warning, "Node \(node: name) does not know whether the bot is up", why: why,
            remedy: remedy)
    }
}
