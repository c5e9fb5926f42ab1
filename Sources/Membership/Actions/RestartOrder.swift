package import GossipCore

/// Why a bot is asked to give up its shard. The raw value is the header `Rollcall-Leave`.
public enum LeaveReason: String, Hashable, Sendable {
    /// The process should start again, with the code that is on its disk now.
    case restart
    /// The process may stay, as a spare.
    case move
}

/// A node's announcement that it restarts all bots of an application. It is part of that node's notice. All nodes then send
/// older spares to restart, because these would carry the former code onto a shard.
package struct RestartOrder: Hashable, Sendable {
    package var application: ApplicationID
    /// Tells the orders of one run apart.
    package var serial: UInt64

    package init(_ application: ApplicationID, serial: UInt64) {
        (self.application, self.serial) = (application, serial)
    }
}

extension ShardPool {
    /// A session that an operator asked to end.
    struct Release: Hashable, Sendable {
        var since: WallTime
        var reason: LeaveReason
    }

    /// A rolling restart that is under way.
    package struct Restart: Hashable, Sendable {
        /// The name of the node that leads it.
        package var leader: String
        /// When this node heard of it.
        package var since: WallTime
    }
}
