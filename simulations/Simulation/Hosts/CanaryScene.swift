import GossipCore
import Membership
import Operations
import Sharding

/// INV-23: a bad version is deployed twice, and then its fix (docs/internals/deploys.md).
struct CanaryScene {
    enum Bug: CaseIterable { case crashesAtOnce, crashesLater, failsCommands, hangs, diesAtCommit }

    enum SecondFault: CaseIterable {
        case none, coordinatorDies, coordinatorDiesOnWayBack, canaryDiesOnWayBack, reserveDies, leaderRestarts
    }

    /// Each bug and each second fault at least once. The seeds below 30 have all pairs.
    static let seeds = [2, 5, 13, 17, 21, 27, 29]

    private let bug: Bug
    private let fault: SecondFault

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let scene = CanaryScene(
            bug: Bug.allCases[Int(seed) % Bug.allCases.count],
            fault: SecondFault.allCases[Int(seed) / Bug.allCases.count % SecondFault.allCases.count])
        var random = SeededGenerator(seed: ~seed)
        var world = ProductWorld.deployable(
            seed: seed, hosts: scene.fault == .none ? 1 + random.below(3) : 3,
            shardsEach: 1 + random.below(2),
            .init(perMinute: 120), sink: sink)
        world.note("\(scene.bug)", "\(scene.fault)")
        for _ in 0..<(scene.fault == .none ? 2 : 1) {
            if let text = scene.play(&world) { world.checker.fail("INV-23: \(text)", world.now) }
        }
        (world.hosted.code.commands.failingPercent, world.hosted.code.version, world.hosted.ambush) = (
            0, "fix", nil
        )
        let first = world.hosted.discord.events.count
        world.push(at: 0)
        if world.endOfDeploy(at: 0)?.state != .done || world.activeVersions != ["fix"] {
            world.checker.fail("INV-23: the fix is not deployed", world.now)
        }
        world.checkEvents(from: first, arePrompt: true)
        return world.outcome(seed: seed)
    }

    /// Ten deploys of a version that fails as many commands as before. Each failure is a false alarm.
    static func runGoodDeploys(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        var random = SeededGenerator(seed: ~seed)
        let plan = SimulatedCommands.Plan(
            perMinute: [6, 30, 120, 600, 3_000][Int(seed % 5)], failingPercent: random.below(51))
        var world = ProductWorld.deployable(seed: seed, hosts: 1, shardsEach: 1, plan, sink: sink)
        for _ in 0..<10 {
            world.push(at: 0)
            let rollout = world.endOfDeploy(at: 0)
            if rollout?.state != .done {
                world.checker.fail("INV-23: a false alarm: \(rollout?.message ?? "")", world.now)
            }
            world.run(seconds: Double(random.below(90)))
        }
        return world.outcome(seed: seed)
    }

    private func play(_ world: inout ProductWorld) -> String? {
        let (first, starts) = (world.hosted.discord.events.count, world.facts.counts["starts"] ?? 0)
        guard let (old, oldProgram) = world.hosted.programs.first(where: { $0.program.served.contains(0) })
        else { return "shard 0 is dark" }
        let leader = world.hosted.execs.indices.last { $0 != world.coordinator } ?? 0
        (world.hosted.code.version, world.hosted.code.commands.failingPercent) = (
            "bad", bug == .failsCommands ? 100 : 0
        )
        world.hosted.ambush = (
            bug == .diesAtCommit ? .switched : .begun,
            { world, _ in strike(&world, old: old, leader: leader) }
        )
        world.push(at: leader)
        world.run(seconds: 90) { $0.hosted[old].map { $0.switchedAt != nil } ?? true }
        var failedAt = world.now
        if bug == .crashesLater {
            world.run(seconds: 8)
            failedAt = world.now
            Self.endCanary(&world)
        }
        world.run(seconds: 3) { $0.hosted[old]?.served.isEmpty == false }
        if fault == .leaderRestarts, !world.mesh.hosts[leader].isUp { world.startNode(leader) }
        world.run(seconds: 70) { $0.hosted[old]?.served.isEmpty == false }
        let cost = world.now - failedAt
        world.note("back", "after \(cost) s")
        for host in world.hosted.execs.indices where !world.mesh.hosts[host].isUp { world.startNode(host) }
        let rollout = world.endOfDeploy(at: leader)
        world.run(seconds: 70)
        guard let rollout, rollout.state == .failed else { return "the deploy does not fail" }
        guard world.hosted.isCalm else { return "the programs do not come to rest" }
        if world.hosted.programs.count(where: { $0.program.code.version == "bad" }) > 1 {
            return "the bad version has spread"
        }
        if fault == .reserveDies { return nil }
        guard world.hosted[old]?.served == oldProgram.served else { return "the old process is not back" }
        guard fault == .none else { return nil }
        if !rollout.message.contains("The old process runs") || rollout.failedCluster != oldProgram.identity {
            return rollout.message
        }
        if world.facts.counts["starts"] != starts + 1 { return "the way back has started a process" }
        if cost > (bug == .failsCommands || bug == .hangs ? 20 : 5) { return "the canary has cost \(cost) s" }
        let isLost = world.hosted.discord.events[first...].contains { event, handledAt in
            handledAt == nil && world.milliseconds - event.at > 3_000
                && (bug == .failsCommands || !oldProgram.served.contains(event.guild % oldProgram.count))
        }
        return isLost ? "an event is lost, although its process has not died" : nil
    }

    private func strike(_ world: inout ProductWorld, old: HostedBot.Address, leader: Int) {
        switch fault {
        case .none: break
        case .coordinatorDies: Self.killCoordinator(&world)
        case .coordinatorDiesOnWayBack:
            world.hosted.ambush = (.recalled, { world, _ in Self.killCoordinator(&world) })
        case .canaryDiesOnWayBack: world.hosted.ambush = (.restoring, { world, _ in Self.endCanary(&world) })
        case .reserveDies: world.endProgram(old)
        case .leaderRestarts: world.killNode(leader)
        }
        if bug == .crashesAtOnce || bug == .diesAtCommit { Self.endCanary(&world) }
        if bug == .hangs, let canary = Self.canary(in: world) { world.hosted[canary]?.isHung = true }
    }

    private static func canary(in world: ProductWorld) -> HostedBot.Address? {
        world.hosted.programs.first { $0.program.code.version == "bad" }?.at
    }

    private static func endCanary(_ world: inout ProductWorld) {
        if let address = canary(in: world) { world.endProgram(address, code: 1) }
    }

    private static func killCoordinator(_ world: inout ProductWorld) {
        if let coordinator = world.coordinator { world.killNode(coordinator) }
    }
}

