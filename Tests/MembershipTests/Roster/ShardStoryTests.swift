import GossipCore
import Sharding
import TestTraits
import Testing

@testable import Membership
@testable import Simulation

/// The shard manager over real registers, gossip and disks; bots are played by the tests.
@Suite("Shards of a fleet of rosters")
struct ShardStoryTests {
    private static let application = ShardApplication(shards: 4, buckets: 4)
    private var pool: ApplicationID { Self.application.id }

    private func world(
        seed: UInt64 = 1, _ applications: [ShardApplication] = [application],
        runsWithoutMajority: Bool = false
    ) -> World {
        var settings = Settings()
        settings.applications = applications
        settings.shardTerms.promise = .seconds(10)
        settings.shardTerms.grace = .seconds(2)
        settings.shardTerms.runsWithoutMajority = runsWithoutMajority
        var world = World(3, seed: seed, settings: settings)
        world.run(for: .seconds(3))
        return world
    }

    private func connect(_ world: inout World, _ node: Int, instance: String? = nil) throws -> SessionID {
        let answer = world.answer(node, .connect(pool, instance: instance))
        guard case .connected(let session, _, _, _, _, _, _)? = answer else {
            throw Surprise(answer: answer)
        }
        return session
    }

    private struct Surprise: Error {
        var answer: ShardAnswer?
    }

    /// Beats every 2 s.
    private func run(
        _ world: inout World, for span: Instant.Span, _ bots: [(node: Int, session: SessionID)]
    ) -> Set<ShardAnswer> {
        var said: Set<ShardAnswer> = []
        let end = world.now + span
        while world.now < end {
            let asked = bots.map { world.ask($0.node, .beat(pool, $0.session, SessionReport())) }
            world.run(for: .seconds(2))
            for id in asked {
                if case .shard(let answer)? = world.answers[id] { said.insert(answer) }
            }
        }
        return said
    }

    private func shown(_ world: inout World, _ node: Int) -> [String] {
        world.look(node)
        let pool = world.picture(node)?.pools.first
        return (pool?.holders ?? []).map { "\($0.shard) \($0.state.rawValue) \($0.homeName ?? "-")" }
    }

    private static let renewed = ShardAnswer.renewed(promise: .seconds(10))

    @Test("Each node gives the lowest free shard, any node takes a beat, and every node shows the same")
    func steady() throws {
        var world = self.world()
        var sessions: [SessionID] = []
        for node in 0..<3 { sessions.append(try connect(&world, node)) }
        #expect(sessions.map(\.shard) == [0, 1, 2])
        let elsewhere = sessions.enumerated().map { (node: ($0.offset + 1) % 3, session: $0.element) }
        #expect(run(&world, for: .seconds(20), elsewhere) == [Self.renewed])
        for node in 0..<3 {
            #expect(shown(&world, node) == ["0 held host-1", "1 held host-2", "2 held host-0"])
            #expect(world.picture(node)?.pools.first?.size?.shards == 4)
        }
        #expect(world.answer(2, .disconnect(pool, sessions[1])) == .done)
        #expect(world.answer(0, .beat(pool, sessions[1], SessionReport())) == .notFound)
        #expect(try connect(&world, 2).shard == 1)
        _ = try connect(&world, 0)
        #expect(world.answer(1, .connect(pool, instance: nil)) == .noShards)
    }

