import GossipCore
import Sharding
import TestTraits
import Testing

@testable import Membership
@testable import Operations
@testable import ShardRunner
@testable import Simulation

@Suite("Deploys and resizes at their limits", .slow)
struct HostActionTests {
    private func world(
        hosts: Int = 1, shards: Int, each size: Int = 1, _ prepare: (inout HostedBot) -> Void = { _ in }
    ) -> ProductWorld {
        var world = ProductWorld(seed: 1, hosts: hosts, shards: shards, buckets: 16)
        world.hosted.execs = (0..<hosts).map { SimulatedExec(name: "host-\($0)", shards: size) }
        prepare(&world.hosted)
        world.run(seconds: 20)
        for host in 0..<hosts { world.startExec(host) }
        world.run(seconds: 40)
        return world
    }

    @Test(
        "A handler that outlasts --finish-timeout gets that long, and then its process is stopped",
        arguments: [20.0, 90])
    func finishTimeout(seconds: Double) throws {
        var world = world(shards: 1) {
            $0.code.workSpan = 1_000_000
            $0.execs[0].settings.runner.finishTimeout = .seconds(seconds)
        }
        let isDeployed = world.deploy()
        let switchedAt = try #require(world.hosted.programs.compactMap(\.program.switchedAt).first)
        world.run(seconds: 200) { $0.hosted.isCalm }
        #expect(abs(Double(world.milliseconds - switchedAt) / 1_000 - seconds) < 2)
        #expect(isDeployed && world.facts.counts["handlers cut short"] == 1 && world.checker.violation == nil)
    }

    @Test("The remedy for a crash loop ends the back-off", arguments: [1, 2], [true, false])
    func crashLoop(shards: Int, isFollowed: Bool) throws {
        var world = world(shards: shards)
        // Each program crashes once it has identified.
        for _ in 0..<19 {
            world.run(seconds: 300) { $0.hosted.isCalm }
            world.endProgram(
                try #require(world.hosted.programs.first { $0.program.numbers == [0] }).at, code: 1)
        }
        world.run(seconds: 5)
        let problems = try #require(world.mesh.assessment(0)).judgement.problems
        let remedy = problems.first { $0.kind == .crashLoop }?.remedy.plain ?? "\(problems)"
        #expect(remedy.contains("member-agent restart --all --application simulated"))
        let began = world.milliseconds
        if isFollowed {
            let isDeployed = world.deploy()
            #expect(isDeployed)
        }
        world.run(seconds: 300) { $0.hosted.isCalm }
        let readyAt = try #require(world.hosted.programs.first { $0.program.numbers == [0] }?.program.readyAt)
        #expect(isFollowed ? readyAt - began < 20_000 : readyAt - began > 60_000)
    }

    @Test(
        "Clusters of several shards are resized by a large factor",
        arguments: [(1, 2, 4, 32), (3, 4, 8, 32), (3, 4, 6, 30), (1, 4, 2, 16), (3, 4, 32, 4)],
        [ResizeMode.stepwise, .live])
    func largeFactor(pool: (hosts: Int, each: Int, from: Int, to: Int), mode: ResizeMode) {
        guard mode != .live || pool.to > pool.from else { return }
        var world = world(hosts: pool.hosts, shards: pool.from, each: pool.each)
        let first = world.hosted.discord.events.count
        world.resize(to: pool.to, mode)
        world.run(seconds: 300) { $0.hosted.isCalm && $0.hosted.programs.allSatisfy { $1.count == pool.to } }
        world.run(seconds: 5)
        #expect(world.hosted.programs.flatMap(\.program.served).sorted() == Array(0..<pool.to))
        let dark = world.hosted.discord.darkSeconds(from: first, at: world.milliseconds).max() ?? 0
        #expect(dark <= (mode == .live ? 0 : 30))
        #expect(world.checker.violation == nil)
    }

    @Test("A resize beyond the room of the hosts is refused", arguments: [ResizeMode.stepwise, .live])
    func noRoom(mode: ResizeMode) throws {
        let world = world(shards: 4, each: 2) { $0.execs[0].settings.limit = .automatic(cap: 6) }
        let assessment = try #require(world.mesh.assessment(0))
        do {
            let goal = Rollout.Goal.resize(application: ProductWorld.applicationName, shards: 16, mode)
            _ = try Rollout(goal, Rollout.Options(), assessment, at: world.mesh.monotonic(at: 0))
            Issue.record("the resize has begun")
        } catch {
            #expect(error.reason.contains("room for 12 of the 16 shards"))
        }
    }
}
