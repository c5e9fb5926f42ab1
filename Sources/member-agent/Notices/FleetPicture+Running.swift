import GossipCore
import Membership
import Sharding

extension FleetPicture {
    /// Whether an outage is over. Bots that do not report are never "up", so for them it is enough to hold every shard.
    var areBotsRunning: Bool {
        guard judgement.bots == .unknown else { return judgement.bots == .up }
        let used = pools.filter(\.wasUsed)
        return status.hasMajority && judgement.problems.allSatisfy { $0.severity < .down }
            && used.contains { $0.holders.contains { $0.shardState == .held } }
            && used.allSatisfy { pool in
                let running = pool.holders.filter { $0.shardState == .held || $0.shardState == .connected }
                return pool.resize == nil && running.count == pool.size?.shards
            }
    }

    /// A node first catches up with its peers. One that reaches none, as after `recover-voters`, must still report.
    var isReadyToReport: Bool {
        status.isSynchronised || generatedAt.milliseconds >= status.startedAt.milliseconds + 30_000
    }
}
