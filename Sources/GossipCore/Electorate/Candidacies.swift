/// The candidacies that this node knows, and which of them belong in the map (docs/internals/voting.md, Candidacies).
struct Candidacies: Sendable {
    private var byNode: [NodeID: Candidacy] = [:]

    /// Until there are voters, the map keeps the candidacies of at least this many nodes.
    private static let foundersMin = 8

    subscript(id: NodeID) -> Candidacy? { byNode[id] }

    mutating func take(_ candidacy: Candidacy) { byNode[candidacy.key.id] = candidacy }

    /// Whether a member is here and says that it votes in the epoch of `set`.
    func votes(_ id: NodeID, in set: VoterSet, _ mesh: MeshView) -> Bool {
        guard mesh.isHere(id) else { return false }
        return id == mesh.own.id || byNode[id]?.isVoting(in: set) == true
    }

    /// Whether another voter is here, and says that it votes in no epoch.
    func isIdle(_ id: NodeID, _ mesh: MeshView) -> Bool {
        id != mesh.own.id && mesh.isHere(id) && byNode[id]?.voting == nil
    }

    /// Whether the map should hold a candidacy.
    /// - Parameter set: the voters, if there are any.
    func isUseful(_ candidacy: Candidacy, for set: VoterSet?, _ mesh: MeshView) -> Bool {
        if let set { return Self.isUseful(candidacy, for: set) }
        var all = byNode
        all[candidacy.key.id] = candidacy
        return Self.founders(of: all, mesh).contains { $0.key.id == candidacy.key.id }
    }

    /// Drops the candidacies that are no longer useful. They do not come back: no node returns to an older
    /// voter set, and a dead member that returns writes a new candidacy (INV-6).
    /// - Returns: the ids of their nodes.
    mutating func removeUseless(for set: VoterSet?, _ mesh: MeshView) -> [NodeID] {
        let useful =
            if let set {
                byNode.values.filter { Self.isUseful($0, for: set) }
            } else {
                Self.founders(of: byNode, mesh)
            }
        guard useful.count < byNode.count else { return [] }
        let kept = Set(useful.map(\.key.id))
        let removed = byNode.keys.filter { !kept.contains($0) }
        for id in removed { byNode[id] = nil }
        return removed
    }

    /// What all nodes that are here say about founding the voters.
    struct Poll {
        /// How many nodes have a candidacy.
        var count = 0
        /// How many other nodes support this one as the founder.
        var supporters = 0
        /// The highest `--bootstrap-expect`.
        var expects: UInt64 = 0
        /// The lowest id of a node that may vote.
        var lowest: NodeID?
    }

    func poll(for own: NodeID, _ mesh: MeshView) -> Poll {
        var poll = Poll()
        for (id, candidacy) in byNode where mesh.isHere(id) {
            poll.count += 1
            poll.expects = max(poll.expects, candidacy.expects)
            if candidacy.mayVote { poll.lowest = min(poll.lowest ?? id, id) }
            if id != own, candidacy.founder == own { poll.supporters += 1 }
        }
        return poll
    }

    /// Once there are voters, only their own candidacies are useful.
    private static func isUseful(_ candidacy: Candidacy, for set: VoterSet) -> Bool {
        candidacy.lineage == set.lineage && set.contains(candidacy.key.id)
    }

    /// The useful candidacies while there are no voters: those of `foundersMin` nodes, or of twice as many as
    /// the founding needs. All nodes that know the same candidacies choose the same ones.
    private static func founders(of all: [NodeID: Candidacy], _ mesh: MeshView) -> [Candidacy] {
        let founders = all.values.filter { $0.lineage == nil && $0.expects > 0 && !mesh.isGone($0.key.id) }
        guard founders.count > foundersMin else { return founders }
        let needed = min(founders.map(\.expects).max() ?? 0, UInt64(Limits.foundersMax / 2))
        let count = max(foundersMin, Int(needed) * 2)
        let ordered = founders.sorted { left, right in
            left.mayVote == right.mayVote ? left.key.id < right.key.id : left.mayVote
        }
        return Array(ordered.prefix(count))
    }
}
