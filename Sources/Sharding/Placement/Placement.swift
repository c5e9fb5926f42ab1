package import GossipCore

/// Decides which of the bots that ask for shards gets them (docs/internals/clusters.md, Claims). It has no state.
package enum Placement {
    /// How the memory of a host suits a cluster, the best first.
    enum Fit: Comparable {
        case easy
        /// Under 30 % would stay free; higher is fuller.
        case tight(Int)
        case short(by: Int)

        var isEnough: Bool { self < .short(by: 0) }
    }

    enum Need {
        /// For a client of single shards with these abilities.
        case shard(BotAbilities, isFree: (Int) -> Bool)
        /// - Parameters:
        ///   - leased: the shards of each host, if one may have given some back since its last claim.
        ///   - suspects: the hosts on which it has just failed, the latest last.
        ///   - home: the host on which it stays if that has plenty of memory.
        case cluster([Int], leased: [UInt64: Int]? = nil, suspects: [UInt64] = [], home: UInt64? = nil)
        /// A standby in a resize. A host with more processes offers more room, so only the shards of the new count are weighed.
        case growth(loads: [NodeID: Int], failed: NodeID?)
        /// A standby that an action orders. It stays at `home` if it can.
        case order(shards: Int, home: NodeID?, room: [NodeID: Int], loads: [NodeID: Int])
    }

    struct Candidate {
        var spare: Spare
        /// Since its last request.
        var silence = Instant.Span.zero
        var isBanned = false
        var fit = Fit.easy
        /// When a shard was last taken from it, and from any bot at its node.
        var failedAt = (own: Instant.zero, atNode: Instant.zero)

        /// Only the bot's own word tells unnamed bots at one node apart, and outlives a coordinator.
        var demerit: Int {
            (spare.abilities.contains(.lastResort) ? 1 : 0) + (isBanned ? 2 : 0)
                + (spare.claim?.hasFailedTrial == true ? 4 : 0)
        }
    }

    /// Every choice of a place goes through this function.
    private static func best(among candidates: some Sequence<Candidate>, for need: Need) -> Candidate? {
        candidates.lazy.filter { fits($0, need) }.min { rank($0, need) < rank($1, need) }
    }

    /// Whether a better bot is about to ask.
    static func prefersAnother(to asker: Candidate, among others: some Sequence<Candidate>, for need: Need)
        -> Bool
    {
        best(among: others, for: need).map { rank($0, need) < rank(asker, need) } ?? false
    }

    /// For an action, which knows the room and the load of each node, in shards.
    package static func node(for shards: Int, home: NodeID?, room: [NodeID: Int], loads: [NodeID: Int])
        -> NodeID?
    {
        let nodes = room.keys.sorted().map {
            Candidate(spare: Spare(place: BotPlace(node: $0, instance: 0), abilities: .succeed))
        }
        return best(among: nodes, for: .order(shards: shards, home: home, room: room, loads: loads))?.spare
            .place.node
    }

    private static func fits(_ candidate: Candidate, _ need: Need) -> Bool {
        let spare = candidate.spare
        guard candidate.silence < Spares.eagerLife else { return false }
        switch need {
        case .shard(let abilities, let isFree):
            return spare.abilities.contains(abilities) && spare.claim?.avoided.contains(where: isFree) != true
        case .cluster(let shards, _, let suspects, _):
            guard let claim = spare.claim else { return shards.count == 1 && suspects.isEmpty }
            return candidate.silence < Spares.claimLife && claim.accepts(shards)
                && (suspects.isEmpty || claim.size >= shards.count)
        case .growth(_, let failed): return spare.abilities.contains(.succeed) && spare.place.node != failed
        case .order(let shards, _, let room, _): return room[spare.place.node] ?? 0 >= shards
        }
    }

    /// Lower is better.
    private static func rank(_ candidate: Candidate, _ need: Need) -> (Int, Fit, Int, Instant, Instant, Int) {
        let (spare, failedAt) = (candidate.spare, candidate.failedAt)
        switch need {
        case .shard: return (0, .easy, candidate.demerit, failedAt.own, failedAt.atNode, 0)
        case .cluster(_, let leased, let suspects, let home):
            let load = spare.claim.map { claim in min(claim.load, leased.map { $0[claim.host] ?? 0 } ?? .max)
            }
            let suspicion = suspects.lastIndex(of: spare.place.instance) ?? -1
            let unfitness = !candidate.fit.isEnough ? 2 : spare.claim?.otherVersion == nil ? 0 : 1
            // From the worst: the program cannot answer there, the host is full, has another version, or is above its even share.
            return (
                (suspicion * 4 + candidate.demerit / 2) * 3 + unfitness, candidate.fit,
                spare.place.instance == home ? -1 : candidate.demerit, failedAt.own, failedAt.atNode,
                load ?? .max
            )
        case .growth(let loads, _): return (0, candidate.fit, 0, .zero, .zero, loads[spare.place.node] ?? 0)
        case .order(_, let home, _, let loads):
            return (spare.place.node == home ? 0 : 1, .easy, 0, .zero, .zero, loads[spare.place.node] ?? 0)
        }
    }
}
