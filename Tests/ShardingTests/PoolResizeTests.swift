import GossipCore
import Testing

@testable import Sharding

@Suite("Resizing a pool, as its coordinator does it")
struct PoolResizeTests {
    @Test("While a number is being decided, another one is refused, and the present one has to wait")
    func twoAtOnce() {
        var pool = TestPool()
        #expect(pool.coordinator.resize(to: 2, .stepwise) == nil)
        let refused = ResizeReply(.underWay, from: 1, to: 2)
        #expect(pool.coordinator.resize(to: 4, .stepwise) == .resize(refused))
        #expect(pool.coordinator.resize(to: 1, .stepwise) == nil)
        pool.renew()
        #expect(pool.record.size?.shards == 2)
        #expect(pool.coordinator.resize(to: 1, .stepwise) == nil)
        pool.renew()
        #expect(pool.record.size?.shards == 1)
        #expect(pool.record.formerShards == 2)
    }

    @Test("A bot that was told to ask again counts once, so no shard stops before there are enough bots")
    func countsOnce() {
        var pool = TestPool()
        pool.connect(1, from: 1)
        pool.advance()
        #expect(pool.coordinator.resize(to: 3, .stepwise) == nil)
        pool.renew()
        pool.connect(2, from: 2)
        #expect(pool.coordinator.giveBack(TestPool.request(2), at: pool.now) == .ended)
        pool.connect(3, from: 2)
        pool.advance()
        #expect(pool.progress == ResizeProgress(formerShards: 1, movedShards: 0, missingBots: 1))
        pool.connect(4, from: 3)
        pool.advance()
        #expect(pool.progress?.missingBots == 0)
    }

    @Test("A shard is granted only when no register names a former session of its group any more")
    func siblings() throws {
        // Shards 0 and 20 have slots in different registers.
        var pool = TestPool(shards: 20)
        for bot in 1...20 as ClosedRange<UInt64> { pool.connect(bot, from: bot) }
        pool.advance()
        pool.renew()
        // A group stops only when its next turns are near.
        pool.now = pool.now + .seconds(10)
        #expect(pool.coordinator.resize(to: 40, .stepwise) == nil)
        pool.renew()
        pool.connect(21, from: 21)
        pool.advance()
        let former = try #require(pool.session(on: 0))
        #expect(pool.coordinator.end(former, at: pool.now) == .ended)
        pool.connect(22, from: 1)
        pool.advance { $0 == 1 }
        #expect(pool.session(on: 20) == nil)
        pool.advance()
        pool.advance()
        #expect(pool.session(on: 0) != former)
        #expect(pool.session(on: 20) != nil)
    }

    @Test("An instance that changed its shard in a resize gets the new one back after a crash")
    func movedInstance() throws {
        var pool = TestPool(shards: 2)
        for bot in 1...2 as ClosedRange<UInt64> {
            pool.connect(bot, from: bot, can: .askForTurn, instance: bot)
        }
        pool.advance()
        #expect(pool.coordinator.resize(to: 1, .stepwise) == nil)
        pool.renew()
        for session in (0..<2).compactMap(pool.session(on:)) {
            _ = pool.coordinator.end(session, at: pool.now)
        }
        pool.advance()
        for request in 3...4 as ClosedRange<UInt64> {
            pool.connect(request, from: 2, can: .askForTurn, instance: 2)
            pool.renew()
            #expect(pool.session(on: 0)?.request == TestPool.request(request))
        }
    }

