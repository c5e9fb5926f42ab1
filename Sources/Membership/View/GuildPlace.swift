import GossipCore
import Sharding

/// The shard, cluster and node that serve a guild, or served it last.
package struct GuildPlace: Sendable {
    package enum Status: String, Sendable { case up, down, unknown }

    package let shard: Int
    package let status: Status
    package let cluster: FleetPicture.Cluster?
    package let node: String?

    /// - Returns: nil while the size of the pool is unknown.
    package init?(of guild: UInt64, in pool: ShardPool, _ picture: FleetPicture) {
        let blocks = picture.clusters(of: pool).filter { !$0.isRetired }
        let covered = Set(blocks.flatMap { $0.block?.shards ?? [] })
        guard let (shard, holder) = Self.locate(guild, in: pool, covered: covered) else { return nil }
        let named = picture.fleets.lazy.flatMap(\.clusters).first { $0.identity == holder?.cluster?.identity }
        let cluster = named ?? blocks.first { $0.block?.shards.contains(shard) == true }
        (self.shard, self.cluster) = (shard, cluster)
        let home = cluster.map { picture.name(of: $0.home) }
        let isProven = cluster?.block?.wasProven == true
        // A cluster may run on without a coordinator, and then only its own node knows.
        guard picture.status.hasMajority, pool.source != .stale else {
            (status, node) = (isProven && cluster?.isUp == true ? .up : .unknown, home ?? holder?.homeName)
            return
        }
        node = holder?.homeName ?? home
        status =
            switch holder?.shardState ?? .free {
            case .connected: holder?.isRunning == true ? .up : .down
            case .held, .silent: holder?.isHung == true || cluster?.down == .disconnected ? .down : .unknown
            case .free, .starting, .disconnected: .down
            }
    }

    /// During a resize, a guild has a shard under each of the two counts.
    /// - Parameter covered: the shards that belong to a cluster.
    static func locate(_ guild: UInt64, in pool: ShardPool, covered: Set<Int>) -> (Int, ShardPool.Holder?)? {
        guard let count = pool.size?.shards, count > 0 else { return nil }
        let new = Int(guild >> 22) % count
        guard let formerCount = pool.resize?.formerShards, formerCount > 0 else {
            return (new, pool.holders.first { $0.shard == new })
        }
        let (former, groups) = (Int(guild >> 22) % formerCount, min(count, formerCount))
        let group = pool.holders.filter { $0.shard % groups == new % groups }
        let holders =
            group.filter { !$0.isFormer && $0.shard == new }
            + group.filter { $0.isFormer && $0.shard == former }
        if let holder = holders.first(where: \.isRunning) ?? holders.first { return (holder.shard, holder) }
        // The shards of a group move together.
        if !group.isEmpty { return (group.contains(where: \.isFormer) ? former : new, nil) }
        return (covered.contains(max(new, former)) ? max(new, former) : min(new, former), nil)
    }
}
