import GossipCore

/// The facts from the rest of the node that a `NumberAuthority` acts on.
struct NumberView: Sendable {
    var voting: VotingStatus
    /// Voters that can be asked, this node included if it votes: in the set, and not dead or left. Ascending.
    var candidates: [NodeID]
    var book: NumberBook
    /// Whether this node compared its map with a peer since its start, or has none.
    var isSynchronised: Bool

    /// Signs numbers, where this node votes.
    var attestor: Attestor?

    /// Whether the mesh and all voters have `Feature.pruning`.
    var hasLaps = false
    /// `Node.isBusy`.
    var isBusy = false

    /// Why no number can be decided now; nil if this node knows of no reason.
    var obstacle: PendingReason? {
        if voting.lineage == nil { return .noFounder }
        if voting.hasMajority { return nil }
        return voting.quarrel == nil ? .noMajority : .quarrel
    }
}
