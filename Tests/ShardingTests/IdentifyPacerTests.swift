import GossipCore
import Testing

@testable import Sharding

@Suite("Turns to identify")
struct IdentifyPacerTests {
    private let start = Instant.zero + .seconds(100)

    private func session(_ number: UInt64) -> SessionID { SessionID(high: 1 << 40, low: number) }

    /// A pacer whose register covers all turns so far, and that register.
    private func pacer(with turns: Int) -> (pacer: IdentifyPacer, record: PoolRecord) {
        var pacer = IdentifyPacer(opensAt: start)
        var record = PoolRecord(coordinator: NodeID(high: 1, low: 1), boot: 1, hold: 70_000)
        for number in 0..<turns { _ = pacer.reserve(session(UInt64(number)), in: 0, at: start) }
        pacer.update(&record, wanted: 0, at: start)
        pacer.adopt(record, askedAt: start, taken: 0)
        return (pacer, record)
    }

    @Test("The turn of a session that ended before it is another's")
    func takeBack() throws {
        var (pacer, record) = pacer(with: 2)
        let wait = record.turns
        pacer.end(session(1), at: start + .seconds(1))
        let reserved = pacer.reserve(session(2), in: 0, at: start + .seconds(1))
        let next = try #require(reserved)
        #expect(next.begin - start == IdentifyPacer.sleeperWindow + IdentifyPacer.window)
        pacer.end(session(2), at: start + .seconds(1))
        pacer.update(&record, wanted: 0, at: start + .seconds(1))
        #expect(record.turns < wait)
    }

    @Test("A session that ends in its turn may have identified a moment ago")
    func usedTurn() throws {
        var (pacer, _) = pacer(with: 1)
        let end = start + .seconds(1)
        pacer.end(session(0), at: end)
        let reserved = pacer.reserve(session(1), in: 0, at: end)
        let next = try #require(reserved)
        #expect(next.begin == end + IdentifyPacer.window)
    }

    /// Otherwise a bot is told a turn of which the next coordinator does not know.
    @Test("A turn is not told while the register is about to cover less")
    func shorterRegister() throws {
        var (pacer, record) = pacer(with: 2)
        pacer.end(session(1), at: start)
        pacer.update(&record, wanted: 0, at: start)
        let reserved = pacer.reserve(session(2), in: 0, at: start)
        let turn = try #require(reserved)
        #expect(!pacer.isCovered(turn.end))
        pacer.update(&record, wanted: 0, at: start)
        pacer.adopt(record, askedAt: start, taken: 0)
        #expect(pacer.isCovered(turn.end))
    }

    @Test("A lost permit is sent again at once, and the next turn waits for it")
    func lostPermit() {
        var (pacer, _) = pacer(with: 0)
        let asker = Asker(node: NodeID(high: 1, low: 1), relay: nil, number: 16)
        let waiting = IdentifyPacer.Waiting(
            session: session(0), buckets: [0], asker: asker, since: start, askedAt: start)
        func isPermitted(at now: Instant) -> Bool {
            if case .permit = pacer.ask(waiting, at: now) { true } else { false }
        }
        #expect(!isPermitted(at: start))
        #expect(pacer.due(at: start).count == 1)
        let (later, next) = (start + .milliseconds(500), pacer.opening(of: 0, at: start))
        #expect(isPermitted(at: later))
        #expect(pacer.opening(of: 0, at: later) == next + .milliseconds(500))
        pacer.delivered(session(0), at: later)
        #expect(!isPermitted(at: later))
    }

    /// Half an hour of bots that start at random, some with several shards.
    @Test("Processes identify at least 5 s apart in each bucket, and each gets its turn", arguments: 0..<20)
    func manyShards(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var (pacer, record) = pacer(with: 0)
        let asker = Asker(node: NodeID(high: 1, low: 1), relay: nil, number: 0)
        var waiting: [SessionID: IdentifyPacer.Waiting] = [:]
        /// When each process may identify, by bucket.
        var turns: [[ClosedRange<Instant>]] = [[], [], []]
        for step in 0..<18_000 {
            let now = start + .milliseconds(100 * step)
            if step % 10 == 0 {
                pacer.update(&record, wanted: 0, at: now)
                pacer.adopt(record, askedAt: now, taken: 0)
            }
            if random.below(300) == 0 {
                let buckets = Set((0..<1 + random.below(3)).map { _ in random.below(3) }).sorted()
                waiting[session(UInt64(step))] = IdentifyPacer.Waiting(
                    session: session(UInt64(step)), shards: buckets.count + random.below(3), buckets: buckets,
                    span: .milliseconds(500 + random.below(20_000)), asker: asker, since: now, askedAt: now)
            }
            let bucket = random.below(3)
            if random.below(300) == 0,
                let turn = pacer.reserve(session(UInt64(100_000 + step)), in: bucket, at: now)
            {
                turns[bucket].append(turn.begin...turn.end)
            }
            if step % 5 == 0 {
                for key in waiting.keys.sorted() {
                    waiting[key]?.askedAt = now
                    if let process = waiting[key] { _ = pacer.ask(process, at: now) }
                }
            }
            for process in pacer.due(at: now) {
                waiting[process.session] = nil
                #expect(now - process.since < .seconds(300))
                for bucket in process.buckets { turns[bucket].append(now...(now + process.span)) }
                pacer.delivered(process.session, at: now)
            }
        }
        #expect(waiting.values.allSatisfy { start + .seconds(1_800) - $0.since < .seconds(300) })
        for turns in turns {
            #expect(turns.count > 20)
            let inOrder = turns.sorted { $0.lowerBound < $1.lowerBound }
            for (one, next) in zip(inOrder, inOrder.dropFirst()) {
                #expect(next.lowerBound - one.upperBound >= .seconds(5))
            }
        }
    }

    @Test(
        "Identifies that Discord's count does not show yet are not given out again",
        arguments: [(25, 0), (40, 32)])
    func laggingCount(seconds: Int, permits: Int) {
        var pacer = IdentifyPacer(opensAt: start)
        var record = PoolRecord(coordinator: NodeID(high: 1, low: 1), boot: 1, hold: 70_000)
        record.discord = GatewayInfo(
            recommendedShards: 1, buckets: 32, identifiesTotal: 1_000, identifiesLeft: IdentifyPacer.reserve,
            resetAt: WallTime(milliseconds: 0), askedAt: WallTime(milliseconds: 0))
        pacer.adopt(record, askedAt: start, taken: 64)
        for shard in 0..<32 { _ = pacer.reserve(session(UInt64(shard)), in: shard, at: start) }
        pacer.limit(toLeft: IdentifyPacer.reserve + 32, askedAt: start + .seconds(seconds))
        #expect(pacer.permits == permits)
    }

    @Test("A bot that has its shard gets a turn, also when no identify of the day is left")
    func spentDay() {
        var pacer = IdentifyPacer(opensAt: start)
        var record = PoolRecord(coordinator: NodeID(high: 1, low: 1), boot: 1, hold: 70_000)
        record.discord = GatewayInfo(
            recommendedShards: 1, buckets: 1, identifiesTotal: 1_000, identifiesLeft: IdentifyPacer.reserve,
            resetAt: WallTime(milliseconds: 0), askedAt: WallTime(milliseconds: 0))
        pacer.adopt(record, askedAt: start, taken: 0)
        let turn = pacer.reserve(session(0), in: 0, at: start)
        #expect(turn != nil)
        #expect(pacer.left == IdentifyPacer.reserve)
        #expect(pacer.isSpent)
    }
}
