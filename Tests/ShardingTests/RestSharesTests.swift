import Testing

@testable import GossipCore
@testable import Sharding

@Suite("Discord's global limit is shared among processes")
struct RestSharesTests {
    private struct Bots {
        var shares = RestShares(startsAt: .zero)
        var now = Instant.zero
        var demands: [UInt64]
        var told: [Int: Int] = [:]

        var whole: [Int] { demands.indices.map { (told[$0] ?? 0) / 100 } }

        mutating func beat(_ process: Int) throws {
            now = now + .milliseconds(200)
            _ = shares.review(at: now)
            let (wish, count) = (try #require(RestDemand(limit: 50, demand: demands[process])), demands.count)
            told[process] = shares.share(
                of: .name(UInt32(process)), on: process, wish, at: now
            ) { $1 < count }
        }

        mutating func run(seconds: Int) throws {
            for step in 0..<seconds * 5 { try beat(step % demands.count) }
        }

        mutating func settle() throws {
            for _ in 0..<3 { for process in demands.indices { try beat(process) } }
        }
    }

    @Test(
        "Busy processes divide what the others leave",
        arguments: [
            ([20, 20, 20, 20], [12, 12, 13, 13]), ([80, 0, 0, 0], [47, 1, 1, 1]),
            ([0, 0, 0, 0], [6, 6, 6, 6]),
            ([4, 80, 80], [5, 22, 23]),
        ] as [([UInt64], [Int])])
    func division(demands: [UInt64], expected: [Int]) throws {
        var bots = Bots(demands: demands)
        try bots.settle()
        #expect(bots.whole == expected)
    }

    @Test("With more processes than requests, an idle one still gets some, and a busy one half of all")
    func many() throws {
        var bots = Bots(demands: [80] + Array(repeating: 0, count: 99))
        try bots.settle()
        #expect(bots.told[0] == 2_500 && bots.told[99] == 25)
    }

    @Test("However demands change, the shares never exceed the limit", arguments: 1...10)
    func bounded(seed: UInt64) throws {
        var (bots, random) = (Bots(demands: Array(repeating: 0, count: 6)), SeededGenerator(seed: seed))
        try bots.settle()
        for _ in 0..<500 {
            let process = random.below(6)
            bots.demands[process] = random.below(3) == 0 ? UInt64(random.below(100)) : 0
            try bots.beat(process)
            #expect(bots.told.values.reduce(0, +) <= 5_000)
        }
    }

    @Test("The share of a process that has lost its shard goes to the others")
    func departure() throws {
        var bots = Bots(demands: [80, 80])
        try bots.settle()
        bots.demands.removeLast()
        try bots.settle()
        #expect(bots.whole == [50])
    }

    @Test("A new coordinator changes no share until it has heard all demands")
    func takeover() throws {
        var bots = Bots(shares: RestShares(startsAt: .zero + .seconds(1)), demands: [80, 80])
        for process in [0, 1, 0, 1] { try bots.beat(process) }
        #expect(bots.told.isEmpty)
        try bots.beat(0)
        #expect(bots.whole == [25, 0])
    }

    @Test("Only a lasting shortage exhausts the limit", arguments: [[80], [80, 0], [30, 30]] as [[UInt64]])
    func exhaustion(demands: [UInt64]) throws {
        var bots = Bots(demands: demands)
        for seconds in [20, 20, 35] {
            bots.demands = demands
            try bots.run(seconds: seconds)
            #expect(bots.shares.isExhausted == (seconds > 30))
            bots.demands = demands.map { _ in 20 }
            try bots.run(seconds: 10)
            #expect(!bots.shares.isExhausted)
        }
    }

    @Test("Demand, share and the total of guilds survive their encodings")
    func encodings() {
        var report = SessionReport()
        report.rest = RestDemand(limit: 50, demand: 7)
        let beat = ShardMessage.question(
            1, ApplicationID(name: "a"), .beat(SessionID(high: 1, low: 2), report))
        for message in [beat, .answer(1, .renewed(promise: 9, .now, restShare: 1_300))] {
            #expect(ShardMessage(encoded: message.encoded) == message)
        }
        var record = PoolRecord(coordinator: NodeID(high: 0, low: 1), boot: 1, hold: 1)
        (record.guilds, record.tail) = (123_456, [7])
        #expect(PoolRecord(encoded: record.encoded) == record)
        var summary = PoolSummary(term: 1)
        summary.health.guilds = GuildTotal(guilds: 5, isComplete: true)
        summary.health.isAtRestLimit = true
        let clock = WallTime(milliseconds: 1)
        #expect(ShardRow(encoded: ShardRow.pool(summary).encoded(at: clock), at: clock) == .pool(summary))
    }
}