    @Test("A node dies and its bot goes on at another one; where the bot died too, its shard is free later")
    func nodeDies() throws {
        var world = self.world()
        let staying = try connect(&world, 2)
        let dying = try connect(&world, 2)
        #expect(run(&world, for: .seconds(4), [(2, staying), (2, dying)]) == [Self.renewed])
        world.crash(2)
        let crashedAt = world.now
        // The bot that stays asks the next node, and stops only if it is told so.
        let said = run(&world, for: .seconds(20), [(0, staying)])
        #expect(said.contains(Self.renewed))
        #expect(!said.contains(.notFound))
        var taken: [Int] = []
        while world.now - crashedAt < .seconds(60), taken.count < 3 {
            if case .connected(let session, _, _, _, _, _, _)? = world.answer(
                1, .connect(pool, instance: nil))
            {
                taken.append(session.shard)
                if session.shard == dying.shard { break }
            }
            _ = run(&world, for: .seconds(2), [(0, staying)])
        }
        #expect(taken.last == dying.shard)
        #expect(!taken.contains(staying.shard))
        #expect(world.now - crashedAt >= .seconds(10), "its bot might have run on until then")
        #expect(world.now - crashedAt < .seconds(10 + 20))
    }

    @Test(
        "Nodes restart one after the other and sessions go on: no bot has to identify again", .slow,
        arguments: 1...6
    )
    func nodesRestart(seed: UInt64) throws {
        var world = self.world(seed: seed)
        let sessions = try (0..<3).map { try connect(&world, $0) }
        let bots = sessions.enumerated().map { (node: $0.offset, session: $0.element) }
        #expect(run(&world, for: .seconds(6), bots) == [Self.renewed])
        for node in 0..<3 {
            world.crash(node)
            world.run(for: .seconds(2))
            world.start(node)
            let said = run(&world, for: .seconds(10), bots)
            #expect(!said.contains(.notFound), "node \(node)")
            #expect(run(&world, for: .seconds(2), bots) == [Self.renewed])
        }
        for node in 0..<3 {
            #expect(shown(&world, node) == ["0 held host-0", "1 held host-1", "2 held host-2"])
        }
    }

    @Test("Cut off from the voters a node promises nothing, and a new bot is told to wait")
    func cutOff() throws {
        var world = self.world()
        let session = try connect(&world, 0)
        #expect(run(&world, for: .seconds(4), [(0, session)]) == [Self.renewed])
        world.cut([0])
        let cutAt = world.now
        var promisedAt = cutAt
        while world.now - cutAt < .seconds(12) {
            let sentAt = world.now
            let answer = world.answer(0, .beat(pool, session, SessionReport()))
            if answer == Self.renewed {
                promisedAt = sentAt
            } else {
                #expect(answer == .unavailable(retryAfter: 1))
            }
            world.run(for: .seconds(1))
        }
        #expect(promisedAt - cutAt < .seconds(4), "no coordinator acts for longer without a majority")
        #expect(world.answer(0, .connect(pool, instance: nil)) == .unavailable(retryAfter: 1))
        // The others give the shard out once the promise and its grace are over.
        var granted: SessionID?
        while world.now - cutAt < .seconds(40), granted?.shard != session.shard {
            world.run(for: .seconds(1))
            granted = try? connect(&world, 1)
        }
        #expect(granted?.shard == session.shard)
        #expect(world.now - promisedAt >= .seconds(10 + 2))
    }

