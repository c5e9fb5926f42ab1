import GossipCore
package import Membership
import Sharding

/// A picture with its judgement. The picture's version also rises when the judgement changes.
package struct Assessment: Sendable {
    package var picture: FleetPicture
    package var judgement: Judgement
    /// For `Roster.keep`.
    package var testimony = Testimony()

    package init(_ picture: FleetPicture, _ judgement: Judgement = Judgement()) {
        (self.picture, self.judgement) = (picture, judgement)
    }

    /// Whether an outage is over. Bots that do not report are never "up", so for them it is enough to hold every shard.
    var areBotsRunning: Bool {
        guard judgement.bots == .unknown else { return judgement.bots == .up }
        let used = picture.pools.filter { $0.wasUsed && !$0.stop.isStopped }
        return picture.status.hasMajority && judgement.problems.allSatisfy { $0.severity < .down }
            && used.contains { $0.holders.contains { $0.shardState == .held } }
            && used.allSatisfy { pool in
                let running = pool.holders.filter { $0.shardState == .held || $0.shardState == .connected }
                return pool.resize == nil && running.count == pool.size?.shards
            }
    }
}
