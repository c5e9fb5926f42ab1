import GossipCore
import Membership
import ShardRunner
import Sharding

/// Moments under `witness` that random faults seldom meet (docs/internals/fail-open.md). Three hosts share one cluster of two shards.
enum AloneScene: CaseIterable {
    /// A host boots without the others, after its cluster has moved.
    case staleBoot
    /// The same, and its successor lacks a majority too.
    case bothAlone
    /// A host wakes from a pause in which its cluster has moved, and needs a moment to reach the others.
    case wake
    /// A host boots without the others, after it has handed its cluster over.
    case givenUp
    /// The other hosts have an old adapter, which no program has shown yet.
    case hiddenAdapter
    /// A program crashes after each identify, and the day has few.
    case crashLoop
    /// The network heals while a slow program starts alone.
    case slowStart
    /// A host spends identifies alone, and gives way. The coordinator changes before the network heals.
    case spentShare
    /// The same, but nobody replaces it.
    case keptShare
    /// The programs of the other hosts report nothing, so they may lack the adapter.
    case silentSuccessor
    /// The same, after each host has run a program with the adapter.
    case removedAdapter
    /// A host is cut off. Its commands take up to 1.8 s, and those of its successor 0.3 s more.
    case slowCommands
    /// All hosts are cut off, and now and then an answer gets error 40060 although there is no successor.
    case strayErrors
    /// All hosts are cut off, and the commands leave no room for a delay.
    case noRoom

