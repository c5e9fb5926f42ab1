package import GossipCore
package import Membership
import Sharding

/// A rolling restart in terms of clusters and versions, as every node can tell it.
package struct DeploySummary: Equatable, Sendable {
    package let clusters: Int
    /// How many of them have a new process.
    package let replaced: Int
    /// nil until a new process has shown a label, or if they show several.
    package let version: String?

    /// - Returns: nil unless `exec --processes` runs the pool.
    package init?(of pool: ShardPool, since start: WallTime, in picture: FleetPicture) {
        let all = picture.clusters(of: pool).filter { !$0.isRetired }
        guard !all.isEmpty else { return nil }
        let new = all.filter {
            pool.holder(of: $0.shardIDs.first).map { $0.isRunning && $0.since > start } == true
        }
        (clusters, replaced) = (all.count, new.count)
        let running = Set(new.compactMap(\.block).filter { $0.versionSince >= start }.map(\.version))
        // A crash under the label that its cluster still has may be that of an old process.
        let failed = picture.firstFailure(of: all, since: start).flatMap {
            $0.failure.isOutage && $0.failure.version == $0.cluster.block?.version ? nil : $0.failure.version
        }
        let label = running.isEmpty ? failed : running.count == 1 ? running.first : nil
        version = label == "" ? nil : label
    }
}
