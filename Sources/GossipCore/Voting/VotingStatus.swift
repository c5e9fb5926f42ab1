/// The state of the voters, as far as a node knows: which nodes they are, and whether they can decide.
package struct VotingStatus: Hashable, Sendable {
    /// Nil until this node knows voters.
    package var lineage: Lineage?
    /// While this node knows no voters: the only mesh that it may join, if an operator chose one.
    package var awaitedLineage: Lineage?
    /// The newest epoch that this node knows.
    package var epoch: Epoch?
    /// The voters of that epoch, ascending.
    package var voters: [NodeID] = []
    /// The nodes that can become voters; nil if all can (`Admission`).
    package var admitted: Set<NodeID>?
    /// Whether this node votes now. It is in the voter set, has all registers, and its disk is not an old
    /// one. Only then may it propose.
    package var isVoter = false
    /// Whether the voters can decide, as far as this node knows. More than half of them are here, and no
    /// decision that this node asked for has just failed.
    package var hasMajority = false
    /// Whether this node gave up its vote in this epoch, because its disk is an old one (docs/internals/voting.md,
    /// Disks).
    package var isResigned = false
    /// The mesh of another lineage that this node met, until its members are gone or came over.
    package var quarrel: Quarrel?
    /// Whether this node gives out no shards, because another mesh may do so.
    package var isYielding = false
    /// Whether no voters are known yet, and this node may found them: alone as the first seed, or as
    /// `--bootstrap-expect` says.
    package var isFounding = false
    /// Whether no voters are known, and this node may not found any.
    package var lacksFounder: Bool { lineage == nil && !isFounding }

    package init() {}
}
