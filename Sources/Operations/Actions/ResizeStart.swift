import GossipCore
import Membership
import Sharding

/// Asks the coordinator for a new number of shards. The coordinator then moves them by itself.
struct ResizeStart: Sendable {
    private let former: ShardPool
    private let shards: Int
    /// It is final once the coordinator has been asked.
    private var mode: ResizeMode
    private var askedAt: Instant?

    init(_ pool: ShardPool, to shards: Int, _ mode: ResizeMode) {
        (former, self.shards, self.mode) = (pool, shards, mode)
    }

    /// - Returns: nil unless the resize is refused.
    mutating func advance(_ input: ActionInput, _ log: inout ActionLog) -> Ending? {
        guard let pool = input.pools.first else { return nil }
        if askedAt == nil, mode == .live, let reason = input.check.whyNotLive(pool, to: shards) {
            if reason == .noRoom, log.awaitsRoom(in: pool, input) { return nil }
            if !input.options.isForced, let obstacle = input.check.resize(pool, to: shards, .stepwise) {
                return .refused("\(reason), and \(obstacle)")
            }
            log.steps.append(Rollout.manner(reason))
            mode = .stepwise
        }
        log.wait = .coordinator
        log.ask(.resize(pool.application, shards: shards, mode), last: &askedAt, at: input.now)
        return nil
    }

    func ending(after reply: ResizeReply) -> Ending {
        reply.reason.map(Ending.refused) ?? .resizeBegun(former, from: reply.from, to: reply.to)
    }
}
