import GossipCore
import Sharding
import TestTraits
import Testing

@testable import Membership
@testable import Simulation

/// The number of shards changes while bots run. The bots are played by the tests.
@Suite("Resizing a pool")
struct ResizeTests {
    /// A bot that obeys its answers. It names itself, so that its former session ends when it connects again.
    fileprivate struct Bot {
        var name: String
        var session: SessionID?
        var shard = 0
        var shards = 1
        /// nil if it cannot change to another number of shards while it runs.
        var switching: Switching?
        /// What it was told last.
        var order: Switching.Order?
    }

    private static let application = ShardApplication(shards: 2, buckets: 4)
    private var pool: ApplicationID { Self.application.id }

    private func world(seed: UInt64) -> World {
        var settings = Settings()
        settings.applications = [Self.application]
        settings.shardTerms.promise = .seconds(10)
        settings.shardTerms.grace = .seconds(2)
        return World(3, seed: seed, settings: settings)
    }

    private func resize(_ world: inout World, to shards: Int, _ mode: ResizeMode = .stepwise) -> ResizeReply?
    {
        let request = ShardRequest.resize(pool, shards: shards, mode)
        if case .resize(let reply)? = world.answer(1, request) { return reply }
        return nil
    }

    /// Has each bot beat or connect once a second, until `isDone`. No two bots may ever run shards that share guilds.
    private func live(
        _ world: inout World, _ bots: inout [Bot], atMost seconds: Int, until isDone: ([Bot]) -> Bool
    ) -> Bool {
        for _ in 0..<seconds {
            for index in bots.indices {
                let host = index % 3
                guard world.hosts[host].isUp else { continue }
                if let session = bots[index].session {
                    var report = SessionReport()
                    report.switching = bots[index].switching
                    let answer = world.answer(host, .beat(pool, session, report))
                    if answer == .notFound || answer == .noShards { bots[index].session = nil }
                    if case .renewed(_, let order, _, _)? = answer { bots[index].follow(order) }
                } else if case .connected(let session, let shard, let shards, _, _, _, let isStandby)? =
                    world.answer(
                        host,
                        .connect(
                            pool, instance: bots[index].name,
                            can: bots[index].switching == nil ? [] : .standBy))
                {
                    (bots[index].session, bots[index].shard, bots[index].shards) = (session, shard, shards)
                    if bots[index].switching != nil {
                        bots[index].switching = Switching(shards: isStandby ? 0 : UInt64(shards))
                        if isStandby { bots[index].switching?.readyFor = UInt64(shards) }
                    }
                }
                expectNoSharedGuild(bots)
            }
            if isDone(bots) { return true }
            world.run(for: .seconds(1))
        }
        return false
    }

    private func expectNoSharedGuild(_ bots: [Bot]) {
        let running = bots.filter { $0.session != nil && $0.switching?.shards != 0 }
        for guild in 0..<24 {
            let holders = running.filter { guild % $0.shards == $0.shard }.map(\.name)
            #expect(holders.count <= 1, "guild \(guild)")
        }
    }

