import GossipCore
import Sharding

extension Roster {
    /// The clusters whose last report is about shards that other clusters have taken over, by index. A bot that
    /// crashed stays up for the time to live, but a spare may report its shards within seconds.
    func replacedClusters(in pools: [ShardPool], at now: Instant) -> Set<Int> {
        guard poolBoard.areLive(shards, at: now) else { return [] }
        var holders: Set<String> = []
        var heldShards: Set<Int> = []
        for pool in pools {
            for place in pool.holders.indices {
                guard let identity = pool.holders[place].cluster?.identity else { continue }
                holders.insert(identity)
                heldShards.insert(pool.holders[place].shard)
            }
        }
        guard !holders.isEmpty else { return [] }
        return Set(
            clusters.all.filter { index in
                let identity = clusters[index].identity
                guard clusters[index].entry.usesPool, clusters.state(index).downReason == nil,
                    !holders.contains(identity.text), let report = reports.report(of: identity)
                else { return false }
                return report.shards.contains { Int($0.id).map(heldShards.contains) ?? false }
                    && showsAllPools(of: clusters[index].home)
            })
    }

    /// If not, a cluster of that node may hold shards that this node does not see.
    private func showsAllPools(of home: NodeID) -> Bool {
        guard let notice = node.member(home).flatMap({ noticeBoard.notices.notice(of: $0.record) }) else {
            return false
        }
        return notice.applications.allSatisfy { served in
            settings.applications.contains { $0.id == served.id }
        }
    }
}
