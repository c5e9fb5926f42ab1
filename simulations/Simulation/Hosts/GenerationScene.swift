import GossipCore
import Membership
import Operations
import Sharding

/// INV-23: a deploy succeeds only if every cluster runs the code of the last push, and only that code can stop it.
enum GenerationScene: CaseIterable {
    case secondPush, secondPushElsewhere, badSecondPushElsewhere
    /// A released client sends its request every few seconds.
    case repeatedRequest
    case oldProcessCrashes, fixForTotalFailure, laterClusterFails, forced, olderAdapter, noTraffic, hostAway

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let scene = allCases[Int(seed) % allCases.count]
        let plan = SimulatedCommands.Plan(
            perMinute: scene == .noTraffic ? 0 : 180, failingPercent: scene == .fixForTotalFailure ? 100 : 0)
        var world = ProductWorld.deployable(seed: seed, hosts: 3, shardsEach: 1, plan, sink: sink)
        world.note("\(scene)", "")
        if let text = scene.play(&world) { world.checker.fail("INV-23: \(text)", world.now) }
        return world.outcome(seed: seed)
    }

    private func play(_ world: inout ProductWorld) -> String? {
        prepare(&world)
        (world.hosted.code.version, world.hosted.code.commands.failingPercent) = (
            "new", self == .forced ? 100 : 0
        )
        world.hosted.code.canReturn = true
        let first = world.hosted.discord.events.count
        world.push(at: 0, isForced: self == .forced)
        interfere(&world)
        let isBad = self == .badSecondPushElsewhere || self == .laterClusterFails
        let results = [0, 1].compactMap { world.endOfDeploy(at: $0) }
        if let wrong = results.first(where: { $0.state != (isBad ? .failed : .done) }) {
            return wrong.message
        }
        if !isBad, world.activeVersions != [world.hosted.code.version] {
            return "the clusters run \(world.activeVersions.sorted())"
        }
        if self != .oldProcessCrashes { world.checkEvents(from: first, arePrompt: true) }
        switch self {
        case .repeatedRequest:
            return world.facts.counts["starts"] == 6 ? nil : "a process has restarted twice"
        case .laterClusterFails: return world.activeVersions.contains("old") ? nil : "the deploy has gone on"
        case .noTraffic:
            return results[0].steps.contains { $0.contains("too few commands") } ? nil : "it claims a verdict"
        case .hostAway: return Self.checkReturn(&world)
        default: return nil
        }
    }

    private func prepare(_ world: inout ProductWorld) {
        switch self {
        case .hostAway:
            world.cutPower(of: 2)
            world.run(seconds: 60)
        case .olderAdapter:
            world.hosted.code.canReturn = false
            for (address, _) in world.hosted.programs { world.endProgram(address) }
            world.run(seconds: 40)
        case .oldProcessCrashes:
            for _ in 0..<5 {
                Self.crashOldProcess(&world)
                world.run(seconds: 300, until: \.hosted.isCalm)
                world.run(seconds: 12)
            }
        default: break
        }
    }

    private func interfere(_ world: inout ProductWorld) {
        switch self {
        case .secondPush, .secondPushElsewhere, .badSecondPushElsewhere:
            world.run(seconds: Double(4 + world.random.below(40)))
            (world.hosted.code.version, world.hosted.code.commands.failingPercent) = (
                "newer", self == .badSecondPushElsewhere ? 100 : 0
            )
            world.push(at: self == .secondPush ? 0 : 1)
        case .repeatedRequest:
            for _ in 0..<20 where world.operations[0].hasAction {
                world.operations[0].repeatRequest(with: Rollout.Options())
                world.run(seconds: 9)
            }
        case .oldProcessCrashes:
            world.run(seconds: Double(world.random.below(35)))
            Self.crashOldProcess(&world)
        case .laterClusterFails:
            var code = world.hosted.code
            code.commands.failingPercent = 100
            world.hosted.flaw = (1, code, 1)
        default: break
        }
    }

    private static func crashOldProcess(_ world: inout ProductWorld) {
        for (address, program) in world.hosted.programs
        where program.served == [1] && program.code.version == "old" {
            world.endProgram(address, code: 1)
        }
    }

    /// The host that was away gets a cluster. It has missed a deploy until the next one.
    private static func checkReturn(_ world: inout ProductWorld) -> String? {
        func missed(_ world: inout ProductWorld) -> Int? {
            world.mesh.request(at: 0) { .look($0, nil) }
            world.run(seconds: 3)
            return world.mesh.assessment(0)?.picture.pools.first?.holders.count {
                $0.report.deploy?.hasMissedDeploy == true
            }
        }
        world.powerOn(2)
        world.run(seconds: 30)
        for (address, _) in world.hosted.programs { world.endProgram(address) }
        world.run(seconds: 40)
        let count = world.hosted.execs[2].programs.count
        guard count > 0, missed(&world) == count else { return "the missed deploy is not known" }
        world.push(at: 0)
        return world.endOfDeploy(at: 0)?.state == .done && missed(&world) == 0
            ? nil : "the next deploy does not count"
    }
}
