import GossipCore
import Operations
import Sharding

/// INV-19 while each session gets the events of each guild late by its own number of seconds: a deploy, a doubling and a
/// joint switch, between adapters with and without ages (docs/internals/switching.md).
enum DisorderScene {
    private static let shards = 8
    private static let goals = [8, 16, 12]
    static let seeds = 0..<4 * goals.count

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let (hadAges, hasAges, goal) = (seed & 1 == 0, seed & 2 == 0, goals[Int(seed / 4) % goals.count])
        var world = ProductWorld(seed: seed, hosts: 3, shards: shards, buckets: 16)
        world.hosted.execs = (0..<3).map { SimulatedExec(name: "host-\($0)", shards: 2) }
        (world.sink, world.hosted.discord.hasReactions) = (sink, true)
        (world.hosted.code.disorderMax, world.hosted.code.hasAges) = (4_500, hadAges)
        world.run(seconds: 20)
        for host in 0..<3 { world.startExec(host) }
        world.run(seconds: 60)
        let first = world.hosted.discord.events.count
        world.hosted.code.hasAges = hasAges
        if goal != shards {
            world.resize(to: goal, .live)
            world.run(seconds: 200) { $0.runs(goal) }
        }
        if !(goal == shards ? world.deploy() : world.runs(goal)) {
            world.checker.fail("INV-19: the standbys have not taken over", world.now)
        }
        let end = world.hosted.discord.events.count
        world.run(seconds: 10)
        let lost = world.hosted.discord.events[first..<end].count { $0.handledAt == nil }
        if lost > 0 { world.checker.fail("INV-19: \(lost) events have no handler", world.now) }
        if hadAges, hasAges, let count = world.facts.counts["handled after the save"] {
            world.checker.fail("INV-19: the saved state lacks \(count) messages", world.now)
        }
        return world.outcome(seed: seed)
    }
}
