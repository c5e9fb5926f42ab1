import GossipCore

/// Decides which of the bots that ask for shards gets them (docs/clusters.md, Claims). It has no state.
enum Placement {
    enum Need {
        /// For a client of single shards with these abilities.
        case shard(BotAbilities, isFree: (Int) -> Bool)
        /// - Parameters:
        ///   - leased: the shards of each host, if one may have given some back since its last claim.
        ///   - suspects: the hosts on which it has just failed, the latest last.
        case cluster([Int], leased: [UInt64: Int]? = nil, suspects: [UInt64] = [])
        /// A standby in a resize. A host with more processes offers more room, so only the shards of the new count are weighed.
        case growth(loads: [NodeID: Int], failed: NodeID?)
    }

    struct Candidate {
        var spare: Spare
        /// Since its last request.
        var silence: Instant.Span
        var isBanned: Bool
        /// When a shard was last taken from it, and from any bot at its node.
        var failedAt: (own: Instant, atNode: Instant)

        /// Only the bot's own word tells unnamed bots at one node apart, and outlives a coordinator.
        var demerit: Int {
            (spare.abilities.contains(.lastResort) ? 1 : 0) + (isBanned ? 2 : 0)
                + (spare.claim?.hasFailedTrial == true ? 4 : 0)
        }
    }

    /// Whether a better bot is about to ask.
    static func prefersAnother(to asker: Candidate, among others: some Sequence<Candidate>, for need: Need)
        -> Bool
    {
        let own = rank(asker, need)
        return others.contains { fits($0, need) && rank($0, need) < own }
    }

    private static func fits(_ candidate: Candidate, _ need: Need) -> Bool {
        let spare = candidate.spare
        guard candidate.silence < Spares.eagerLife else { return false }
        switch need {
        case .shard(let abilities, let isFree):
            return spare.abilities.contains(abilities) && spare.claim?.avoided.contains(where: isFree) != true
        case .cluster(let shards, _, let suspects):
            guard let claim = spare.claim else { return shards.count == 1 && suspects.isEmpty }
            return candidate.silence < Spares.claimLife && claim.accepts(shards)
                && (suspects.isEmpty || claim.size >= shards.count)
        case .growth(_, let failed): return spare.abilities.contains(.succeed) && spare.place.node != failed
        }
    }

    /// Lower is better.
    private static func rank(_ candidate: Candidate, _ need: Need) -> (Int, Int, Instant, Instant, Int) {
        let (spare, failedAt) = (candidate.spare, candidate.failedAt)
        switch need {
        case .shard: return (0, candidate.demerit, failedAt.own, failedAt.atNode, 0)
        case .cluster(_, let leased, let suspects):
            let load = spare.claim.map { claim in min(claim.load, leased.map { $0[claim.host] ?? 0 } ?? .max)
            }
            let suspicion = suspects.lastIndex(of: spare.place.instance) ?? -1
            return (suspicion, candidate.demerit, failedAt.own, failedAt.atNode, load ?? .max)
        case .growth(let loads, _): return (0, 0, .zero, .zero, loads[spare.place.node] ?? 0)
        }
    }
}
