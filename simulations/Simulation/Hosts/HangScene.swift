import GossipCore
import Operations
import Sharding

/// A standby hangs, or is only busy, in a deploy, a doubling and a joint switch (docs/internals/switching.md).
enum HangScene: CaseIterable {
    /// It has loaded, and hangs a few seconds before the switch would begin.
    case beforeSwitch
    case whileHoldersSave
    case whileRestoring
    /// Its `exec` stands still too, so no beat tells of the hang.
    case withItsHost
    /// Its hooks block the event loop for all of their 5 s.
    case blockingHooks
    /// Its event loop is blocked for three seconds in four.
    case busy
    /// It stands still for 8 s while its holders save.
    case stall

    private static let shards = 3
    /// The pool's size after a deploy, a doubling and a joint switch.
    private static let goals = [3, 6, 4]
    static let seeds = 0..<allCases.count * goals.count

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let (scene, goal) = (
            allCases[Int(seed) % allCases.count], goals[Int(seed) / allCases.count % goals.count]
        )
        var world = ProductWorld(seed: seed, hosts: 3, shards: shards, buckets: 16)
        world.hosted.execs = (0..<3).map { SimulatedExec(name: "host-\($0)", shards: 1) }
        (world.sink, world.hosted.discord.hasReactions) = (sink, true)
        world.note("\(scene)", "to \(goal) shards")
        world.run(seconds: 20)
        for host in 0..<3 { world.startExec(host) }
        world.run(seconds: 30)
        if let fault = scene.play(&world, goal: goal) { world.checker.fail("INV-19: \(fault)", world.now) }
        return world.outcome(seed: seed)
    }

    private var isHealthy: Bool { [.blockingHooks, .busy, .stall].contains(self) }

    private func play(_ world: inout ProductWorld, goal: Int) -> String? {
        let (first, began) = (world.hosted.discord.events.count, world.now)
        let homes = (0..<Self.shards).map { shard in
            world.hosted.programs.first { $0.program.served == [shard] }?.at.host
        }
        prepare(&world)
        if goal == Self.shards {
            guard world.deploy() == isHealthy else { return "the deploy has the wrong result" }
            if !isHealthy, world.now - began > 45 { return "the deploy waits for a hung standby" }
        } else {
            world.resize(to: goal, .live)
            world.run(seconds: 200) { $0.runs(goal) }
            guard world.runs(goal) else { return "the resize does not end" }
        }
        world.run(seconds: 10)
        world.checkEvents(from: first, arePrompt: false)
        if isHealthy, world.facts.counts["starts"] != Self.shards + goal {
            return "a busy standby was replaced"
        }
        if isHealthy, self != .stall { return nil }
        // A holder beside the paused `exec` is told nothing.
        let stranded = world.hosted.execs.firstIndex { $0.pausedUntil > 0 }
        let waits = world.hosted.discord.events[first...].compactMap { event, handledAt in
            homes[event.guild % Self.shards] == stranded ? nil : handledAt.map { $0 - event.at }
        }
        let longest = waits.max() ?? 0
        world.note("waits", "up to \(longest) ms")
        let isPrompt = [.beforeSwitch, .whileHoldersSave, .stall].contains(self)
        return longest > (isPrompt ? SimulatedDiscord.deadline : 7_500)
            ? "an event has waited for \(longest) ms" : nil
    }

    private func prepare(_ world: inout ProductWorld) {
        switch self {
        case .beforeSwitch:
            // In a resize, the switch waits for the other standbys. In a deploy, it waits for a reconnect.
            (world.hosted.flaw, world.hosted.code.loadSpan) = ((0, world.hosted.code, 1), 3_000)
            world.hosted.ambush = (
                .loaded,
                { world, standby in
                    world.hosted[standby]?.isHung = true
                    if world.record?.formerShards == nil {
                        world.hosted.reconnectsUntil = world.milliseconds + 2_000
                    }
                }
            )
        case .whileHoldersSave, .stall:
            world.hosted.ambush = (
                .asked,
                { world, holder in
                    world.hosted[holder]?.saveDelay = 1_700
                    for (address, program) in world.hosted.programs
                    where program.isStandby && program.numbers == world.hosted[holder]?.numbers {
                        let end = self == .stall ? world.milliseconds + 8_000 : 0
                        world.hosted[address]?.blockedUntil = end
                        world.hosted[address]?.isHung = self != .stall
                    }
                }
            )
        case .whileRestoring: world.hosted.ambush = (.restoring, { $0.hosted[$1]?.isHung = true })
        case .withItsHost:
            world.hosted.ambush = (
                .restoring,
                { world, standby in
                    world.hosted[standby]?.isHung = true
                    world.hosted.execs[standby.host].pausedUntil = world.milliseconds + 15_000
                }
            )
        case .blockingHooks: world.hosted.code.restoreBlock = 5_000
        case .busy:
            // Each save outlasts a whole block.
            world.hosted.code.standbyBlock = 3_000
            for (holder, _) in world.hosted.programs { world.hosted[holder]?.code.hookSpan = 4_000 }
        }
    }
}
