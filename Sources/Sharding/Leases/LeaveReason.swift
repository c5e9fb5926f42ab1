package import GossipCore

/// Why a bot is asked to give up its shard. The raw value is the header `Rollcall-Leave`.
package enum LeaveReason: String, Hashable, Sendable {
    /// The process should start again, with the code that is on its disk now.
    case restart
    /// The process may stay, as a spare.
    case move
}

/// A session that an operator asked to end.
package struct ShardRelease: Hashable, Sendable {
    package var since: WallTime
    package var reason: LeaveReason
}
