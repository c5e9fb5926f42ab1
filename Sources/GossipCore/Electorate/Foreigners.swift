/// The members of other lineages: nodes of a mesh that was founded separately (docs/internals/voting.md, Quarrels). The
/// two meshes share only the records of members, so that each side sees the other.
struct Foreigners: Sendable {
    private var lineages: [NodeID: Lineage] = [:]

    var isEmpty: Bool { lineages.isEmpty }

    func contains(_ member: NodeID) -> Bool { lineages[member] != nil }

    /// The lineage of a member; nil if it is not known to be another one.
    func lineage(of member: NodeID) -> Lineage? { lineages[member] }

    /// Notes the lineage that a node named.
    /// - Returns: whether this changed anything.
    mutating func noteLineage(_ lineage: Lineage, of sender: NodeID, isMember: Bool, own: Lineage) -> Bool {
        let former = lineages[sender]
        if lineage == own {
            lineages[sender] = nil
        } else if isMember {
            lineages[sender] = lineage
        }
        return lineages[sender] != former
    }

    /// This node went over to another lineage.
    mutating func wentOver(to lineage: Lineage) { lineages = lineages.filter { $0.value != lineage } }

    /// - Returns: whether the member had another lineage.
    mutating func remove(_ member: NodeID) -> Bool { lineages.removeValue(forKey: member) != nil }

    /// The meeting to report: the member with the lowest id among those of other lineages.
    func quarrel(_ mesh: MeshView) -> Quarrel? {
        guard let id = lineages.keys.min(), let lineage = lineages[id], let position = mesh.members.find(id)
        else { return nil }
        return Quarrel(lineage: lineage, member: id, address: mesh.members[position].record.gossip)
    }

    /// Whether all other living members have another lineage, so that there is nobody to compare the map
    /// with.
    func areAllOthers(in members: MemberTable) -> Bool {
        members.slots.allSatisfy { !$0.record.state.isLiving || contains($0.record.id) }
    }
}
