package import GossipCore
import Membership
import Sharding

/// When the rows of a pool last changed. There is a row for each shard in order, then one for each session beyond the end of
/// the pool.
package struct PoolAges: Sendable {
    /// For each row the version of the picture in which it last changed.
    package var changedIn: [UInt64] = []
    /// For each row the time since which the shard has its state.
    package var stateSince: [WallTime] = []
    /// The version in which rows were last added or removed. Readers with an older one need all rows.
    package var reshapedIn: UInt64

    /// - Parameters:
    ///   - former: the pool in the picture before, with its ages.
    ///   - isWatched: whether both copies are fresh, so that a different state has just begun.
    init(_ pool: ShardPool, after former: (ShardPool, PoolAges)?, isWatched: Bool, in assessment: Assessment)
    {
        if let (old, ages) = former, old.size == pool.size, old.holders.isShared(with: pool.holders) {
            self = ages
            return
        }
        let (now, version) = (assessment.picture.generatedAt, assessment.picture.version)
        let (rows, old) = (PoolRows(pool), former.map { (rows: PoolRows($0.0), ages: $0.1) })
        let aligned = old.flatMap { old in
            old.rows.count == rows.count
                && (0..<rows.count).allSatisfy { old.rows.shard($0) == rows.shard($0) }
                ? old.ages : nil
        }
        reshapedIn = aligned?.reshapedIn ?? version
        let outages = isWatched ? [] : assessment.judgement.problems(of: pool).filter { $0.severity == .down }
        let freeSince = pool.idleSince ?? outages.compactMap(\.since).min() ?? now
        var position = 0
        for row in 0..<rows.count {
            let holder = rows.holder(row)
            var (changed, since) = (
                version, isWatched ? now : min(Self.start(of: holder, at: now) ?? freeSince, now)
            )
            if let old {
                while position < old.rows.count, old.rows.shard(position) < rows.shard(row) { position += 1 }
                if position < old.rows.count, old.rows.shard(position) == rows.shard(row) {
                    let before = old.rows.holder(position)
                    if before?.state == holder?.state { since = min(since, old.ages.stateSince[position]) }
                    if let aligned, Self.looksSame(before, holder) { changed = aligned.changedIn[row] }
                }
            }
            changedIn.append(changed)
            stateSince.append(since)
        }
    }

    /// When a state began that this node did not see begin.
    private static func start(of holder: ShardPool.Holder?, at now: WallTime) -> WallTime? {
        guard let holder else { return nil }
        if holder.state == .grace, holder.endsAt <= now { return holder.endsAt }
        return holder.state == .held ? holder.since : max(holder.since, holder.lastBeat)
    }

    /// A smaller difference between two times is ignored, milliseconds. The coordinator converts the same monotonic time to
    /// its wall clock again and again, with slightly different results. A beat moves the end of a lease by seconds.
    private static let timeTolerance: UInt64 = 100

    private static func isSame(_ old: WallTime, _ new: WallTime) -> Bool {
        old.distance(from: new).magnitude < timeTolerance
    }

    /// Whether a row has the same content.
    private static func looksSame(_ old: ShardPool.Holder?, _ new: ShardPool.Holder?) -> Bool {
        guard let old, let new else { return old == nil && new == nil }
        return isSame(old.endsAt, new.endsAt) && isSame(old.freeAt, new.freeAt) && old.state == new.state
            && old.since == new.since && old.home == new.home && old.report.guilds == new.report.guilds
            && old.report.latency == new.report.latency && old.homeName == new.homeName
            && old.cluster == new.cluster && old.shardState == new.shardState
            && old.closeCode == new.closeCode && old.report.extra == new.report.extra
    }
}
