import GossipCore
import Testing

@testable import Sharding

@Suite("Budgets, limits and registers of a pool")
struct PoolRulesTests {
    private let node = NodeID(high: 1, low: 1)
    private func hour(_ number: UInt64) -> WallTime { WallTime(milliseconds: (500_000 + number) * 3_600_000) }

    private func info(shards: Int = 1, buckets: Int = 1, resetAfter hours: UInt64) -> GatewayInfo {
        GatewayInfo(
            recommendedShards: shards, buckets: buckets, identifiesTotal: 1_000, identifiesLeft: 0,
            resetAt: hour(hours), askedAt: hour(0))
    }

    @Test("A wall clock that steps ahead brings no assumed identifies back")
    func clockStep() {
        var budget = AssumedBudget()
        budget.advance(to: WallTime(milliseconds: 3_600_000), total: 1_000)
        budget.spend(900)
        budget.advance(to: WallTime(milliseconds: 100 * 3_600_000), total: 1_000, elapsed: .seconds(1))
        #expect(budget.left == 100)
    }

    @Test("Every state of the registers equals its encoding")
    func roundTrip() {
        var random = SeededGenerator(seed: 1)
        var record = PoolRecord(coordinator: node, boot: 1, hold: 70_000)
        record.size = PoolSize(shards: 2, buckets: 1, source: .setting)
        var block = SlotBlock(term: 1)
        for _ in 0..<5_000 {
            let isSet = random.below(2) == 0
            switch random.below(9) {
            case 0: record.resize(to: 1 + random.below(3), isLive: isSet)
            case 1: record.phase = .steady
            case 2: record.idle = isSet ? UInt64(random.below(300)) : nil
            case 3: record.assumed = isSet ? AssumedBudget() : nil
            case 4: record.tail = isSet ? [0, 200] : []
            case 5: record.discord = isSet ? info(resetAfter: 1) : nil
            case 6:
                record.hostShares =
                    isSet ? [.init(host: 7, count: 200, until: WallTime(milliseconds: 9))] : []
            case 7: record.growthTrial = isSet ? GrowthTrial(from: 2, to: 4, delay: .max, guilds: 9) : nil
            default: record.mayHaveLostGrants = isSet
            }
            block.slots[random.below(SlotBlock.shards)] = ShardSlot(
                session: isSet ? SessionID(high: 1, low: random.next()) : nil, instance: random.next() % 2,
                cluster: random.next() % 2)
            #expect(
                PoolRecord(encoded: record.encoded) == record && SlotBlock(encoded: block.encoded) == block)
        }
    }

    @Test("An assumed identify counts for a full day, and a large pool can start five times")
    func sliding() {
        var budget = AssumedBudget()
        for (time, spent, left) in [(0, 600, 400), (23, 400, 0), (24, 0, 0), (25, 0, 600), (48, 0, 1_000)]
            as [(UInt64, UInt64, UInt64)]
        {
            budget.advance(to: hour(time), total: 1_000)
            budget.spend(spent)
            #expect(budget.left == left)
        }
        #expect(AssumedBudget.limit(shards: 4, guilds: 0) == 1_000)
        #expect(AssumedBudget.limit(shards: 160, guilds: 160_000) == 2_000)
        #expect(AssumedBudget.limit(shards: 2_000, guilds: 0) == 10_000)
    }

    @Test("reset_after 0 causes neither polling nor a refill before a day has passed")
    func resetAfterZero() {
        var (schedule, told) = (DiscordSchedule(dueAt: .zero), info(resetAfter: 0))
        _ = schedule.next(of: [node], at: .zero)
        _ = schedule.take(told, from: node, at: .zero)
        #expect(schedule.next(of: [node], at: .zero + .seconds(599)) == nil)
        told.refill(at: hour(23))
        #expect(told.identifiesLeft == 0)
        told.refill(at: hour(25))
        #expect(told.identifiesLeft == 1_000)
    }

    @Test("A large bot is resized and grown only to its assigned multiple")
    func largeBot() throws {
        var record = PoolRecord(coordinator: node, boot: 1, hold: 70_000)
        let size = try #require(PoolSize(shards: 100, buckets: 16, source: .setting))
        (record.size, record.discord) = (size, info(shards: 160, buckets: 16, resetAfter: 1))
        record.discord?.identifiesLeft = 1_000
        let leases = LeaseTable(term: 1, reach: 0, inheritedDeadline: .zero)
        #expect(ShardLimits(size, record.discord, leases).refusal(of: 200)?.verdict == .notAssignedMultiple)
        let cases: [(limit: Int, room: HostRoom?, next: Int?)] = [
            (300, nil, nil), (400, nil, 400), (300, HostRoom(free: 160), 160),
            (300, HostRoom(free: 144), nil),
            (400, HostRoom(free: 400, withoutSteps: 1), 400),
        ]
        for (limit, room, next) in cases {
            var growth = PoolGrowth()
            _ = growth.next(record, limit: limit, leases, room, PoolLoad([], []), at: .zero)
            #expect(
                growth.next(
                    record, limit: limit, leases, room, PoolLoad([], []), at: .zero + PoolGrowth.patience)
                    == next)
        }
    }

    @Test("Shards identify round by round, in whatever order they ask")
    func order() {
        var pacer = IdentifyPacer(opensAt: .zero)
        var record = PoolRecord(coordinator: node, boot: 1, hold: 70_000)
        var started: [Int] = []
        for step in 0..<100 {
            let now = Instant.zero + .milliseconds(500 * step)
            for shard in [5, 4, 2, 0] where !started.contains(shard) {
                let waiting = IdentifyPacer.Waiting(
                    session: SessionID(high: 1, low: UInt64(shard)), buckets: [shard % 2],
                    asker: Asker(node: node, relay: nil, number: 0),
                    since: .zero, askedAt: now, rank: IdentifyPacer.Rank(round: shard / 2))
                _ = pacer.ask(waiting, at: now)
            }
            pacer.update(&record, wanted: 0, at: now)
            pacer.adopt(record, askedAt: now, taken: 0)
            started += pacer.due(at: now).map(\.session.shard)
        }
        #expect(started.map { $0 / 2 } == [0, 1, 2, 2])
    }
}
