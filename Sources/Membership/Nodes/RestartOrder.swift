package import GossipCore
package import Sharding

/// How far a rolling restart is. The raw values are on the wire.
package enum RestartState: UInt8, Sendable {
    case running, done, failed, cancelled
    /// It failed because its spares did not come back.
    case lostSpares
}

/// A node's announcement that it restarts all bots of an application. It is part of that node's notice. All nodes then send
/// older spares to restart, because these would carry the former code onto a shard.
/// It stays in the notice when it has ended, and then tells how.
package struct RestartOrder: Hashable, Sendable {
    package var application: ApplicationID
    /// When it began, by its leader's clock. This tells the orders of one run apart.
    package var serial: UInt64
    package var state: RestartState
}

extension ShardPool {
    /// A rolling restart that is under way.
    package struct Restart: Hashable, Sendable {
        /// The name of the node that leads it.
        package var leader: String
        /// When this node heard of it.
        package var since: WallTime
    }
}

extension FleetPicture {
    package func lastRestart(of application: ApplicationID) -> RestartOrder? {
        let orders = members.compactMap { nodeNotices.notice(of: $0.record)?.restart }
        return orders.filter { $0.application == application }.max { $0.serial < $1.serial }
    }

    /// Whether the spares of an application were lost in its last rolling restart, and that began within an hour.
    package func hasLostSpares(of application: ApplicationID) -> Bool {
        guard let last = lastRestart(of: application) else { return false }
        return last.state == .lostSpares
            && generatedAt.age(of: WallTime(milliseconds: last.serial)) < 3_600_000
    }
}