    @Test("A new coordinator lets no standby begin before it knows whether the former bot runs")
    func takeoverWithStandbys() throws {
        // Shards 0 and 20 have slots in different registers.
        var pool = TestPool(shards: 20)
        for bot in 1...20 as ClosedRange<UInt64> { pool.connect(bot, from: bot) }
        pool.advance()
        let former = try #require(pool.session(on: 0))
        #expect(pool.coordinator.resize(to: 40, .live) == nil)
        pool.renew()
        #expect(pool.beat(former, shards: 20) == .some(nil))
        pool.connect(21, from: 21, can: .standBy)
        pool.advance()
        let standby = try #require(pool.session(on: 20))
        #expect(pool.beat(standby, shards: 0) == .some(nil))

        pool.takeOver()
        pool.advance { $0 == 1 }
        #expect(pool.beat(standby, shards: 0) == .some(nil))
        pool.advance()
        #expect(pool.beat(standby, shards: 0) == .some(nil))
        #expect(pool.coordinator.end(former, at: pool.now) == .ended)
        // The former bot is gone, but its slot is not free yet.
        #expect(pool.beat(standby, shards: 0) == .some(nil))
        pool.advance()
        #expect(pool.beat(standby, shards: 0) == .some(.now))
    }

    @Test(
        "A new coordinator completes a joint switch if any slot has it, and otherwise reopens the holders",
        arguments: [nil, 0, 1] as [Int?])
    func takeoverInJointSwitch(writtenBlock: Int?) throws {
        var (pool, holders, standbys) = TestPool.growing(from: 22, to: 33)
        for _ in 0..<2 {
            for session in holders + standbys { _ = pool.beat(session, .idle) }
            pool.advance()
        }
        #expect(pool.beat(holders[0], .idle) == .step(.close(attempt: 1, shards: 33)))
        for holder in holders {
            let parts = pool.coordinator.resize.counts.successors(of: holder.shard).map {
                HandledEvents(shard: $0, from: 7, keys: [], isPartial: false)
            }
            #expect(pool.beat(holder, .pledged(attempt: 1, parts)) == .step(.more(attempt: 1, parts: 3)))
        }
        func orders() -> [Set<Switching.Order?>] {
            [
                Set(holders.map { pool.beat($0, .pledged(attempt: 1, [])) }),
                Set(standbys.map { pool.beat($0, .restored(attempt: 1, through: 21)) }),
            ]
        }
        _ = orders()
        pool.advance { $0 == writtenBlock }
        #expect(!orders()[1].contains(.at(1)))
        #expect(orders()[0].contains(.step(.commit(attempt: 1))) == (writtenBlock != nil))

        pool.takeOver()
        pool.advance()
        _ = orders()
        pool.advance()
        #expect(
            orders()
                == (writtenBlock == nil
                    ? [[.step(.reopen(attempt: 1))], [nil]] : [[.step(.commit(attempt: 1))], [.at(1)]]))
    }

    @Test("A slow holder loses its lapsed lease only to a standby that has loaded", arguments: [false, true])
    func slowHolder(isLoaded: Bool) {
        var (pool, holders, standbys) = TestPool.growing(from: 1, to: 2)
        pool.now = pool.now + ShortLease.promise + ShortLease.grace + .seconds(2)
        for standby in standbys { _ = pool.beat(standby, .idle, isLoaded: isLoaded) }
        pool.advance()
        #expect(pool.session(on: 0) == (isLoaded ? standbys[0] : holders[0]))
    }
}

extension TestPool {
    /// A live resize under `exec`. The coordinator takes the standbys on at their first beats.
    fileprivate static func growing(from former: Int, to shards: Int) -> (
        TestPool, holders: [SessionID], standbys: [SessionID]
    ) {
        var pool = TestPool(shards: former)
        for bot in 1...UInt64(former) { pool.connect(bot, from: bot, can: [.askForTurn, .shortLease]) }
        pool.advance()
        let holders = (0..<former).compactMap(pool.session(on:))
        for holder in holders { _ = pool.beat(holder, .idle) }
        #expect(pool.coordinator.resize(to: shards, .live) == nil)
        pool.renew()
        return (pool, holders, (0..<shards).map { request(100 + UInt64($0)).granted($0, 1, in: 1) })
    }

