package import GossipCore
import Sharding

extension FleetPicture {
    /// After a resume, hosts claim their even share first, and a node that has just booted has to find a coordinator.
    private static let resumeMilliseconds: UInt64 = 30_000

    package func pool(of cluster: Cluster) -> ShardPool? {
        cluster.block.flatMap { block in pools.first { $0.application == block.application } }
    }

    /// Whether it is not up, and an operator has stopped its bot.
    package func isStopped(_ cluster: Cluster) -> Bool {
        !cluster.isUp && pool(of: cluster)?.stop.isStopped == true
    }

    /// Whether shards may lack a process without a fault: the bot is stopped, or was just resumed and has not failed since.
    package func isResting(_ pool: ShardPool) -> Bool {
        guard let resumedAt = pool.resumedAt else { return pool.stop.isStopped }
        return generatedAt.distance(from: resumedAt).magnitude < Self.resumeMilliseconds
            && !clusters(of: pool).contains { failures[$0.identity].contains { $0.at >= resumedAt } }
    }
}

extension ShardPool {
    /// nil unless this node has heard of the resume since its own start.
    package var resumedAt: WallTime? { stop.isStopped ? nil : stop.changedAt }
}
