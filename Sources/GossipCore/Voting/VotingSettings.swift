/// The settings that a node needs in order to vote.
package struct VotingSettings: Sendable {
    /// Its id is the node's id.
    package var key: SigningKey
    /// How many nodes must support the first voter, itself included (`--bootstrap-expect`). With zero, this node
    /// becomes the first voter only if it is the first seed (`Command.seeds`).
    package var bootstrapExpect: Int
    /// The only mesh that this node may join while it knows no voters; nil for any. It then founds none itself.
    package var lineage: Lineage?
    /// Whether this node may become a voter. Short-lived nodes should not.
    package var mayVote: Bool
    package var timing: VotingTiming
    /// Whether the value of a register would be missed if this mesh ended. A mesh without such values joins
    /// another one by itself.
    package var isInUse: @Sendable (RegisterKey, [UInt8]) -> Bool = { _, value in !value.isEmpty }

    package init(
        key: SigningKey, bootstrapExpect: Int, lineage: Lineage? = nil, mayVote: Bool = true,
        timing: VotingTiming = .lan
    ) {
        self.key = key
        self.bootstrapExpect = bootstrapExpect
        self.lineage = lineage
        self.mayVote = mayVote
        self.timing = timing
    }
}
