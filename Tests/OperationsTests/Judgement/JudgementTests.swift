import GossipCore
import Sharding
import TestTraits
import Testing

@testable import Membership
@testable import Operations
@testable import Simulation

@Suite("What a node says is wrong")
struct JudgementTests {
    private static let application = ShardApplication(shards: 2, buckets: 2)

    /// Three hosts with a pool of two shards.
    private func world(_ change: (inout Settings) -> Void = { _ in }) -> World {
        var settings = Settings()
        settings.applications = [Self.application]
        settings.shardTerms.promise = .seconds(10)
        settings.shardTerms.grace = .seconds(2)
        change(&settings)
        var world = World(3, settings: settings)
        world.run(for: .seconds(3))
        return world
    }

    private func judgement(_ world: inout World, _ host: Int = 0) -> Judgement {
        world.look(host)
        return world.assessment(host)?.judgement ?? Judgement()
    }

    private func told(_ world: inout World, _ host: Int = 0) -> [String] {
        judgement(&world, host).problems.map(\.what.plain)
    }

    private func connect(_ world: inout World, _ host: Int) throws -> SessionID {
        guard
            case .connected(let session, _, _, _, _, _, _)? = world.answer(
                host, .connect(Self.application.id, instance: nil))
        else { throw CancellationError() }
        return session
    }

    /// Beats every 2 s.
    private func beat(_ world: inout World, _ sessions: [SessionID], for span: Instant.Span) {
        let end = world.now + span
        while world.now < end {
            for (host, session) in sessions.enumerated() {
                world.ask(host, .beat(Self.application.id, session, SessionReport(.connected)))
            }
            world.run(for: .seconds(2))
        }
    }

    @Test("Before the first bot nothing is wrong, and no bot is up")
    func unused() {
        var world = self.world()
        let judgement = judgement(&world)
        #expect(judgement.headline.plain == "No bot has connected yet")
        #expect(judgement.bots == .none && judgement.isHealthy)
    }

    @Test("The first line says whether the bot runs, at every node, and since when it does not", .slow)
    func bot() throws {
        var world = self.world()
        let sessions = [try connect(&world, 0), try connect(&world, 1)]
        beat(&world, sessions, for: .seconds(6))
        for host in 0..<3 {
            #expect(judgement(&world, host).headline.plain == "The bot is up: all 2 shards run")
            #expect(judgement(&world, host).bots == .up)
            #expect(told(&world, host) == [])
        }
        for _ in 0..<60 {
            world.run(for: .seconds(1))
            for host in 0..<3 { _ = world.assessment(host) }
        }
        for host in 0..<3 {
            let judgement = judgement(&world, host)
            #expect(judgement.headline.plain == "The bot is down: none of the 2 shards runs")
            #expect(judgement.bots == .down)
            #expect(judgement.problems.first?.kind == .botDown)
            let since = try #require(judgement.problems.first?.since)
            let ago = (world.picture(host)?.generatedAt.milliseconds ?? 0) - since.milliseconds
            #expect((60_000...64_000).contains(ago), "its last beat was 62 s ago")
        }
    }

    @Test(
        "Two bots with one identity are a problem, wherever the second one is; a bot that was replaced is none",
        .slow
    )
    func sharedIdentity() throws {
        for other in [0, 1] {
            var world = self.world()
            let first = world.register(0, "bot")
            world.run(for: .seconds(1))
            let second = world.register(other, "bot")
            world.run(for: .seconds(1))
            let (old, new) = (try #require(world.lease(first)), try #require(world.lease(second)))

            /// What is wrong at each of eight looks, 15 s apart.
            func looks(formerRuns: Bool) -> [[Problem.Kind]] {
                (0..<8).map { _ in
                    if formerRuns { world.beat(0, "bot", lease: old) }
                    world.run(for: .seconds(7))
                    world.beat(other, "bot", lease: new)
                    world.run(for: .seconds(8))
                    return judgement(&world).problems.map(\.kind)
                }
            }
            world.beat(other, "bot", lease: new)
            world.run(for: .seconds(1))
            world.beat(0, "bot", lease: old)
            let replaced = looks(formerRuns: false)
            #expect(
                replaced == Array(repeating: [], count: 8), "the late heartbeat of a bot that was replaced")
            #expect(looks(formerRuns: true).last == [.sharedIdentity])
            #expect(looks(formerRuns: false).last == [])
        }
    }

    @Test("A bot that restarts within seconds is no problem")
    func restart() throws {
        var world = self.world()
        let sessions = [try connect(&world, 0), try connect(&world, 1)]
        beat(&world, sessions, for: .seconds(6))
        #expect(judgement(&world).bots == .up)
        #expect(world.answer(0, .disconnect(Self.application.id, sessions[0])) == .done)
        world.run(for: .seconds(3))
        #expect(told(&world) == [])
        #expect(judgement(&world).headline.plain == "The bot is starting: 1 of 2 shards runs")
        beat(&world, [sessions[1], sessions[1]], for: .seconds(24))
        #expect(told(&world) == ["Shard 0 has no bot"])
        #expect(judgement(&world).problems.first?.why.plain.contains("Last heard at host-0") == true)
    }