extension ProductWorld {
    /// Three clusters that have had commands for a minute.
    static func deployable(
        seed: UInt64, hosts: Int, shardsEach: Int, _ commands: SimulatedCommands.Plan,
        sink: ((String) -> Void)?
    ) -> ProductWorld {
        var world = ProductWorld(seed: seed, hosts: hosts, shards: 3 * shardsEach, buckets: 16)
        world.hosted.execs = (0..<hosts).map { SimulatedExec(name: "host-\($0)", shards: shardsEach) }
        (world.sink, world.hosted.discord.hasReactions, world.hosted.hasShortLeases) = (sink, true, hosts > 1)
        (world.hosted.code.commands, world.hosted.code.version) = (commands, "old")
        world.run(seconds: 20)
        for host in 0..<hosts { world.startExec(host) }
        world.run(seconds: 70)
        return world
    }

    var activeVersions: Set<String> {
        Set(hosted.programs.filter { !$0.program.served.isEmpty }.map(\.program.code.version))
    }

    /// `member-agent restart --all`.
    mutating func push(at host: Int, isForced: Bool = false) {
        for _ in 0..<2 {
            mesh.request(at: host) { .look($0, nil) }
            run(seconds: 1)
        }
        var options = Rollout.Options()
        (options.deployID, options.isForced) = ("\(milliseconds)", isForced)
        if operations[host].hasAction { return operations[host].repeatRequest(with: options) }
        guard let assessment = mesh.assessment(host) else { return checker.fail("the node is down", now) }
        do {
            let goal = Rollout.Goal.restart(application: Self.applicationName, shard: nil)
            operations[host].begin(try Rollout(goal, options, assessment, at: mesh.monotonic(at: host)))
        } catch {
            checker.fail("INV-23: the deploy is refused: \(error.reason)", now)
        }
    }

    mutating func endOfDeploy(at host: Int) -> Rollout? {
        run(seconds: 600) { !$0.operations[host].hasAction }
        if let rollout = operations[host].rollout {
            note("deploy \(rollout.state)", "\(rollout.steps) \(rollout.message)")
        }
        return operations[host].rollout
    }
}