    @Test(
        "If bots run on without a majority, they keep their sessions until the voters are back, and no bot gets a shard",
        .slow,
        arguments: 1...4)
    func runsOn(seed: UInt64) throws {
        var world = self.world(seed: seed, runsWithoutMajority: true)
        let session = try connect(&world, 0)
        let former = try connect(&world, 0)
        #expect(run(&world, for: .seconds(4), [(0, session)]) == [Self.renewed])
        world.crash(1)
        world.crash(2)
        for _ in 0..<20 {
            #expect(world.answer(0, .beat(pool, session, SessionReport())) == Self.renewed)
            world.run(for: .seconds(1))
        }
        #expect(world.answer(0, .connect(pool, instance: nil)) == .unavailable(retryAfter: 1))
        #expect(
            world.answer(0, .beat(pool, former, SessionReport())) == .unavailable(retryAfter: 1),
            "the promise to this bot is over")
        world.start(1)
        world.start(2)
        let said = run(&world, for: .seconds(40), [(0, session)])
        #expect(said.isSubset(of: [Self.renewed, .unavailable(retryAfter: 1)]))
        #expect(run(&world, for: .seconds(4), [(1, session)]) == [Self.renewed])
    }

    @Test(
        "The coordinator dies: beats are answered again within 8 s, and nobody loses a shard", .slow,
        arguments: 1...4)
    func coordinatorDies(seed: UInt64) throws {
        var world = self.world(seed: seed)
        let sessions = try (0..<3).map { try connect(&world, $0) }
        let coordinator = try #require(world.coordinator(of: pool))
        let bots = (0..<3).filter { $0 != coordinator }.map { (node: $0, session: sessions[$0]) }
        #expect(run(&world, for: .seconds(4), bots) == [Self.renewed])
        world.crash(coordinator)
        let said = run(&world, for: .seconds(8), bots)
        #expect(said.isSubset(of: [Self.renewed, .unavailable(retryAfter: 1)]))
        #expect(run(&world, for: .seconds(20), bots) == [Self.renewed])
    }

    @Test("A coordinator that stops in good order is followed within a second", arguments: 1...4)
    func coordinatorStops(seed: UInt64) throws {
        var world = self.world(seed: seed)
        let session = try connect(&world, 0)
        let coordinator = try #require(world.coordinator(of: pool))
        let other = (coordinator + 1) % 3
        world.perform(.leave(coordinator))
        let stoppedAt = world.now
        let isFollowed = world.run(atMost: .seconds(5)) { world in
            world.coordinator(of: pool).map { $0 != coordinator } ?? false
        }
        #expect(isFollowed)
        #expect(world.now - stoppedAt < .seconds(1))
        #expect(world.answer(other, .beat(pool, session, SessionReport())) == Self.renewed)
    }

    @Test("One node asks Discord, all learn the size, and the day's budget is kept", .slow)
    func discord() throws {
        let asking = ShardApplication(hasToken: true)
        var world = self.world([asking])
        #expect(world.answer(1, .connect(asking.id, instance: nil))?.isUnavailable == true)
        let due = world.changes.compactMap { change -> Int? in
            if case .discordIsDue = change.change { change.host } else { nil }
        }
        let asked = try #require(due.first)
        let wall = world.hosts[asked].clock.wall(at: world.time)
        let info = GatewayInfo(
            recommendedShards: 3, buckets: 1, identifiesTotal: 1_000, identifiesLeft: 22,
            resetAt: WallTime(milliseconds: wall.milliseconds + 3_600_000), askedAt: wall)
        world.input(.discord(asking.id, info), to: asked)
        world.run(for: .seconds(10))
        var shards: [Int] = []
        var session: SessionID?
        for _ in 0..<12 where shards.count < 3 {
            if case .connected(let id, let shard, let all, _, _, _, _)? = world.answer(
                1, .connect(asking.id, instance: nil))
            {
                #expect(all == 3)
                shards.append(shard)
                session = id
            }
            world.run(for: .seconds(5))
            if shards.count == 2, let last = session {
                // The turn that came with its shard is over, and another would be one of the reserve.
                #expect(world.answer(1, .identify(asking.id, last)) == .unavailable(retryAfter: 60))
                #expect(world.answer(2, .identify(asking.id, last)) == .unavailable(retryAfter: 60))
                session = nil
            }
        }
        #expect(shards == [0, 1], "22 identifies are left, and 20 of them are a reserve")
        world.look(2)
        #expect(world.picture(2)?.pools.first?.discord?.identifiesLeft == 20)
        let before = world.changes.count
        world.run(for: .seconds(300))
        let again = world.changes[before...].filter {
            if case .discordIsDue = $0.change { true } else { false }
        }
        #expect(again.isEmpty, "it was asked at node \(asked) and answered")
    }

    @Test("A node that drains takes no session, hands over what it coordinates, and its bots run on")
    func drain() throws {
        var world = self.world()
        let coordinator = try #require(world.coordinator(of: pool))
        let session = try connect(&world, coordinator)
        world.input(.drain, to: coordinator)
        #expect(world.answer(coordinator, .connect(pool, instance: nil))?.isUnavailable == true)
        #expect(world.answer(coordinator, .beat(pool, session, SessionReport())) == Self.renewed)
        #expect(world.coordinator(of: pool) != coordinator)
        _ = try connect(&world, (coordinator + 1) % 3)
    }

    @Test("An instance gets its own shard back, and its former session ends")
    func instance() throws {
        var world = self.world()
        let others = try (0..<2).map { try connect(&world, $0) }
        let former = try connect(&world, 2, instance: "bot-c")
        let next = try connect(&world, 1, instance: "bot-c")
        #expect(next.shard == former.shard)
        #expect(world.answer(2, .beat(pool, former, SessionReport())) == .notFound)
        #expect(world.answer(2, .beat(pool, next, SessionReport())) == Self.renewed)
        #expect(world.answer(1, .beat(pool, others[0], SessionReport())) == Self.renewed)
    }

    @Test("A bot identifies at any node, in the turns of the fleet, and an unknown one is told so everywhere")
    func identifies() throws {
        var world = self.world([ShardApplication(shards: 4, buckets: 1)])
        let session = try connect(&world, 0)
        for node in [1, 2, 0, 1] {
            let before = world.now
            let answer = world.answer(node, .identify(pool, session), atMost: .seconds(30))
            #expect(
                answer == .permit(seconds: 0.5), "at node \(node) after \((world.now - before).seconds) s")
            _ = world.answer(0, .beat(pool, session, SessionReport()))
        }
        #expect(world.answer(2, .disconnect(pool, session)) == .done)
        let stranger = SessionID(WallTime(milliseconds: 1), random: [1, 2, 3, 4, 5, 6, 7, 8])
        for node in 0..<3 {
            #expect(world.answer(node, .identify(pool, session)) == .notFound)
            #expect(world.answer(node, .identify(pool, stranger)) == .notFound)
        }
    }

    @Test("Bots that ask for their turn to identify are told to log in one after the other")
    func estimates() throws {
        var world = self.world([ShardApplication(shards: 8, buckets: 2)])
        let begin = world.now
        var last: SessionID?
        /// - Returns: the seconds from `begin` to the turn that a new bot can expect.
        func turn() throws -> Double {
            let answer = world.answer(0, .connect(pool, instance: nil, can: .askForTurn))
            guard case .connected(let session, _, _, let seconds, _, _, _)? = answer else {
                throw Surprise(answer: answer)
            }
            last = session
            return (world.now - begin).seconds + seconds
        }
        let turns = try (0..<8).map { _ in try turn() }
        for (turn, expected) in zip(turns, [0, 0, 5.75, 5.75, 11.5, 11.5, 17.25, 17.25]) {
            #expect(abs(turn - turns[0] - expected) < 1, "\(turns)")
        }
        // Nobody waits for a bot that has gone.
        #expect(world.answer(0, .disconnect(pool, try #require(last))) == .done)
        #expect(abs(try turn() - turns[7]) < 1)
    }

    @Test("A member that invents applications does not fill the voters' registers", .slow)
    func inventedApplications() throws {
        var world = self.world()
        world.options.settings.applications = (0..<NodeNotice.applicationsMax).map {
            ShardApplication(name: "invented-\($0)", shards: 200)
        }
        world.checkers.faulted()
        world.crash(2)
        world.start(2)
        world.run(for: .seconds(20))
        for host in 0..<2 {
            let known = try #require(world.hosts[host].process).roster.shards.applications
            #expect(known.contains(pool) && known.count == 5)
        }
        _ = try connect(&world, 0)
    }

    @Test("Without a size there are no shards")
    func none() {
        var world = self.world([])
        #expect(world.answer(0, .connect(pool, instance: nil))?.isUnavailable == true)
    }
}

extension ShardAnswer {
    fileprivate var isUnavailable: Bool { if case .unavailable = self { true } else { false } }
}