    /// The least time that a command takes, in the scenes about commands.
    private var answerSpan: UInt64? { [.slowCommands: 1_500, .strayErrors: 0, .noRoom: 2_400][self] }

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let scene = allCases[Int(seed) % allCases.count]
        var world = ProductWorld(
            seed: seed, hosts: 3, shards: 2, buckets: 2, identifies: scene == .crashLoop ? 40 : nil,
            asksWitness: true)
        world.hosted.execs = (0..<3).map { SimulatedExec(name: "host-\($0)", shards: 2) }
        (world.sink, world.hosted.hasShortLeases) = (sink, scene != .slowStart)
        world.hosted.code.answers =
            scene == .wake ? .nothing : GatedProgram.Answers.allCases[Int(seed) / allCases.count % 3]
        if let span = scene.answerSpan {
            world.hosted.code = GatedProgram.Code(lagMax: 50, answers: .commands, answerSpan: span)
        }
        world.note("\(scene)", "\(world.hosted.code.answers)")
        world.run(seconds: 15)
        if scene == .removedAdapter {
            for host in 0..<3 {
                world.startExec(host)
                world.rest(for: 5, within: 100)
                world.killExec(host)
            }
        }
        for host in 0..<3 { world.startExec(host) }
        world.rest(for: 15, within: 100)
        if let first = world.hosted.programs.first?.at, let fault = scene.play(&world, first) {
            world.checker.fail("INV-21: \(fault)", world.now)
        }
        world.heal()
        if scene != .crashLoop { world.rest(for: 6, within: 120) }
        return world.outcome(seed: seed)
    }

    private func play(_ world: inout ProductWorld, _ first: HostedBot.Address) -> String? {
        let (host, apart) = (first.host, [0, 1, 2] as [UInt8])
        let cut: [UInt8] = (0..<3).map { $0 == host ? 1 : 0 }
        switch self {
        case .staleBoot, .bothAlone:
            world.cutPower(of: host)
            world.run(seconds: 40)
            world.hosted.discord.allow(doubled: world.hosted.code.doubledInTakeover)
            world.partition(sides: self == .bothAlone ? apart : cut)
            world.powerOn(host)
            let dark = world.darkSeconds(within: 100)
            return world.hosted.starts[0] != 3
                ? "the host has not started its cluster once" : dark > 1 ? "both have given way" : nil
        case .wake:
            let end = world.milliseconds + 40_000
            world.hosted.execs[host].pausedUntil = end
            world.hosted[first]?.block(until: end)
            world.partition(sides: cut)
            world.run(seconds: 44)
            return nil
        case .givenUp:
            world.hand(.leave, to: host)
            world.run(seconds: 40)
            world.cutPower(of: host)
            world.partition(sides: cut)
            world.powerOn(host)
            world.run(seconds: 40)
            return world.hosted.starts[0] == 2 ? nil : "a cluster that was given up has started"
        case .hiddenAdapter:
            world.hosted.code.hasAges = false
            world.partition(sides: cut)
            let dark = world.darkSeconds(within: 100)
            world.hosted.code.hasAges = true
            return dark == 0 ? nil : "the host has not run on"
        case .silentSuccessor, .removedAdapter:
            let span = world.hosted.code.startSpan.take()
            world.partition(sides: cut)
            world.run(seconds: self == .silentSuccessor ? 700 : 1_600)
            world.hosted.code.startSpan = span
            return world.hosted.programs.count == 1 ? nil : "a program without signs may double for ever"
        case .crashLoop:
            (world.hosted.code.life, world.checker.identifiesMax) = (2_500, 40)
            world.hosted.discord.allow(doubled: .max)
            world.partition(sides: apart)
            world.endProgram(first)
            world.run(seconds: 700)
            let alone = world.checker.identifies.count
            world.heal()
            world.run(seconds: 40)
            let left = world.mesh.picture(world.coordinator ?? 0)?.pools.first?.budget?.left ?? 40
            guard Int(left) + alone <= 40 else { return "the budget lacks the turns of the host" }
            return (10...20).contains(alone) ? nil : "\(alone) identifies are not the host's share"
        case .spentShare, .keptShare:
            (world.hosted.code.startSpan, world.hosted.code.answers) = (200_000, .messages)
            world.hosted.discord.allow(doubled: .max)
            world.partition(sides: self == .keptShare ? apart : cut)
            for _ in 0..<14 {
                world.run(seconds: 14)
                let now = world.milliseconds
                for shard in 0..<2 { world.hosted[first]?.invalidate(shard, at: now) }
            }
            if self == .spentShare, let coordinator = world.coordinator {
                world.run(seconds: 90)
                world.killNode(coordinator)
                world.powerOn(coordinator)
            }
            world.run(seconds: 30)
            world.heal()
            world.run(seconds: 30)
            let left = world.mesh.picture(world.coordinator ?? 0)?.pools.first?.budget?.left ?? 1_000
            return Int(left) + world.checker.identifies.count <= 1_000
                ? nil : "the budget lacks the turns of the host"
        case .slowCommands:
            world.hosted.code.answerSpan += 300
            world.hosted.discord.allow(doubled: world.hosted.code.doubledInTakeover)
            world.partition(sides: cut)
            world.run(seconds: 100)
            return world.hosted[first] == nil ? nil : "the host has not given way"
        case .strayErrors, .noRoom:
            world.partition(sides: apart)
            world.run(seconds: 30)
            let start = world.hosted.discord.events.count
            let numbers = start..<start + 60 * SimulatedDiscord.guilds
            world.hosted.discord.acknowledged.formUnion(numbers.filter { $0.isMultiple(of: 201) })
            world.run(seconds: 64)
            let discord = world.hosted.discord
            guard discord.acknowledged.isSuperset(of: numbers) else { return "a command got no answer" }
            let late = discord.events[numbers].count { ($0.handledAt ?? .max) - $0.event.at > 500 }
            return late <= numbers.count / 4 ? nil : "\(late) of \(numbers.count) commands were late"
        case .slowStart:
            world.hosted.code.startSpan = 120_000
            world.partition(sides: cut)
            world.endProgram(first)
            world.run(seconds: 100)
            world.heal()
            return world.darkSeconds(within: 60) <= 30
                ? nil : "a program that was about to answer was stopped"
        }
    }
}

extension ProductWorld {
    /// Runs for so long.
    /// - Returns: the most seconds for which a guild got no answer.
    fileprivate mutating func darkSeconds(within seconds: Double) -> Int {
        let first = hosted.discord.events.count
        run(seconds: seconds)
        return hosted.discord.darkSeconds(from: first, at: milliseconds).max() ?? 0
    }
}
