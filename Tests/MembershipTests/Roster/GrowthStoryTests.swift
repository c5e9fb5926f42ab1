import Foundation
import GossipCore
import Sharding
import TestTraits
import Testing

@testable import Membership
@testable import Simulation

@Suite("A bot grows, and nobody does anything")
struct GrowthStoryTests {
    private static let application = ShardApplication(shards: 4, buckets: 16, growsTo: 32)
    private var pool: ApplicationID { Self.application.id }

    /// Runs as many bots as the nodes wish, as an autoscaler does. They beat every 40 s.
    /// - Parameters:
    ///   - delay: of the event loops, by the guilds of a shard.
    ///   - guilds: of the whole bot, by the hours since the start.
    /// - Returns: the largest number of guilds that a shard had after the first hour.
    @discardableResult
    private func run(
        _ world: inout World, hours: Int, delay: (UInt64) -> UInt64? = { _ in nil },
        guilds: (Double) -> Double
    ) -> Double {
        var sessions: [SessionID?] = []
        var fullest = 0.0
        let begin = world.now
        while world.now - begin < .seconds(hours * 3_600) {
            let passed = (world.now - begin).seconds / 3_600
            world.look(0)
            let wished = world.picture(0)?.pools.first?.wishedReplicas ?? 4
            while sessions.count < wished { sessions.append(nil) }
            let asked = sessions.enumerated().map { place, session in
                guard let session else { return world.ask(place % 3, .connect(pool, instance: nil)) }
                var report = SessionReport()
                // While shards move, the others have their guilds still under the former number.
                let count = world.picture(0)?.pools.first?.resize?.formerShards ?? wished
                let own = UInt64(guilds(passed) / Double(count))
                (report.guilds, report.loopDelay) = (own, delay(own))
                if passed > 1 { fullest = max(fullest, guilds(passed) / Double(count)) }
                return world.ask(place % 3, .beat(pool, session, report))
            }
            world.run(for: .seconds(40))
            for (place, request) in asked.enumerated() {
                switch world.answers[request] {
                case .shard(.connected(let session, _, _, _, _, _, _))?: sessions[place] = session
                case .shard(.notFound)?, .shard(.noShards)?: sessions[place] = nil
                default: break
                }
            }
        }
        return fullest
    }

    private func world(growHours: String? = nil) -> World {
        var settings = Settings()
        settings.growHours = growHours.flatMap { HoursOfDay($0) }
        settings.applications = [Self.application]
        var world = World(3, settings: settings)
        world.run(for: .seconds(3))
        return world
    }

    /// `ROLLCALL_GROWTH_WEEKS=3` simulates three weeks, with growth only at night. That takes an hour.
    @Test("From 8,000 to 40,000 guilds the pool grows step by step, and no shard gets too full", .slow)
    func grows() {
        let weeks = ProcessInfo.processInfo.environment["ROLLCALL_GROWTH_WEEKS"].flatMap { Int($0) }
        var world = self.world(growHours: weeks == nil ? nil : "2-6")
        let hours = weeks.map { $0 * 7 * 24 } ?? 3
        let fullest = run(&world, hours: hours) { 8_000 + 32_000 / Double(hours) * $0 }
        #expect(world.picture(0)?.pools.first?.size?.shards == 32)
        #expect(world.picture(0)?.pools.first?.resize == nil)
        #expect(fullest < Double(PoolSize.guildsPerShardMax))
    }

    @Test(
        "A pool grows neither beyond its limit, nor to a size that Discord refuses", .slow,
        arguments: [(78_000.0, 32), (200_000.0, 4)])
    func limit(guilds: Double, shards: Int) {
        var world = self.world()
        run(&world, hours: 1) { _ in guilds }
        #expect(world.picture(0)?.pools.first?.size?.shards == shards)
    }

    @Test("A pool grows until no bot's event loop is late", .slow)
    func late() {
        var world = self.world()
        run(&world, hours: 1, delay: { $0 > 300 ? 800_000 : 5_000 }) { _ in 2_000 }
        #expect(world.picture(0)?.pools.first?.size?.shards == 8)
    }

    @Test("One slow bot is no reason to grow")
    func oneSlowBot() {
        var reports = (0..<5).map { _ in SessionReport() }
        for place in reports.indices { reports[place].loopDelay = place < 2 ? 2_000_000 : 1_000 }
        let size = PoolSize(shards: 5, buckets: 1, source: .setting)
        func wished() -> Int? {
            size?.wished(
                recommended: nil, reports,
                lags: PoolLoad([], reports.enumerated().map { ($0, nil, $1) }).lacksShards)
        }
        #expect(wished() == 5)
        reports[2].loopDelay = 500_000
        #expect(wished() == 7)
    }

    @Test("A pool grows only at the hours that the operator chose", .slow)
    func hours() {
        // All runs begin at midnight.
        var world = self.world(growHours: "1-3")
        run(&world, hours: 1) { _ in 15_000 }
        #expect(world.picture(0)?.pools.first?.size?.shards == 4)
        run(&world, hours: 1) { _ in 15_000 }
        #expect(world.picture(0)?.pools.first?.size?.shards == 8)
    }

    @Test("Hours of the day can go over midnight")
    func midnight() {
        func contains(_ text: String, _ hour: UInt64) -> Bool? {
            HoursOfDay(text)?.contains(WallTime(milliseconds: (24 * 20_000 + hour) * 3_600_000))
        }
        #expect((0..<24).filter { contains("22-4", $0) == true } == [0, 1, 2, 3, 22, 23])
        #expect((0..<24).filter { contains("20-24", $0) == true } == [20, 21, 22, 23])
        #expect(contains("2-2", 2) == nil && contains("2", 2) == nil && contains("24-2", 2) == nil)
    }

    @Test("Nodes survive the largest numbers in a beat")
    func largestNumbers() {
        var world = self.world()
        let request = world.ask(0, .connect(pool, instance: nil))
        world.run(for: .seconds(1))
        guard case .shard(.connected(let session, _, _, _, _, _, _))? = world.answers[request] else {
            Issue.record("no shard")
            return
        }
        var report = SessionReport()
        let largest = PayloadReader.numberMax
        (report.guilds, report.latency, report.loopDelay) = (largest, largest, largest)
        world.ask(0, .beat(pool, session, report))
        world.run(for: .seconds(15))
        for host in 0..<3 {
            world.look(host)
            #expect(world.picture(host)?.pools.first?.wishedShards == 8)
        }
    }
}
