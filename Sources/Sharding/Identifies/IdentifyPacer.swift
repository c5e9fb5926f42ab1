package import GossipCore

/// Paces the identifies of one pool: one bot in 5 s in each bucket, and no more in a day than Discord allows
/// (docs/internals/identifies.md). A bot is told its turn only when the pool's register covers it. So a new
/// coordinator knows how long to wait.
package struct IdentifyPacer: Sendable {
    /// Between two identifies of a bucket: 5 s, and a margin.
    static let window = Instant.Span.milliseconds(5_250)
    /// A bot without a hook sleeps until its turn begins, and identifies within this.
    static let sleeperWindow = Instant.Span.seconds(3)
    /// A node or a host passes a permit, or a shard with its turn, on to the bot only within this after it asked.
    package static let delivery = Instant.Span.seconds(1)
    /// A node repeats its question twice a second. After a longer silence it may take no permit any more.
    private static let silence = Instant.Span.milliseconds(700)
    /// A host whose turn is due, and still held up, asks again after this.
    private static let pollPause = Instant.Span.milliseconds(200)
    /// Turns further ahead are not promised.
    static let horizon = Instant.Span.seconds(45)
    /// A renewal of the register covers the turns that were promised, the next permit, and this much more. So a
    /// permit seldom has to wait for the next renewal.
    static let spareCover = Instant.Span.milliseconds(2_500)
    /// Identifies of the day that are kept for people who repair things.
    package static let reserve: UInt64 = 20
    /// Identifies that are taken from the day at a time.
    static let batch = 8
    /// How late Discord's count may show an identify. With 16 buckets, the reserve alone covers only 7 s.
    static let countLag = Instant.Span.seconds(30)

    /// A time in which one process may identify.
    struct Turn: Sendable {
        var session: SessionID
        var begin: Instant
        /// The turn cannot be used after this. The next turn of the bucket begins a `window` later.
        var end: Instant
        /// How long the process needs after its permit; nil before it has one. A turn that came with a shard waits
        /// for the bot to ask.
        var permitted: Instant.Span?
        /// The request that got the permit, until its node confirms the delivery.
        var request: (node: NodeID, key: UInt64)?
        /// The sessions of the process's other shards.
        var others: [SessionID] = []
    }

    /// The order of the queues: dark shards, then connections for a live resize, then repeated tries. Within these it is
    /// Discord's order, in rounds of `max_concurrency` shards.
    struct Rank: Comparable, Sendable {
        var isPreparing = false
        var isRetry = false
        var round = 0
        private var tier: Int { (isRetry ? 2 : 0) + (isPreparing ? 1 : 0) }

        static func < (left: Rank, right: Rank) -> Bool {
            (left.tier, left.round) < (right.tier, right.round)
        }

        func isLaterRound(than other: Rank) -> Bool { tier == other.tier && round > other.round }
    }

    /// A process that asked for its turn.
    struct Waiting: Sendable {
        /// Of its first shard.
        var session: SessionID
        /// How many shards it identifies.
        var shards = 1
        /// The buckets of its shards, each once.
        var buckets: [Int]
        /// How long it needs after its permit.
        var span = IdentifyTurn().span
        var asker: Asker
        /// When the bot asked, by the clock of this node.
        var since: Instant
        /// When its node last repeated the question.
        var askedAt: Instant
        var rank = Rank()
        var request: (node: NodeID, key: UInt64) { (asker.node, asker.request) }
        /// The sessions of its other shards.
        var others: [SessionID] = []
    }

    /// No turn begins before this, because of the turns that former coordinators promised.
    private var opensAt: Instant
    /// Until then, a process that has just got its shard is expected to ask for a turn.
    private var expectsUntil = Instant.zero
    private var turns: [Int: [Turn]] = [:]
    /// By bucket, ordered by rank, and then by when the bots asked.
    private var queues: [Int: [Waiting]] = [:]
    /// Until when the register covers turns.
    private var coveredUntil = Instant.zero
    /// Identifies that were taken from the day and not given out yet; nil until the register has a budget.
    private(set) var permits: Int?
    /// Identifies of the day that are still in the register.
    private var leftInRegister: UInt64 = 0
    /// Those of them that silent hosts may be spending.
    var heldBack: UInt64 = 0
    /// By when the bots of the last 15 minutes have identified.
    private var identifiedBy: [Instant] = []

    init(opensAt: Instant) { self.opensAt = opensAt }

    /// Whether all identifies of the day are used, except for the reserve.
    var isSpent: Bool { available == 0 }

    /// Identifies that are left today.
    var left: UInt64? { permits.map { leftInRegister + UInt64($0) } }

    /// Identifies that can still be given out today; nil until the register has a budget.
    var available: UInt64? { left.map { $0 - min(leftInRegister, Self.reserve + heldBack) } }

    /// How many identifies Discord may not have counted yet when it was asked at this instant.
    func uncounted(at instant: Instant) -> Int { identifiedBy.count { $0 + Self.countLag >= instant } }

    // MARK: Turns

    /// No turn that was given before this coordinator began can hold up the next one.
    mutating func open(at now: Instant) { opensAt = min(opensAt, now) }

    mutating func expectTurn(at now: Instant) { expectsUntil = now + Self.window }

    /// When the next turn of a bucket can begin.
    func opening(of bucket: Int, at now: Instant) -> Instant {
        max(now, opensAt, turns[bucket]?.last.map { $0.end + Self.window } ?? .zero)
    }

    /// Whether a bot that stops now would find its next turn without a wait.
    func isNear(_ bucket: Int, at now: Instant) -> Bool {
        opening(of: bucket, at: now) - now <= .seconds(5) && queues[bucket]?.isEmpty ?? true
    }

    private mutating func add(_ turn: Turn, to bucket: Int, at now: Instant) {
        turns[bucket, default: []].removeAll { $0.end + Self.window <= now }
        turns[bucket, default: []].append(turn)
    }

    /// Takes identifies from the day. Their bots have made them by `end`.
    private mutating func spend(_ count: Int, by end: Instant, at now: Instant) {
        // A bot that has its shard already gets a turn even if none is left. The reserve covers it.
        permits = permits.map { max($0 - count, 0) }
        identifiedBy.removeAll { now - $0 > .seconds(900) }
        identifiedBy.append(contentsOf: repeatElement(end, count: count))
    }

    /// Reserves the turn that comes with a shard.
    /// - Returns: nil if it would be too far ahead, or if bots of this bucket wait for permits.
    mutating func reserve(_ session: SessionID, in bucket: Int, at now: Instant) -> Turn? {
        if let turn = reserved(for: session, in: bucket, at: now) { return turn }
        let begin = opening(of: bucket, at: now)
        guard begin - now <= Self.horizon, queues[bucket]?.isEmpty ?? true else { return nil }
        let turn = Turn(session: session, begin: begin, end: begin + Self.sleeperWindow)
        add(turn, to: bucket, at: now)
        spend(1, by: turn.end, at: now)
        return turn
    }

    /// The unused turn of a session, while there is still time to tell its bot.
    private func reserved(for session: SessionID, in bucket: Int, at now: Instant) -> Turn? {
        turns[bucket]?.last {
            $0.session == session && $0.permitted == nil && now < $0.begin + Self.delivery
        }
    }

    /// Whether a session still has the turn that came with its shard.
    func hasTurn(_ session: SessionID, in bucket: Int, at now: Instant) -> Bool {
        turns[bucket]?.contains { $0.session == session && $0.permitted == nil && now < $0.end } ?? false
    }

    /// Ends the turn of a session that nobody runs any more. Its process may have identified until now.
    mutating func end(_ session: SessionID, at now: Instant) {
        for bucket in turns.keys {
            guard let place = turns[bucket]?.lastIndex(where: { $0.session == session }),
                let turn = turns[bucket]?[place]
            else { continue }
            if now < turn.begin {
                turns[bucket]?.remove(at: place)
                permits? += 1
            } else {
                turns[bucket]?[place].end = min(turn.end, now)
            }
        }
    }

    func isCovered(_ end: Instant) -> Bool { end <= coveredUntil }

    // MARK: Permits

    enum Reply {
        /// For a turn that it had already.
        case permit
        /// For a new turn of a host, which gets none from `due`.
        case begun
        /// How long the turn is away.
        case wait(Instant.Span)
        /// The bot has asked at another node since.
        case superseded
    }

    /// Takes the question of a process that wants to identify. If its turn came with its shard, it asks again then,
    /// and gets the permit here. Others wait in the queues of their buckets, and `due` gives them theirs.
    mutating func ask(_ waiting: Waiting, at now: Instant) -> Reply {
        if waiting.shards == 1, let bucket = waiting.buckets.first,
            let place = turns[bucket]?.lastIndex(where: {
                $0.session == waiting.session && $0.permitted == nil
            }), let turn = turns[bucket]?[place], now + Self.delivery + waiting.span < turn.end
        {
            guard now >= turn.begin else { return .wait(turn.begin - now) }
            turns[bucket]?[place].permitted = waiting.span
            return .permit
        }
        if repeatPermit(for: waiting, at: now) { return .permit }
        if let available, available < waiting.shards { return .wait(.seconds(60)) }
        var wait = Instant.Span.zero
        for bucket in waiting.buckets {
            guard let ahead = Self.enter(waiting, in: &queues[bucket, default: []]) else {
                return .superseded
            }
            wait = max(wait, opening(of: bucket, at: now) - now + ahead)
        }
        guard waiting.asker.isPolling, wait == .zero else { return .wait(wait) }
        let first = waiting.buckets.first.flatMap { queues[$0]?.first } ?? waiting
        return begin(first, lowest: lowestRank, at: now) ? .begun : .wait(Self.pollPause)
    }

    /// - Returns: how long the turns before it take; nil if the bot has given this request up, and asked at another node.
    private static func enter(_ waiting: Waiting, in queue: inout [Waiting]) -> Instant.Span? {
        let known = queue.indices.first { queue[$0].session == waiting.session }
        let place = known ?? queue.indices.first { queue[$0].rank > waiting.rank } ?? queue.count
        if known == nil {
            queue.insert(waiting, at: place)
        } else if queue[place].asker.node != waiting.asker.node, queue[place].since > waiting.since {
            return nil
        } else {
            // All queues must keep one order, or processes with several shards could wait for each other.
            let rank = queue[place].rank
            queue[place] = waiting
            queue[place].rank = rank
        }
        return (0..<place).reduce(.zero) { $0 + queue[$1].span + window }
    }

    /// The other sessions of the process that has the last turn of a bucket.
    func companions(of session: SessionID, in bucket: Int) -> [SessionID] {
        (turns[bucket]?.last.map { [$0.session] + $0.others } ?? []).filter { $0 != session }
    }

    /// Exchanges the long turn of a process that has not identified yet for a short one of one shard, which begins now. That
    /// works once, and until the next turn of the bucket could begin. The other shards of the process ask for their own.
    mutating func replaceTurn(
        of session: SessionID, in bucket: Int, by span: Instant.Span, for asker: Asker, at now: Instant
    ) -> Bool {
        let end = now + Self.delivery + span
        guard let long = turns[bucket]?.last, long.session == session || long.others.contains(session),
            long.permitted ?? .zero > span, now < long.end + Self.window, isCovered(end)
        else { return false }
        for bucket in turns.keys {
            turns[bucket]?.removeAll { $0.session == long.session && $0.begin == long.begin }
        }
        queues[bucket]?.removeAll { $0.session == session }
        permits? += long.others.count
        let request = (asker.node, asker.request)
        add(
            Turn(session: session, begin: now, end: end, permitted: span, request: request), to: bucket,
            at: now)
        return true
    }

    /// Extends a turn whose permit was lost, so that the loss costs neither another turn nor an identify. A node gives its bot
    /// one permit for a request, however many arrive.
    private mutating func repeatPermit(for waiting: Waiting, at now: Instant) -> Bool {
        let end = now + Self.delivery + waiting.span
        let isOpen = waiting.buckets.allSatisfy { bucket in
            guard let turn = turns[bucket]?.last, let request = turn.request else { return false }
            return turn.session == waiting.session && request == waiting.request
                && (now < turn.end || waiting.asker.isPolling) && now - turn.begin < Self.window
        }
        guard isOpen, isCovered(end) else { return false }
        for bucket in waiting.buckets {
            if let last = turns[bucket]?.indices.last { turns[bucket]?[last].end = end }
        }
        return true
    }

    /// Gives a permit to each process whose turn has come. It is the first in all of its buckets, so one with many
    /// shards is not overtaken for ever.
    mutating func due(at now: Instant) -> [Waiting] {
        var permitted: [Waiting] = []
        let lowest = lowestRank
        for bucket in queues.keys.sorted() {
            // A node repeats the question for as long as its bot waits.
            queues[bucket]?.removeAll { now - $0.askedAt > .seconds(2) }
            guard let first = queues[bucket]?.first else {
                queues[bucket] = nil
                continue
            }
            if !first.asker.isPolling, begin(first, lowest: lowest, at: now) { permitted.append(first) }
        }
        return permitted
    }

    private var lowestRank: Rank { queues.values.compactMap { $0.first?.rank }.min() ?? Rank() }

    /// - Returns: whether the turn of this process has come, and has begun.
    private mutating func begin(_ first: Waiting, lowest: Rank, at now: Instant) -> Bool {
        let end = now + Self.delivery + first.span
        guard now - first.askedAt <= Self.silence, permits ?? .max >= first.shards, isCovered(end),
            opening(for: first, at: now) <= now, !first.rank.isLaterRound(than: lowest),
            first.buckets.allSatisfy({ queues[$0]?.first?.session == first.session })
        else { return false }
        let turn = Turn(
            session: first.session, begin: now, end: end, permitted: first.span, request: first.request,
            others: first.others)
        for bucket in first.buckets {
            queues[bucket]?.removeFirst()
            add(turn, to: bucket, at: now)
        }
        spend(first.shards, by: end, at: now)
        return true
    }

    /// A permit came too late to be used. A slow coordinator must not use up the day in this way.
    mutating func refund(_ count: Int) { permits? += count }

    /// The process has its permit, so the next turn may begin sooner.
    mutating func delivered(_ session: SessionID, at now: Instant) {
        for bucket in turns.keys {
            guard
                let place = turns[bucket]?.lastIndex(where: { $0.session == session && $0.permitted != nil }),
                let turn = turns[bucket]?[place], let span = turn.permitted
            else { continue }
            turns[bucket]?[place].end = min(turn.end, now + span)
            turns[bucket]?[place].request = nil
        }
    }

    /// When `due` may have a permit to give.
    func nextDeadline(at now: Instant) -> Instant? {
        queues.values.lazy.compactMap { $0.first }.filter { !$0.asker.isPolling }.map {
            opening(for: $0, at: now)
        }.min()
    }

    /// When a waiting process can begin if it is the next one.
    private func opening(for waiting: Waiting, at now: Instant) -> Instant {
        waiting.buckets.reduce(now) { max($0, opening(of: $1, at: now)) }
    }

    /// The number of buckets has changed. Whoever waits asks again within half a second.
    mutating func emptyQueues() { queues = [:] }

    // MARK: The register

    /// Writes into the record how far ahead turns are promised, and takes more identifies from the day.
    /// - Parameters:
    ///   - wanted: how many identifies bots wait for.
    ///   - mayRest: whether an idle pool promises no turns. Its next permit then has to wait for a decision.
    mutating func update(_ record: inout PoolRecord, wanted: Int, mayRest: Bool = false, at now: Instant) {
        // The register is renewed once a second, unless decisions are slow.
        let lag = record.extra > .zero ? record.extra + Self.spareCover : .zero
        let next = queues.values.compactMap(\.first).filter {
            opening(for: $0, at: now) - now <= .seconds(3) + lag
        }
        let last = turns.values.compactMap { $0.last?.end }.reduce(opensAt, max)
        let cover =
            max(last - now, .zero) + next.map(\.span).reduce(IdentifyTurn().span, max) + Self.spareCover + lag
        let isIdle = now >= max(last + Self.window, expectsUntil) && queues.values.allSatisfy(\.isEmpty)
        record.turns = mayRest && isIdle ? 0 : UInt64(cover.nanoseconds / 1_000_000)
        // The register may cover less as soon as this is decided.
        coveredUntil = min(coveredUntil, now + .milliseconds(Int(clamping: record.turns)))
        guard let left = record.identifiesLeft, left > Self.reserve + heldBack else { return }
        let missing = max(next.map(\.shards).reduce(0, +), wanted, Self.batch) - (permits ?? 0)
        guard missing > 0 else { return }
        let taken = min(UInt64(missing), left - Self.reserve - heldBack)
        record.discord?.identifiesLeft = left - taken
        record.assumed?.spend(taken)
    }

    /// Drops the permits that Discord's count does not cover.
    mutating func limit(toLeft left: UInt64, askedAt: Instant) {
        let covered = Int(clamping: left) - uncounted(at: askedAt) - Int(Self.reserve)
        permits = permits.map { min($0, max(covered, 0)) }
    }

    /// The record of the last `update` was decided.
    /// - Parameter taken: how many identifies it took from the day.
    mutating func adopt(_ record: PoolRecord, askedAt: Instant, taken: UInt64) {
        coveredUntil = askedAt + .milliseconds(Int(clamping: record.turns))
        guard let left = record.identifiesLeft else { return }
        permits = (permits ?? 0) + Int(clamping: taken)
        leftInRegister = left
    }
}