    fileprivate mutating func beat(_ session: SessionID, _ progress: SwitchProgress, isLoaded: Bool = true)
        -> Switching.Order?
    {
        var report = SessionReport()
        (report.hasGate, report.gateway, report.progress) = (
            true, isLoaded ? .connected : .starting, progress
        )
        if session.generation == 1 {
            report.standby = StandbyReport(shards: coordinator.resize.counts.current)
        }
        guard
            case .renewed(_, let order, _, _)? = coordinator.beat(
                session, report, at: NodeID(high: 0, low: 1), now)
        else { return nil }
        return order
    }
}

/// A coordinator, and its registers.
private struct TestPool {
    var record: PoolRecord
    var coordinator: PoolCoordinator
    var now = Instant.zero
    private var slots: [Int: [UInt8]] = [:]
    /// Changes that are not decided yet.
    private var open: [(block: Int, change: RegisterChange)] = []

    init(shards: Int = 1) {
        record = PoolRecord(coordinator: NodeID(high: 0, low: 1), boot: 1, hold: 70_000)
        record.size = PoolSize(shards: shards, buckets: PoolSize.bucketsMax, source: .setting)
        record.reach = UInt64(shards)
        coordinator = PoolCoordinator(record, askedAt: .zero, after: nil, terms: ShardTerms(), at: .zero)
        advance()
    }

    static func request(_ number: UInt64) -> SessionID { SessionID(high: 0, low: number << 32).request }

    /// The bot of a node asks for a shard.
    mutating func connect(
        _ number: UInt64, from node: UInt64, can abilities: BotAbilities = [], instance: UInt64 = 0
    ) {
        let asker = Asker(node: NodeID(high: 0, low: node), relay: nil, number: number)
        _ = coordinator.connect(
            Self.request(number), instance: instance, cluster: 0, can: abilities, for: asker, at: now)
    }

    /// - Returns: the order for the bot; nil without a 204.
    mutating func beat(_ session: SessionID, shards: UInt64) -> Switching.Order?? {
        var report = SessionReport()
        report.switching = Switching(shards: shards)
        guard
            case .renewed(_, let order, _, _)? = coordinator.beat(
                session, report, at: NodeID(high: 0, low: 1), now)
        else { return nil }
        return .some(order)
    }

    /// Another coordinator begins.
    mutating func takeOver() {
        record.term += 1
        open = []
        let former = Election.Predecessors(answeredUntil: now, hold: 70_000, turnsEnd: now)
        coordinator = PoolCoordinator(record, askedAt: now, after: former, terms: ShardTerms(), at: now)
    }

    /// Lets time pass, and decides what the coordinator wants written into the slots.
    /// - Parameter isDecided: takes the number of a register. Without a decision its change stays under way.
    mutating func advance(_ isDecided: (Int) -> Bool = { _ in true }) {
        for _ in 0..<5 {
            now = now + .milliseconds(100)
            var replies: [PoolCoordinator.Reply] = []
            coordinator.advance(at: now, into: &replies)
            open += coordinator.slotProposals()
            for (block, change) in open where isDecided(block) {
                slots[block] = change.applied(to: slots[block]) ?? slots[block]
                coordinator.decided(block, .decided(slots[block]))
            }
            open.removeAll { isDecided($0.block) }
        }
    }

    /// Decides a renewal.
    mutating func renew() {
        coordinator.update(&record, PoolWish(), at: now)
        coordinator.adopt(record, askedAt: now)
        advance()
    }

    /// The session that holds a shard, according to its register.
    func session(on shard: Int) -> SessionID? {
        let block = slots[shard / SlotBlock.shards].flatMap { SlotBlock(encoded: $0) }
        return block?.slots[shard % SlotBlock.shards].session
    }

    var progress: ResizeProgress? {
        let moment = Moment(now: now, wall: WallTime(milliseconds: 0))
        guard case .pool(let summary) = coordinator.row(ShardRow.poolKey, record, at: moment) else {
            return nil
        }
        return summary.resize
    }
}
