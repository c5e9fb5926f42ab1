import GossipCore
import Membership
import Sharding

/// Draws faults and resizes from a seed, and holds each to its bound in docs/internals/invariants.md (INV-16).
enum LivenessRun {
    /// One seed in this many runs for three days.
    private static let daysEvery: UInt64 = 1_000

    static func run(seed: UInt64, sink: ((String) -> Void)? = nil) -> ShardOutcome {
        let isLong = seed % daysEvery == 0
        let shards = isLong ? 4 : 2 + Int(seed % 2)
        let isNamed = isLong || seed % 8 < 6
        // Days are only affordable on one host.
        var world = ProductWorld(
            seed: seed, hosts: isLong ? 1 : 4, shards: shards, buckets: seed % 5 == 1 ? 2 : 1,
            hasToken: seed / daysEvery % 2 == 0 && isLong)
        world.sink = sink
        if seed % 3 == 0 { world.mesh.lose(0.01) }
        world.run(seconds: 10)
        for _ in 0..<(isLong ? shards : shards + 1) {
            world.addProcess(at: world.random.below(world.hosts.count), isNamed: isNamed)
        }
        world.settle(within: 60)
        if isLong {
            world.crashLoop(days: 3)
        } else {
            for _ in 0..<2 { world.breakBot() }
            for _ in 0..<2 { world.resize() }
            if world.random.below(3) == 0 { world.breakDiscord() } else { world.breakBot() }
        }
        return world.outcome(seed: seed)
    }
}

extension ProductWorld {
    /// Runs until every guild has a bot again, and a little longer.
    mutating func settle(within bound: Double) {
        checker.bound = bound
        run(seconds: bound + 1) {
            $0.checker.isAllServed && !$0.bots.contains { $0.fault != nil && $0.run != nil }
        }
        run(seconds: Double(8 + random.below(5)))
    }

    /// A bot that serves a shard, and a fault for it.
    mutating func drawBotFault() -> (bot: Int, fault: GatewayBot.Fault)? {
        let holders = bots.indices.filter { bots[$0].serves != nil }
        guard let bot = holders.randomElement(using: &random) else { return nil }
        // A restarted bot without a name does not get its shard back, which is the same as being killed.
        let faults = bots[bot].instance == nil ? [.refused, .hangs, .killed] : GatewayBot.Fault.allCases
        return (bot, faults[random.below(faults.count)])
    }

    private mutating func addBots(upTo count: Int) {
        while bots.count(where: { $0.fault == nil }) < count {
            addProcess(at: random.below(hosts.count), isNamed: bots[0].instance != nil)
        }
    }

    fileprivate mutating func breakBot() {
        guard let (bot, fault) = drawBotFault() else { return }
        note("bot \(fault)")
        breakProcess(of: bot, fault)
        var bound = fault.bound
        checker.bound = bound
        if random.below(4) == 0, let coordinator {
            let delay = Double(random.below(25))
            run(seconds: delay)
            note("coordinator restarts")
            killNode(coordinator)
            startNode(coordinator)
            // Its successor begins anew. If it inherits a lease whose bot has left, that must expire.
            bound = delay + 15 + max(bound, 80)
        }
        settle(within: bound)
        if bots[bot].run != nil, bots[bot].fault != nil {
            checker.fail("INV-16: the faulty bot keeps its shard", now)
        }
        if fault == .refused || fault == .neverStarts, random.below(2) == 0 {
            note("broken spares")
            addBots(upTo: shards + 1)
        } else {
            repairProcess(of: bot)
        }
    }

    fileprivate mutating func resize() {
        let size = shards
        let shrinks = size % 2 == 0 && random.below(3) == 0
        let (next, mode): (Int, ResizeMode) =
            shrinks ? (size / 2, .stepwise) : (size * 2, random.below(2) == 0 ? .live : .stepwise)
        note("resize \(mode)")
        addBots(upTo: next + 1)
        // In a live resize, standbys keep their events until they hear when to begin.
        checker.bound = mode == .live ? 5 : 20
        resize(to: next, mode)
        run(seconds: 4)
        run(seconds: Double(60 + 15 * max(size, next))) { $0.record.map { $0.formerShards == nil } ?? false }
        if record?.formerShards != nil || record?.size?.shards != next {
            checker.fail("INV-16: the resize does not end", now)
        }
        settle(within: checker.bound)
    }

    /// Nothing may move while Discord is down or refuses the bot, and all shards must come back afterwards.
    fileprivate mutating func breakDiscord() {
        let size = shards
        let isFatal = size == 1 || random.below(2) == 0
        note(isFatal ? "fatal close codes" : "outages of Discord")
        let lives = bots.map(\.life)
        (closeCode, checker.bound) = (CloseCode(isFatal ? 4_014 : 4_000), .infinity)
        run(seconds: 90)
        if bots.map(\.life) != lives { checker.fail("INV-16: a shard was moved in vain", now) }
        closeCode = nil
        settle(within: Double(90 + 60 + 6 * size))
    }

    /// One bot crashes after each start, without a spare. The others restart in turn, which takes over 1,000 identifies.
    fileprivate mutating func crashLoop(days: Int) {
        (checker.excused, checker.bound) = (bots[0].serves, 45)
        bots[0].fault = (.crashLoops, now)
        for day in 1...days {
            for turn in 0..<480 {
                run(seconds: 180)
                bots[1 + turn % 3].restart(at: now)
            }
            facts.count(
                "identifies of crash loops on day \(day)",
                checker.identifies.count { $0.shard == checker.excused?.number })
            note("days")
        }
    }
}
