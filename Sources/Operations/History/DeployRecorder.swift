import GossipCore
import Membership
import Sharding

/// Records what deploys do to clusters: their versions, and the way back.
struct DeployRecorder: Sendable {
    /// The last label of each cluster, by identity.
    private var versions: [String: String] = [:]

    /// A cluster's first label is no change.
    mutating func versionChanges(in picture: FleetPicture) -> [HistoryRecord] {
        let former = exchange(&versions, with: [:])
        return picture.fleets.flatMap(\.clusters).compactMap { cluster in
            guard let block = cluster.block, !block.version.isEmpty, !cluster.isRetired else { return nil }
            versions[cluster.identity] = block.version
            guard let known = former[cluster.identity], known != block.version else { return nil }
            var record = MeshRecorder.event(
                .versionChanged, of: cluster.identity, on: picture.name(of: cluster.home),
                at: block.versionSince,
                "\(block.versionSince.milliseconds)")
            record.detail = block.version
            return record
        }
    }

    /// All shards of a cluster give the same record.
    static func wayBack(_ shard: FleetEvent.ShardNews, at time: WallTime) -> HistoryRecord? {
        guard shard.arrival == .returned, let cluster = shard.cluster else { return nil }
        return MeshRecorder.event(
            .returned, of: cluster.identity, on: shard.homeName, at: time, "\(shard.since.milliseconds)")
    }

    /// Adds the application and the version to the record of a rolling restart, if that is a deploy of clusters.
    static func describe(_ record: HistoryRecord, of news: FleetEvent.News, in picture: FleetPicture)
        -> HistoryRecord
    {
        guard case .restart(_, let order, _) = news,
            let pool = picture.pools.first(where: { $0.application == order.application }),
            let summary = DeploySummary(of: pool, since: WallTime(milliseconds: order.serial), in: picture)
        else { return record }
        var record = record
        (record.application, record.detail) = (pool.name, summary.version ?? "")
        return record
    }
}