    @Test("A node that nobody asked before tells an old problem at once", .slow)
    func oldProblem() throws {
        var world = self.world()
        let sessions = [try connect(&world, 0), try connect(&world, 1)]
        beat(&world, sessions, for: .seconds(6))
        beat(&world, [sessions[0]], for: .seconds(60))
        for host in 0..<3 {
            #expect(told(&world, host) == ["Shard 1 has no bot"])
            #expect(judgement(&world, host).headline.plain == "The bot is partly down: 1 of 2 shards runs")
        }
    }

    @Test("A new coordinator does not call the bots silent that it has not heard yet", .slow)
    func handover() throws {
        var world = self.world()
        let sessions = [try connect(&world, 0), try connect(&world, 1)]
        beat(&world, sessions, for: .seconds(6))
        _ = judgement(&world, 2)
        // Nobody looks for a minute, so what the nodes remember is old.
        beat(&world, sessions, for: .seconds(60))
        let coordinator = try #require(world.coordinator(of: Self.application.id))
        world.perform(.leave(coordinator))
        let others = (0..<3).filter { $0 != coordinator }
        for _ in 0..<10 {
            for (index, session) in sessions.enumerated() {
                world.ask(others[index], .beat(Self.application.id, session, SessionReport(.connected)))
            }
            world.run(for: .seconds(1))
            for host in others {
                let judgement = judgement(&world, host)
                #expect(judgement.bots != .down, "\(judgement.headline.plain)")
                #expect(!judgement.problems.contains { $0.kind == .botDown })
            }
        }
        #expect(judgement(&world, others[0]).bots == .up)
    }

    @Test("A dead node is one problem, with its clusters and shards below it")
    func deadNode() throws {
        var world = self.world()
        world.register(2, "asia-1")
        let sessions = [try connect(&world, 0), try connect(&world, 2)]
        beat(&world, sessions, for: .seconds(4))
        world.ask(0, .beat(Self.application.id, sessions[0], SessionReport(.connected)))
        world.ask(2, .beat(Self.application.id, sessions[1], SessionReport(.connected)))
        world.run(for: .seconds(1))
        world.crash(2)
        world.run(for: .seconds(5))
        let problems = judgement(&world).problems
        #expect(problems.map(\.what.plain) == ["Node host-2 is dead"])
        #expect(problems.first?.severity == .down)
        #expect(
            problems.first?.consequences.map(\.plain) == ["asia #1 is not heard", "Shard 1 is not heard"])
    }

    @Test("A node that is stopped for a moment is a notice, and a problem when it does not come back", .slow)
    func stoppedNode() {
        var world = self.world()
        world.register(2, "asia-1")
        world.run(for: .seconds(1))
        world.perform(.leave(2))
        world.run(for: .seconds(3))
        #expect(judgement(&world).isHealthy)
        #expect(told(&world).contains("Node host-2 was stopped"))
        world.run(for: .seconds(130))
        #expect(told(&world).first == "Node host-2 was stopped, and has not come back")
        #expect(!judgement(&world).isHealthy)
    }

    @Test("Without most voters, the first thing said is what the bots do", arguments: [false, true])
    func noMajority(runs: Bool) throws {
        var world = self.world { $0.shardTerms.runsWithoutMajority = runs }
        let session = try connect(&world, 0)
        beat(&world, [session], for: .seconds(4))
        world.crash(1)
        world.crash(2)
        beat(&world, [session], for: .seconds(24))
        let problem = try #require(judgement(&world).problems.first { $0.kind == .noMajority })
        #expect(
            problem.what.plain
                == (runs ? "Two bots may run one shard: host-0" : "The bots of host-0 are stopping: it")
                + " reaches only 1 of 3 voting nodes")
        #expect(problem.remedy.plain.contains("once 2 of 3 run"))
    }

    @Test("A node that loses all others does not say that it has just started", arguments: [false, true])
    func lastNode(hasShards: Bool) {
        var world = self.world { $0.applications = [hasShards ? Self.application : ShardApplication()] }
        world.register(0, "bot")
        world.run(for: .seconds(1))
        world.crash(1)
        world.crash(2)
        world.run(for: .seconds(24))
        let headline = judgement(&world).headline.plain
        let expected = hasShards ? "Not known: this node reaches no other node" : "The only cluster is up"
        #expect(world.picture(0)?.status.isSynchronised == false)
        #expect(headline == expected)
    }

    @Test("Clusters without heartbeats are down by name; many of a fleet are counted")
    func silentClusters() {
        var world = self.world()
        for name in ["a", "b"] { world.register(0, name, fleet: "asia") }
        for number in 1...9 { world.register(1, "eu-\(number)", fleet: "europe") }
        world.register(2, "alone", fleet: "us")
        world.run(for: .seconds(50))
        let problems = judgement(&world).problems.filter { $0.kind == .clusterDown }
        #expect(problems.last?.why.plain == "host-2 got no heartbeat for 45 s.")
        let down = problems.dropLast().map(\.what.plain)
        #expect(Set(down) == ["asia #1 and asia #2 are down", "9 clusters of europe are down"])
    }

    @Test("Refused requests and a full disk are problems until they end")
    func findings() {
        var world = self.world()
        world.input(.refusals([Findings.Refusal(address: "10.0.0.7", count: 115)]), to: 0)
        world.input(.diskError("disk full"), to: 0)
        #expect(
            told(&world) == [
                "10.0.0.7 sends no valid Rollcall token", "The disk of node host-0 takes no writes",
            ])
        world.input(.refusals([]), to: 0)
        world.input(.diskError(nil), to: 0)
        #expect(told(&world) == [])
    }
}