    @Test("A live resize stops no bot, and its standbys begin when the former bot says", .slow)
    func live() throws {
        var world = world(seed: 7)
        var bots = ["a", "b"].map { Bot(name: $0, switching: Switching(shards: 2)) }
        #expect(live(&world, &bots, atMost: 20) { Self.places($0) == ["0 of 2", "1 of 2"] })
        let sessions = bots.map(\.session)
        #expect(resize(&world, to: 3, .live) == ResizeReply(.onlyGrows, from: 2, to: 3))
        #expect(resize(&world, to: 4, .live) == ResizeReply(.accepted, from: 2, to: 4))
        // A bot that cannot stand by gets no shard.
        bots += [
            Bot(name: "old"), Bot(name: "c", switching: Switching(shards: 0)),
            Bot(name: "d", switching: Switching(shards: 0)),
        ]
        #expect(
            live(&world, &bots, atMost: 60) {
                $0.allSatisfy { $0.name == "old" || $0.switching?.shards == 4 }
            })
        #expect(bots.prefix(2).map(\.session) == sessions)
        // The coordinator hears that all have begun, and waits until the former bots have ended.
        #expect(!live(&world, &bots, atMost: 33) { _ in false })
        #expect(Self.places(bots) == ["0 of 4", "1 of 4", "2 of 4", "3 of 4"])
        // The standby of shard 0 begins when the bot of shard 0 said, and so with shard 1.
        for bot in bots where bot.shard >= 2 {
            let first = try #require(bots.first { $0.shard == bot.shard - 2 && $0.session != nil })
            #expect(bot.order == .at(first.switching?.since ?? 0))
        }
        world.run(for: .seconds(2))
        world.look(0)
        #expect(world.picture(0)?.pools.first?.resize == nil)
    }

    @Test("A live resize says which bots cannot take part, and becomes an ordinary one", .slow)
    func unable() throws {
        var world = world(seed: 8)
        var bots = [Bot(name: "a", switching: Switching(shards: 2)), Bot(name: "old")]
        #expect(live(&world, &bots, atMost: 20) { Self.places($0) == ["0 of 2", "1 of 2"] })
        #expect(resize(&world, to: 4, .live)?.verdict == .accepted)
        bots += ["c", "d"].map { Bot(name: $0, switching: Switching(shards: 0)) }
        #expect(!live(&world, &bots, atMost: 20) { Self.places($0).count == 4 })
        world.look(0)
        #expect(world.picture(0)?.pools.first?.resize?.unableBots == 1)
        #expect(resize(&world, to: 4) == ResizeReply(.accepted, from: 2, to: 4))
        #expect(live(&world, &bots, atMost: 90) { Self.places($0).count == 4 })
    }

    private static func places(_ bots: [Bot]) -> Set<String> {
        Set(bots.filter { $0.session != nil }.map { "\($0.shard) of \($0.shards)" })
    }

    @Test("Shards move when there are enough bots, and back by the same command", .slow)
    func growsAndShrinks() throws {
        var world = world(seed: 1)
        var bots = ["a", "b"].map { Bot(name: $0) }
        #expect(live(&world, &bots, atMost: 20) { Self.places($0) == ["0 of 2", "1 of 2"] })
        #expect(resize(&world, to: 3) == ResizeReply(.notMultiple, from: 2, to: 3))
        #expect(resize(&world, to: 4) == ResizeReply(.accepted, from: 2, to: 4))
        #expect(resize(&world, to: 8) == ResizeReply(.underWay, from: 2, to: 4))
        // Without more bots nothing moves, and the view says what is missing.
        #expect(!live(&world, &bots, atMost: 20) { Self.places($0) != ["0 of 2", "1 of 2"] })
        world.look(0)
        #expect(
            world.picture(0)?.pools.first?.resize
                == ResizeProgress(formerShards: 2, movedShards: 0, missingBots: 1))

        bots += ["c", "d"].map { Bot(name: $0) }
        let all: Set = ["0 of 4", "1 of 4", "2 of 4", "3 of 4"]
        #expect(live(&world, &bots, atMost: 90) { Self.places($0) == all })
        world.run(for: .seconds(2))
        world.look(0)
        #expect(world.picture(0)?.pools.first?.resize == nil)

        #expect(resize(&world, to: 2) == ResizeReply(.accepted, from: 4, to: 2))
        #expect(live(&world, &bots, atMost: 120) { Self.places($0) == ["0 of 2", "1 of 2"] })
    }

    @Test("A resize goes on when the coordinator dies", .slow, arguments: 2...4 as ClosedRange<UInt64>)
    func coordinatorDies(seed: UInt64) throws {
        var world = world(seed: seed)
        var bots = ["a", "b", "c", "d"].map { Bot(name: $0) }
        #expect(live(&world, &bots, atMost: 20) { Self.places($0) == ["0 of 2", "1 of 2"] })
        #expect(resize(&world, to: 4)?.verdict == .accepted)
        #expect(live(&world, &bots, atMost: 60) { $0.contains { $0.session != nil && $0.shards == 4 } })
        let coordinator = try #require(world.coordinator(of: pool))
        world.crash(coordinator)
        world.run(for: .seconds(3))
        world.start(coordinator)
        #expect(live(&world, &bots, atMost: 150) { Self.places($0).count == 4 })
    }

    @Test("A late request of a bot that runs keeps the shards beside its own free until it has stopped")
    func lateRequest() throws {
        var world = world(seed: 6)
        var bots = ["a", "b"].map { Bot(name: $0) }
        #expect(live(&world, &bots, atMost: 20) { Self.places($0) == ["0 of 2", "1 of 2"] })
        // A group stops only when its next turn is near.
        _ = live(&world, &bots, atMost: 6) { _ in false }
        let promiseEnd = world.now + .seconds(10)
        let first = try #require(bots.first { $0.shard == 0 })
        #expect(resize(&world, to: 4)?.verdict == .accepted)
        // A third bot waits, so shard 0 moves. Its bot hears that only with its next beat. Before that, an old request of the
        // same bot arrives, and replaces the session by one of the new count.
        world.ask(2, .connect(pool, instance: "c"))
        world.run(for: .seconds(1))
        guard case .connected(_, 0, 4, _, _, _, _)? = world.answer(0, .connect(pool, instance: first.name))
        else {
            throw CancellationError()
        }
        while world.now < promiseEnd {
            if case .connected? = world.answer(2, .connect(pool, instance: "c"), atMost: .seconds(1)) {
                Issue.record("shard 2 of 4 has the guilds of shard 0 of 2")
            }
        }
    }

    @Test("Any other number is possible if all shards may stop at once")
    func restartsAll() {
        var world = world(seed: 5)
        var bots = ["a", "b", "c"].map { Bot(name: $0) }
        #expect(live(&world, &bots, atMost: 20) { Self.places($0) == ["0 of 2", "1 of 2"] })
        #expect(resize(&world, to: 3, .restartingAll)?.verdict == .accepted)
        #expect(live(&world, &bots, atMost: 90) { Self.places($0) == ["0 of 3", "1 of 3", "2 of 3"] })
    }
}

extension ResizeTests.Bot {
    fileprivate mutating func follow(_ next: Switching.Order?) {
        guard let next else { return }
        order = next
        switch next {
        case .prepare(let number): switching?.readyFor = number
        case .now:
            let number = switching?.readyFor ?? 0
            switching = Switching(shards: number)
            switching?.since = 1_000 + UInt64(shard)
            shards = Int(number)
        case .at(let time):
            switching = Switching(shards: UInt64(shards))
            switching?.since = time
        case .leave, .step: Issue.record("a resize asks no bot to leave")
        }
    }
}
