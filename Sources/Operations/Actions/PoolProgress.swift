package import GossipCore
package import Membership
import Sharding

/// How far a start, a rolling restart or a resize is. Every node can tell, not only the one that leads it.
package struct PoolProgress: Equatable, Sendable {
    package enum Kind: String, Sendable { case start, restart, resize }

    package let kind: Kind
    /// In shards.
    package let done: Int
    package let total: Int
    /// An estimate; nil while something else than time is missing.
    package let timeLeft: Instant.Span?

    /// A node hears of a restart up to this long after its first standby has begun.
    private static let newsMilliseconds: UInt64 = 2_000

    /// - Returns: nil if none of them is under way.
    package init?(_ pool: ShardPool) {
        guard pool.source != .stale, !pool.stop.isStopped, let total = pool.size?.shards else { return nil }
        self.total = total
        let running = pool.holders.filter { $0.isRunning && $0.shard < total }
        if let resize = pool.resize {
            // In a joint switch, no shard moves before all are ready.
            (kind, done) = (.resize, min(resize.movedShards + pool.health.standbys.ready, total))
            let isStuck = pool.health.stall != nil || resize.unableBots > 0
            let paced = Self.time(for: total - done, atPaceOf: running.filter { !$0.isFormer })
            timeLeft = isStuck ? nil : max(pool.timeToIdentify(total - done), paced ?? .zero)
        } else if let restart = pool.restart {
            let new = running.filter { $0.since >= restart.since.earlier(by: Self.newsMilliseconds) }
            (kind, done) = (.restart, new.count)
            let usual = pool.timeToMove(
                total - done, atOnce: pool.usualParallel,
                each: ShardPool.usualStart + .seconds(Rollout.soakSeconds))
            timeLeft = max(usual, Self.time(for: total - done, atPaceOf: new) ?? .zero)
        } else if pool.holders.contains(where: { $0.shardState == .starting && !$0.isRetry }) {
            (kind, done) = (.start, running.count)
            timeLeft = pool.sessions.count < total ? nil : pool.timeToIdentify(total - done)
        } else {
            return nil
        }
    }

    /// The first process is left out, because the others have waited for it.
    private static func time(for shards: Int, atPaceOf moved: [ShardPool.Holder]) -> Instant.Span? {
        let later = ShardPool.processes(of: moved).sorted { $0[0].since < $1[0].since }.dropFirst()
        guard later.count > 1, let first = later.first, let last = later.last else { return nil }
        let seconds = min(Double(last[0].since.milliseconds - first[0].since.milliseconds) / 1_000, 86_400)
        return .seconds(seconds * Double(shards) / Double(later.dropFirst().joined().count))
    }
}

// How fast the shards of a pool can move.
extension ShardPool {
    /// From the order for a small process until it handles events.
    static let usualStart = Instant.Span.seconds(10)
    /// Discord's 5 s between two identifies of a bucket, and the way of the permit.
    private static let usualTurn = Instant.Span.milliseconds(5_600)
    /// The same if the coordinator never hears that the permit has arrived.
    private static let slowTurn = Instant.Span.seconds(8)

    private var buckets: Int { max(size?.buckets ?? 1, 1) }

    /// How many standbys are under way at once without `--parallel`.
    var usualParallel: Int {
        let clusters = Set(holders.lazy.filter(\.isOfCluster).map(\.report.process)).count
        // A move takes about four turns, which should all be used.
        let inFourTurns = 4 * buckets * clusters / max(holders.count, 1)
        return min(max(clusters / 2, 1), max(Rollout.usualParallelMax, inFourTurns))
    }

    /// How long the last of these shards may have to wait if all ask for a turn at once.
    func lastTurn(of shards: some Sequence<Int>) -> Instant.Span {
        let queues = Dictionary(shards.map { ($0 % buckets, 1) }, uniquingKeysWith: +)
        return Self.slowTurn * ((queues.values.max() ?? 1) - 1)
    }

    func timeToIdentify(_ shards: Int) -> Instant.Span { Self.usualTurn * ((shards + buckets - 1) / buckets) }

    /// Either Discord's limit decides, or how many processes are under way at once.
    func timeToMove(_ shards: Int, atOnce: Int, each span: Instant.Span) -> Instant.Span {
        let size = Self.processes(of: holders).map(\.count).max() ?? 1
        let processes = (shards + size - 1) / size
        // The first process of a rolling restart goes alone, and soaks longer.
        let proof = processes > 1 && shards == self.size?.shards ? span * (atOnce > 1 ? 2 : 1) : .zero
        return proof + max(timeToIdentify(shards), span * processes / atOnce)
    }
}
