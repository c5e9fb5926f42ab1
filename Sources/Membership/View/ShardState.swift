import GossipCore
package import Sharding

/// Whether a shard answers its guilds (docs/reference/shard-states.md). Every surface shows this one state.
package enum ShardState: String, CaseIterable, Sendable {
    case free
    case starting
    case connected
    case disconnected
    /// Its bot sends no beats, or hangs.
    case silent
    /// Its bot beats, and does not report its connection.
    case held
}

extension ShardHolding {
    /// A bot that reports beats every 5 s, so it may miss one.
    private static let reporterSilenceMilliseconds: UInt64 = 12_000
    private static let silenceMilliseconds: UInt64 = 45_000
    /// Discord takes a moment to let a bot in whose turn has come.
    private static let loginMilliseconds: UInt64 = 2_000

    /// The state, and when it changes if nothing is heard.
    /// - Parameter lag: the age of this copy. A beat may have reached the coordinator since then.
    func state(at wall: WallTime, lag: Instant.Span = .zero, isNodeGone: Bool) -> (
        state: ShardState, until: WallTime?
    ) {
        if isOver || endsAt <= wall { return (.free, nil) }
        let promise = endsAt.milliseconds - min(endsAt, heardAt).milliseconds
        let reports = report.gateway != nil && !isFromSnapshot
        let silence = min(
            reports ? Self.reporterSilenceMilliseconds : Self.silenceMilliseconds, promise / 4 * 3)
        let dueAt = heardAt.milliseconds + silence
        if isNodeGone || dueAt + UInt64(lag.nanoseconds / 1_000_000) <= wall.milliseconds {
            return (.silent, nil)
        }
        let silentAt = WallTime(milliseconds: dueAt > wall.milliseconds ? dueAt : wall.milliseconds + 200)
        switch report.gateway {
        case .starting: return (.starting, silentAt)
        case .connected: return (.connected, silentAt)
        case .disconnected: return (.disconnected, silentAt)
        case .hung: return (.silent, nil)
        case nil:
            let loggedInAt = WallTime(milliseconds: turnAt.milliseconds + Self.loginMilliseconds)
            return wall < loggedInAt ? (.starting, min(loggedInAt, silentAt)) : (.held, silentAt)
        }
    }
}

extension ShardPool {
    /// How many shards are in each state.
    package var states: [(state: ShardState, count: Int)] {
        var counts: [ShardState: Int] = [.free: size?.shards ?? 0]
        for place in holders.indices where holders[place].shardState != .free {
            counts[holders[place].shardState, default: 0] += 1
            if holders[place].shard < size?.shards ?? 0 { counts[.free, default: 0] -= 1 }
        }
        return ShardState.allCases.map { ($0, counts[$0] ?? 0) }
    }

    /// The identifies of the day, as Discord told them or as assumed.
    package var budget: IdentifyBudget? {
        discord.map {
            IdentifyBudget(total: $0.identifiesTotal, left: $0.identifiesLeft, resetAt: $0.resetAt)
        } ?? health.assumedBudget
    }
}
