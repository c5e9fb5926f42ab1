import GossipCore
import ShardRunner
import Sharding

/// Live resizes under `exec`, at sizes and moments that the random stories do not reach (docs/internals/switching.md).
enum GrowthScene: CaseIterable {
    /// 32 shards become 48 and then 64, near Discord's limit.
    case largeSteps
    /// A shard has more successors than one beat can name.
    case smallStep
    /// One holder takes 40 s to save. The others must not wait for it, and nobody starts again.
    case slowHolder
    /// The operator turns back while the gates are closed.
    case turnBack
    /// A host dies while standbys fill the others.
    case crowded
    /// In a doubling, a new process crashes whose cluster straddles two former ones, after one of them has switched.
    case straddling
    /// The same process is healthy, and another standby of its second holder hangs.
    case straddlingBesideHang
    /// A holder crashes while the standbys hold events that it has handled.
    case newHolder
    /// A deploy has just failed, and its code was taken back.
    case afterFailedDeploy
    /// The former processes take over a minute to end. No host may take that for trouble with its node.
    case slowFinish

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let scene = allCases[Int(seed) % allCases.count]
        let (shards, size) =
            switch scene {
            case .largeSteps: (32, 16)
            case .smallStep: (63, 16)
            case .slowHolder, .turnBack, .crowded, .newHolder, .afterFailedDeploy, .slowFinish: (3, 1)
            case .straddling, .straddlingBesideHang: (6, 4)
            }
        var world = ProductWorld(seed: seed, hosts: 3, shards: shards, buckets: 16)
        world.hosted.execs = (0..<3).map {
            SimulatedExec(name: "host-\($0)", shards: size, processesMax: scene == .crowded ? 3 : 64)
        }
        (world.sink, world.hosted.discord.hasReactions, world.hosted.hasShortLeases) = (
            sink, true, scene == .crowded
        )
        if scene == .slowFinish {
            (world.hosted.code.workSpan, world.hosted.code.stopSpan) = (50_000, 25_000)
        }
        world.note("\(scene)")
        world.run(seconds: 20)
        for host in 0..<3 { world.startExec(host) }
        world.run(seconds: 600) { $0.runs(shards) }
        world.run(seconds: 15)
        if let fault = scene.play(&world) { world.checker.fail("INV-19: \(fault)", world.now) }
        return world.outcome(seed: seed)
    }

    private func play(_ world: inout ProductWorld) -> String? {
        let first = world.hosted.discord.events.count
        switch self {
        case .largeSteps, .smallStep:
            for shards in self == .smallStep ? [64] : [48, 64] {
                let began = world.now
                world.resize(to: shards, .live)
                // A turn and Discord's 5 s for each round, and then the start, the switch and the end of the programs.
                world.run(seconds: Double(shards / 16 * 6 + 15)) { $0.runs(shards) }
                guard world.runs(shards) else { return "the pool has not reached \(shards) shards in time" }
                world.note("grown", "in \(world.now - began) s")
            }
        case .slowHolder:
            world.hosted.ambush = (.asked, { $0.hosted[$1]?.saveDelay = 40_000 })
            world.resize(to: 4, .live)
            world.run(seconds: 200) { $0.runs(4) }
            guard world.runs(4), world.facts.counts["starts"] == 7 else {
                return "the first standbys have not taken over"
            }
            let dark = world.hosted.discord.darkSeconds(from: first, at: world.milliseconds)
            if dark.min() ?? 0 > 15 { return "all guilds have waited for the slow holder" }
        case .afterFailedDeploy:
            world.hosted.code.life = 500
            guard !world.deploy() else { return "a broken version was deployed" }
            world.hosted.code.life = nil
            world.resize(to: 4, .live)
            world.run(seconds: 25) { $0.runs(4) }
            guard world.runs(4) else { return "the resize waits because of the deploy" }
        case .slowFinish:
            world.hosted.warnings = []
            world.resize(to: 4, .live)
            world.run(seconds: 200) { $0.runs(4) }
            guard world.runs(4) else { return "the resize does not end" }
            if let warning = world.hosted.warnings.first { return "a host warns: \(warning)" }
        case .turnBack:
            world.hosted.code.hookSpan = 3_000
            world.hosted.ambush = (.restoring, { world, _ in world.resize(to: 3, .stepwise) })
            world.resize(to: 4, .live)
            world.run(seconds: 60)
            guard world.runs(3) else { return "the former programs do not go on" }
        case .newHolder:
            world.hosted.ambush = (.asked, { $0.endProgram($1) })
            world.resize(to: 4, .live)
            world.run(seconds: 200) { $0.runs(4) }
            return world.runs(4) ? nil : "the resize does not end"
        case .crowded:
            world.hosted.code.loadSpan = 100_000
            world.resize(to: 5, .live)
            world.run(seconds: 20)
            world.cutPower(
                of: (0..<3).min {
                    world.hosted.execs[$0].programs.count < world.hosted.execs[$1].programs.count
                } ?? 0)
            world.run(seconds: 60)
            return world.reachableGuilds.count == SimulatedDiscord.guilds ? nil : "standbys keep a shard dark"
        case .straddling, .straddlingBesideHang: return straddle(&world)
        }
        world.run(seconds: 5)
        world.checkEvents(from: first, arePrompt: self == .largeSteps || self == .smallStep)
        return nil
    }

    /// The holder of shards 0 to 3 needs all three new clusters, and that of 4 and 5 only the last two.
    private func straddle(_ world: inout ProductWorld) -> String? {
        world.hosted.flaw = (0, GatedProgram.Code(loadSpan: 100_000), 1)
        world.resize(to: 12, .live)
        world.run(seconds: 30)
        guard let victim = world.hosted.programs.first(where: { $0.program.served == [10, 11] })?.at else {
            return "no cluster has switched in part"
        }
        let first = world.hosted.discord.events.count
        guard self == .straddling else {
            let last = world.hosted.programs.first { $0.program.isStandby }?.at ?? victim
            world.hosted.ambush = (.restoring, { world, _ in world.hosted[last]?.isHung = true })
            world.run(seconds: 300) { $0.runs(12) }
            world.checkEvents(from: first, arePrompt: false)
            return world.runs(12) ? nil : "the resize does not end"
        }
        world.endProgram(victim)
        world.run(seconds: 200) { $0.runs(12) }
        let dark = world.hosted.discord.darkSeconds(from: first, at: world.milliseconds)
        guard world.runs(12), dark.indices.allSatisfy({ dark[$0] <= ($0 % 12 < 10 ? 0 : 15) }) else {
            return "the guilds were dark for \(dark) s"
        }
        return nil
    }
}

extension ProductWorld {
    func runs(_ shards: Int) -> Bool {
        hosted.isCalm && record?.formerShards == nil
            && hosted.programs.flatMap(\.program.served).count == shards
    }
}
