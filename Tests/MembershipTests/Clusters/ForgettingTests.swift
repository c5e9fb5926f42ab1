import GossipCore
import TestTraits
import Testing

@testable import Membership
@testable import Simulation

@Suite("Forgotten clusters")
struct ForgettingTests {
    private func forget(_ identity: String, at host: Int, _ world: inout World) -> Answer? {
        world.answers[world.request(at: host) { .forgetCluster($0, identity: identity) }]
    }

    /// Moves the wall clocks of all hosts ahead.
    private func skip(hours: Int, _ world: inout World) {
        for host in world.hosts.indices {
            world.perform(.stepWall(host, milliseconds: Int64(hours) * 3_600_000))
        }
    }

    private func shown(_ world: World) -> [[String]] {
        world.hosts.indices.map { world.picture($0)?.fleets.flatMap(\.clusters).map(\.identity) ?? [] }
    }

    @Test("A cluster that is down can be forgotten at any node, and gets its number back when it returns")
    func forget() {
        var world = World(3)
        for (host, bot) in ["a", "b", "c"].enumerated() {
            world.register(host, bot)
            world.run(for: .seconds(1))
        }
        world.run(for: .seconds(2))
        #expect(forget("b", at: 0, &world) == .forget(.stillAlive))
        #expect(forget("nobody", at: 0, &world) == .forget(.notFound))
        world.run(for: .seconds(50))
        #expect(forget("b", at: 0, &world) == .forget(.forgotten))
        #expect(forget("b", at: 0, &world) == .forget(.notFound))
        world.run(for: .seconds(2))
        #expect(shown(world) == [["a", "c"], ["a", "c"], ["a", "c"]])
        for host in 0..<3 { world.crash(host) }
        world.startAll()
        world.run(for: .seconds(50))
        #expect(shown(world) == [["a", "c"], ["a", "c"], ["a", "c"]])
        #expect(world.beat(1, "b") == .heartbeat(.unknownIdentity))
        let new = world.register(0, "d")
        world.run(for: .seconds(2))
        let back = world.register(2, "b")
        world.run(for: .seconds(2))
        #expect([new, back].map(world.number) == [4, 2])
        #expect(shown(world)[0] == ["a", "b", "c", "d"])
    }

    @Test("A cluster that another node forgets goes on if it still sends heartbeats")
    func contradiction() {
        var world = World(3)
        world.register(2, "bot", version: "1.2")
        world.run(for: .seconds(2))
        world.cut([2])
        for _ in 0..<2 {
            world.run(for: .seconds(10))
            world.beat(2, "bot")
        }
        #expect(forget("bot", at: 0, &world) == .forget(.forgotten))
        world.heal()
        let isBack = world.run(atMost: .seconds(20)) { world in
            (0..<3).allSatisfy { world.cluster($0, "bot")?.isUp == true }
        }
        #expect(isBack)
        #expect(world.cluster(0, "bot")?.version == "1.2")
    }

    @Test(
        "A cluster that is down for too long is forgotten, also if its home is gone, and a living one is not",
        .slow)
    func retention() {
        var settings = Settings()
        settings.retentionDays = 2
        settings.heartbeatInterval = .seconds(300)
        var world = World(3, settings: settings)
        for (host, bot) in ["silent", "living", "orphan"].enumerated() {
            world.register(host, bot)
            world.run(for: .seconds(1))
        }
        world.run(for: .seconds(2))
        world.crash(2)
        for _ in 0..<4 {
            world.run(for: .seconds(300))
            world.beat(1, "living")
        }
        #expect(world.cluster(1, "silent")?.down == .missedBeats)
        skip(hours: 47, &world)
        let runAnHour = { (world: inout World) in
            for _ in 0..<13 {
                world.run(for: .seconds(300))
                world.beat(1, "living")
            }
        }
        runAnHour(&world)
        #expect(shown(world)[0] == ["silent", "living", "orphan"])
        skip(hours: 2, &world)
        runAnHour(&world)
        #expect(shown(world)[0] == ["living"])
        #expect(shown(world)[1] == ["living"])
    }

    @Test("One wrong clock forgets nothing", .slow)
    func wrongClock() {
        var settings = Settings()
        settings.retentionDays = 2
        var world = World(3, settings: settings)
        world.register(0, "silent")
        world.run(for: .seconds(100))
        #expect(world.cluster(1, "silent")?.down == .missedBeats)
        world.perform(.stepWall(0, milliseconds: 40 * 86_400_000))
        world.run(for: .seconds(3_700))
        #expect(shown(world) == [["silent"], ["silent"], ["silent"]])
    }

    @Test("Clusters that are down for an hour leave room for others, also after a restart")
    func room() {
        var settings = Settings()
        settings.clustersMax = 2
        var world = World(1, settings: settings)
        for junk in ["x", "y"] { world.register(0, junk) }
        world.run(for: .seconds(50))
        let early = world.register(0, "bot")
        world.run(for: .seconds(1))
        #expect(world.answers[early] == .register(.capReached))
        skip(hours: 1, &world)
        world.crash(0)
        world.start(0)
        world.run(for: .seconds(5))
        let ids = ["bot", "second", "third"].map { name in
            defer { world.run(for: .seconds(2)) }
            return world.register(0, name)
        }
        world.run(for: .seconds(2))
        #expect(ids.map(world.number) == [3, 4, nil])
        #expect(world.answers[ids[2]] == .register(.capReached))
    }
}
