package import GossipCore

/// The feature levels of the nodes that count for an upgrade: those that run, and all voters.
package struct UpgradeProgress: Sendable {
    package let meshLevel: FeatureLevel
    /// The level is nil until the notice of the node's present run arrives.
    private let nodes: [(record: MemberRecord, level: FeatureLevel?)]

    init(meshLevel: FeatureLevel, members: [Member], voters: [NodeID], notices: NodeNotices) {
        let records = members.map(\.record).filter { !$0.state.isGone || voters.contains($0.id) }
        self.meshLevel = meshLevel
        nodes = zip(records, notices.values(of: records) { $0.level }).map { ($0, $1) }
    }

    package init(_ picture: FleetPicture) {
        self.init(
            meshLevel: picture.meshLevel, members: picture.members, voters: picture.status.voting.voters,
            notices: picture.nodeNotices)
    }

    var lowestKnown: FeatureLevel? { nodes.compactMap(\.level).min() }
    var areAllKnown: Bool { nodes.allSatisfy { $0.level != nil } }

    /// Running nodes below the level of the mesh.
    package var outdated: [MemberRecord] {
        nodes.filter { !$0.record.state.isGone && $0.level ?? meshLevel < meshLevel }.map(\.record)
    }

    /// The features above the level of the mesh, each with the names of the nodes that lack it.
    package var waiting: [(feature: Feature, nodes: [String])] {
        Feature.allCases.filter { $0.level > meshLevel }.map { feature in
            (feature, nodes.filter { $0.level ?? .first < feature.level }.map(\.record.name).sorted())
        }
    }
}
