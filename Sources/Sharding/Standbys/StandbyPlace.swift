package import GossipCore

/// Where one standby process runs, as the coordinator tells other nodes.
package struct StandbyPlace: Hashable, Sendable {
    package var node: NodeID
    /// From its first to its last, under the pool's current count.
    package var shards: ClosedRange<Int>
    package var isReady: Bool
    package var isTrial: Bool
    /// Whether it is the old process of a canary.
    package var isReserve = false

    static let pageSize = 24
}

/// `node 16 | first, last shard varint | flags 1 (1 ready, 2 trial, 4 reserve)`
extension StandbyPlace {
    func write(to writer: inout PayloadWriter) {
        writer.node(node)
        for shard in [shards.lowerBound, shards.upperBound] { writer.varint(UInt64(shard)) }
        writer.byte((isReady ? 1 : 0) | (isTrial ? 2 : 0) | (isReserve ? 4 : 0))
    }

    init?(from reader: inout PayloadReader) {
        guard let node = reader.node(), let first = reader.varint(),
            let last = reader.varint(max: UInt64(PoolSize.shardsMax)),
            first <= last, let flags = reader.byte()
        else { return nil }
        self.init(
            node: node, shards: Int(first)...Int(last), isReady: flags & 1 != 0, isTrial: flags & 2 != 0,
            isReserve: flags & 4 != 0)
    }
}

extension PoolCoordinator {
    mutating func reviewStandbyPlaces() {
        guard conditions.allowsAges else { return }
        let places = standbys.table.sorted { $0.key < $1.key }.compactMap { shard, standby -> StandbyPlace? in
            let shards = standbys.shards(of: standby.session)
            guard shard == shards.first, let last = shards.last else { return nil }
            return StandbyPlace(
                node: standby.node, shards: shard...last,
                isReady: standbys.cluster(of: standby.session).allSatisfy(\.isLoaded),
                isTrial: standby.isTrial, isReserve: standby.isReserve)
        }
        let former = exchange(&standbyPlaces, with: places)
        if former != places { changed.formUnion(ShardRow.standbyKeys(for: max(former.count, places.count))) }
    }
}
