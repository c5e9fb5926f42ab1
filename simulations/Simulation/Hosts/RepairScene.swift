import GossipCore
import Operations
import ShardRunner

/// Faults that last until Rollcall repairs them, so that no twin is a measure (docs/concepts/repairs.md).
enum RepairScene: CaseIterable {
    /// Only the old process cannot connect one of its shards.
    case stuckShard
    /// The coordinator changes while the standby for that process starts.
    case newCoordinator
    /// A hung process has a port, without which no other one starts.
    case heldPort
    /// An operator deploys while the standby for a hung process starts.
    case deploy
    /// Without `--processes`, a program blocks until its standby has started, and later hangs.
    case singleProgram

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let scene = allCases[Int(seed) % allCases.count]
        let hosts = scene == .newCoordinator ? 3 : scene == .singleProgram ? 2 : 1
        var world = ProductWorld(seed: seed, hosts: hosts, shards: 2)
        world.hosted.execs = (0..<hosts).map { SimulatedExec(name: "host-\($0)", shards: 2) }
        (world.sink, world.hosted.hasShortLeases, world.hosted.discord.hasReactions) = (sink, true, true)
        world.run(seconds: 15)
        for host in 0..<hosts {
            if scene == .singleProgram {
                world.hosted.execs[host].settings.limit = nil
                world.run(seconds: 5)
            }
            world.startExec(host)
        }
        for _ in 0..<(scene == .heldPort ? 1 : 2) {
            world.rest(for: 10, within: 100)
            if let fault = scene.play(&world) { world.checker.fail("INV-16: \(fault)", world.now) }
        }
        return world.outcome(seed: seed)
    }

    private func deploy(beside old: HostedBot.Address, _ world: inout ProductWorld) -> String? {
        world.hosted[old]?.isHung = true
        world.hosted.code.startSpan = 30_000
        world.run(seconds: 35)
        world.hosted.code.version += "+"
        let goal = Rollout.Goal.restart(application: ProductWorld.applicationName, shard: nil)
        guard let assessment = world.mesh.assessment(0),
            let rollout = try? Rollout(goal, Rollout.Options(), assessment, at: world.mesh.monotonic(at: 0))
        else { return "the deploy is refused" }
        world.operations[0].begin(rollout)
        world.run(seconds: 50)
        guard
            world.hosted.programs.contains(where: {
                $1.served.count == 2 && $1.code.version == world.hosted.code.version
            })
        else { return "the new code does not answer" }
        world.run(seconds: 120) { !$0.operations[0].hasAction }
        return world.operations[0].rollout?.state == .done ? nil : world.operations[0].rollout?.message
    }

    private func blockThenHang(_ old: HostedBot.Address, _ world: inout ProductWorld) -> String? {
        let end = world.milliseconds + 42_000
        world.hosted.code.startSpan = 20_000
        world.hosted[old]?.block(until: end)
        world.run(seconds: 40)
        guard world.hosted.programs.contains(where: { $1.isStandby && $1.numbers.count == 2 }) else {
            return "no standby has started"
        }
        world.run(seconds: 20)
        guard world.hosted[old]?.served.count == 2, world.hosted.isCalm else {
            return "a program that woke was replaced"
        }
        world.hosted[old]?.isHung = true
        world.run(seconds: 75)
        return world.hosted.isCalm ? nil : "a hung program was not replaced"
    }

    private func play(_ world: inout ProductWorld) -> String? {
        guard let old = world.hosted.programs.first?.at else { return "no program runs" }
        if self == .deploy { return deploy(beside: old, &world) }
        if self == .singleProgram { return blockThenHang(old, &world) }
        guard self != .heldPort else {
            world.hosted[old]?.isHung = true
            world.hosted.code = GatedProgram.Code(startSpan: nil, life: 1_000)
            world.run(seconds: 740) { $0.hosted[old] == nil }
            return world.hosted[old] == nil ? nil : "a hung process stays for good"
        }
        let (first, starts) = (world.hosted.discord.events.count, world.hosted.starts[0] ?? 0)
        world.hosted.code.startSpan = 50_000
        world.hand(.program(old.id, .messages([.state(shard: 1, .starting)])), to: old.host)
        world.run(seconds: 125)
        if self == .newCoordinator, let host = world.coordinator {
            world.stopNode(host)
            world.run(seconds: 10)
            world.startNode(host)
        }
        world.run(seconds: 80) { $0.hosted[old] == nil }
        guard world.hosted[old] == nil, world.hosted.starts[0] == starts + 1 else {
            return "the first standby has not taken over"
        }
        return world.hosted.discord.darkSeconds(from: first, at: world.milliseconds)[0] == 0
            ? nil : "a healthy shard was dark"
    }
}
