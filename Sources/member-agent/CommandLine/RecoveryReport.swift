import GossipCore
import Membership

/// The report of `recover-voters`: which voters are lost, what is kept and what may be lost.
struct RecoveryReport {
    var recovery: VoterRecovery
    var numbers: NumberRecovery
    var own: NodeID
    /// The directory of each state.
    var sources: [NodeID: String]
    /// The members that this node last knew, for their names.
    var members: [MemberRecord]

    var lines: [String] { voters + known + losses }

    private var voters: [String] {
        let set = recovery.set
        var lines = [
            "Lineage \(set.lineage), epoch \(set.epoch.number): \(recovery.survivors.count) of "
                + "\(set.voters.count) voters available; a majority needs \(set.majority)."
        ]
        for voter in set.voters {
            let member = members.first { $0.id == voter.id }
            let name =
                voter.id == own ? "this node" : member.map { "\($0.name) (\($0.gossip))" } ?? "unknown node"
            let fate =
                recovery.survivors.contains(voter.id)
                ? "available, in \(sources[voter.id] ?? "")"
                : sources[voter.id] == nil ? "LOST" : "cannot vote: its state is an old copy"
            lines.append("  \(voter.id)  \(name): \(fate)")
        }
        return lines
    }

    private var known: [String] {
        guard !numbers.fleets.isEmpty else { return ["No numbers or clusters found."] }
        return ["Kept:"]
            + numbers.fleets.map { fleet in
                "  \(name(fleet)): \(fleet.known) numbers up to \(fleet.highest), \(fleet.registered) clusters"
                    + (fleet.knownFromVotes > 0
                        ? "; \(fleet.knownFromVotes) of the numbers come from votes and may never have been decided"
                        : "")
            }
    }

    private var losses: [String] {
        var lines = ["What may be lost:"]
        for fleet in numbers.fleets {
            lines.append(
                "  \(name(fleet)): numbers above \(fleet.highest). If the lost voters gave any, other clusters will get "
                    + "them again.")
            if !fleet.withoutNumber.isEmpty {
                lines.append(
                    "  \(name(fleet)): the numbers of \(Self.list(fleet.withoutNumber)). These clusters get new ones."
                )
            }
            if !fleet.withoutHolder.isEmpty {
                lines.append(
                    "  \(name(fleet)): the clusters of \(Self.list(fleet.withoutHolder.map(String.init))). These numbers "
                        + "stay unused; their clusters get new ones.")
            }
            if fleet.contradicted > 0 {
                lines.append(
                    "  \(name(fleet)): \(fleet.contradicted) votes that were outvoted. They are dropped."
                )
            }
        }
        if numbers.otherRegisters > 0 {
            lines.append(
                "  \(numbers.otherRegisters) other decisions (leases): their last changes. Bots may still use leases "
                    + "from the lost voters: the node waits until these have ended before it gives out their shards."
            )
        }
        return lines
    }

    private func name(_ fleet: NumberRecovery.Fleet) -> String {
        fleet.name ?? "a fleet whose name is unknown"
    }

    /// The first 20 names, and how many more there are.
    private static func list(_ names: [String]) -> String {
        names.prefix(20).joined(separator: ", ") + (names.count > 20 ? " and \(names.count - 20) more" : "")
    }
}
