import GossipCore
import Membership
import Sharding

/// What the judge remembers of one pool: since when each shard has been without a connected bot, and whether there were spares.
struct PoolWatch: Sendable {
    var log = OnsetLog()
    /// As of the last look at which the pool was in view. A problem does not end because the coordinator is out of reach.
    var problems: [Problem] = []
    private(set) var hasLostSpares = false
    private(set) var clusters = ClusterWatch()
    /// Where each shard ran last, to say where to look for a bot that is gone.
    private var homes: [Int: NodeID] = [:]
    private var term: (number: UInt64?, since: Instant)?
    private let application: ApplicationID

    /// Bots could not beat while the coordinator changed, and try again within this time.
    private static let retrySpan = Instant.Span.seconds(6)
    /// A restart takes some seconds. Every node shows a longer outage within 15 s, since news takes up to 2 s.
    static let patience = Instant.Span.seconds(13)
    /// Bots also wait while a pool starts or grows. Only one that has waited this long beside a running pool is margin.
    private static let spareAge = Instant.Span.seconds(60)
    /// After this time without a spare, the pool counts as one that has none.
    private static let spareMemory = Instant.Span.seconds(3_600)

    init(_ application: ApplicationID) { self.application = application }

    /// Nothing from before a stop counts after it, and what begins with the resume is witnessed.
    init(stopped application: ApplicationID, at now: Instant) {
        self.init(application)
        log.begin(at: now, isInView: true, [])
    }

    func outage(of shard: Int) -> Onset? { log.onsets[key(shard)] }

    /// Whether the bot of a shard has lost its connection, and has not got it back by trying again.
    func isCut(_ shard: Int) -> Bool { log.onsets[key(-2 - shard)] != nil }

    /// Whether the cluster of a shard has failed, and no start has connected it since. The voters remember that for a new coordinator.
    func hasFailed(_ shard: Int) -> Bool { log.onsets[failureKey(shard)] != nil }

    /// Takes a pool that is in view.
    mutating func look(at pool: ShardPool, _ evidence: Evidence) {
        let now = evidence.picture.now
        // At a first look the term may be new, too. The voters tell which outages are older.
        if term?.number != pool.term || !log.isCurrent(at: now) { term = (pool.term, now) }
        log.begin(at: now, isInView: true, evidence.findings.testimonies)
        let isResuming = evidence.resuming.contains(application)
        if !isResuming { clusters.look(at: pool, evidence, &log) }
        let isNewTerm = term.map { now - $0.since < Self.retrySpan } ?? false
        let reported = Set(evidence.blocks.isEmpty || isResuming ? [] : problems.flatMap(\.shards))
        // A program that says nothing ends no outage of a cluster that has reported before.
        let unproven = Set(evidence.darkBlocks(of: pool).filter(\.wasProven).flatMap(\.shards))
        var held: Set<Int> = []
        var isWhole = pool.wasUsed
        for holder in pool.holders where holder.state != .grace {
            held.insert(holder.shard)
            if holder.wasHeard { homes[holder.shard] = holder.home }
            // A grant alone ends no outage: its bot may report a failure with its first beat.
            if holder.shardState == .held, holder.lastBeat <= holder.turnAt,
                log.current(key(holder.shard)) != nil
            {
                log.note(key(holder.shard))
            }
            let isUnproven = holder.shardState == .held && unproven.contains(holder.shard)
            guard !holder.isRunning || evidence.isLost(holder) || isUnproven else { continue }
            watchRetries(of: holder, evidence)
            if !isResuming, holder.isRetry || isUnproven || log.current(failureKey(holder.shard)) != nil {
                log.note(failureKey(holder.shard))
            }
            let isSilent = holder.wasHeard && (holder.shardState == .silent || evidence.isLost(holder))
            if isSilent, isNewTerm, !evidence.isLost(holder), log.known(key(holder.shard)) == nil { continue }
            // A node that was stopped has heard its bots until then, however seldom they beat.
            let since =
                holder.darkSince ?? evidence.stops[holder.home] ?? (isSilent ? holder.lastBeat : evidence.now)
            log.note(key(holder.shard), age: .seconds(evidence.age(of: since)), node: homes[holder.shard])
            isWhole = false
        }
        // In a follower's copy, a short lease can run out before its bot has counted as silent.
        for holder in pool.holders
        where holder.state == .grace && holder.wasHeard && holder.endsAt <= evidence.now
            && holder.shard < pool.size?.shards ?? 0
        {
            log.note(
                key(holder.shard), age: .seconds(evidence.age(of: holder.lastBeat)), node: homes[holder.shard]
            )
        }
        let unmoved = Set(pool.sessions.filter(\.isFormer).map(\.shard))
        for shard in 0..<(pool.wasUsed ? pool.size?.shards ?? 0 : 0) where !held.contains(shard) {
            log.note(key(shard), node: homes[shard])
            isWhole = false
            // Its guilds still belong to a shard of the former count.
            if let former = pool.resize?.formerShards, former > 0, unmoved.contains(shard % former) {
                continue
            }
            // Once a shard of a cluster is a problem, no grant ends that.
            if log.current(failureKey(shard)) != nil
                || reported.contains(shard) && outage(of: shard)?.age(at: now) ?? .zero >= Self.patience
            {
                log.note(failureKey(shard))
            }
        }
        watchSpares(of: pool, isWhole: isWhole, at: now)
    }

    private mutating func watchRetries(of holder: ShardPool.Holder, _ evidence: Evidence) {
        let cut = log.known(key(-2 - holder.shard))?.age(at: evidence.picture.now)
        let isSameBot = cut.map { $0.seconds < evidence.age(of: holder.since) } ?? false
        if holder.shardState == .disconnected || holder.shardState == .starting && isSameBot {
            log.note(key(-2 - holder.shard))
        }
    }

    private mutating func watchSpares(of pool: ShardPool, isWhole: Bool, at now: Instant) {
        let loss = log.known(Problem.Key(kind: .spares, subject: pool.name).onsetKey)
        // A deploy only borrows the room.
        let hasSpare =
            pool.spares > 0
            || loss == nil && (pool.health.standbys.count > 0 || pool.health.standbys.isRoomComing)
        // The spare may have left during a gap, before it counted as margin.
        let waiting = loss == nil && !hasSpare ? log.current(key(-1)) : log.known(key(-1))
        hasLostSpares = false
        guard pool.resize == nil else { return }
        if !hasSpare, let waiting {
            hasLostSpares =
                loss.map { $0.age(at: now) < Self.spareMemory } ?? (waiting.age(at: now) >= Self.spareAge)
        }
        if hasLostSpares || pool.spares > 0 && isWhole || hasSpare && waiting != nil { log.note(key(-1)) }
    }

    private func failureKey(_ shard: Int) -> UInt64 { key(shard + 1 << 20) }

    /// - Parameter shard: -1 for "spares wait", and `-2 - shard` for "its connection was cut".
    private func key(_ shard: Int) -> UInt64 { application.number &+ UInt64(truncatingIfNeeded: shard) }
}

extension ShardPool.Holder {
    /// False for a session that a new coordinator has inherited, until its bot beats.
    var wasHeard: Bool { lastBeat.milliseconds > 0 }
}
