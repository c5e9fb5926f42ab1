/// A meeting with a mesh that was founded separately. The two share only the records of members until one of
/// them joins the other (docs/internals/voting.md, Quarrels).
package struct Quarrel: Hashable, Sendable {
    /// The lineage of the other mesh.
    package var lineage: Lineage
    /// The member that was met.
    package var member: NodeID
    package var address: Address
    /// The mesh that gives out no shards, so that no shard has two bots; nil if that is not decided, or not
    /// needed.
    package var yielding: Lineage?

    package init(lineage: Lineage, member: NodeID, address: Address, yielding: Lineage? = nil) {
        self.lineage = lineage
        self.member = member
        self.address = address
        self.yielding = yielding
    }
}
