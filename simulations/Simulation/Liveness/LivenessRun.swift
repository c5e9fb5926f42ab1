import GossipCore
import Membership
import Sharding

/// Draws faults and resizes from a seed, and holds each to its bound in docs/invariants.md (INV-16).
package enum LivenessRun {
    /// One seed in this many runs for three days.
    private static let daysEvery: UInt64 = 1_000

    package static func run(seed: UInt64, sink: ((String) -> Void)? = nil) -> ShardOutcome {
        let isLong = seed % daysEvery == 0
        let shards = isLong ? 4 : 2 + Int(seed % 2)
        var world = LivenessWorld(
            seed: seed, shards: shards, buckets: seed % 5 == 1 ? 2 : 1,
            hasToken: seed / daysEvery % 2 == 0 && isLong)
        world.sink = sink
        world.addBots(upTo: isLong ? shards : shards + 1)
        world.settle(within: 60)
        if isLong {
            world.crashLoop(days: 3)
        } else {
            for _ in 0..<2 { world.breakBot() }
            for _ in 0..<2 { world.resize() }
            if world.random.below(3) == 0 { world.breakDiscord() } else { world.breakBot() }
        }
        return ShardOutcome(
            seed: seed, violation: world.checker.violation, facts: world.facts, digest: world.digest)
    }
}

extension LivenessWorld {
    /// Runs until every guild has a bot again, and a little longer.
    mutating func settle(within bound: Double) {
        checker.bound = bound
        run(seconds: bound + 1) {
            $0.checker.isAllServed && !$0.bots.contains { $0.fault != nil && $0.run != nil }
        }
        run(seconds: Double(8 + random.below(5)))
    }

    fileprivate mutating func breakBot() {
        let holders = bots.indices.filter { bots[$0].serves != nil }
        guard !holders.isEmpty else { return }
        let bot = holders[random.below(holders.count)]
        // A restarted bot without a name does not get its shard back, which is the same as being killed.
        let faults = bots[bot].instance == nil ? [.refused, .hangs, .killed] : GatewayBot.Fault.allCases
        let fault = faults[random.below(faults.count)]
        note("bot \(fault)")
        bots[bot].fault = (fault, now)
        if fault == .killed || fault == .neverStarts { bots[bot].restart(at: now) }
        var bound: Double = fault == .killed ? 80 : fault == .neverStarts ? 135 : 45
        checker.bound = bound
        if random.below(4) == 0, let coordinator {
            let delay = Double(random.below(25))
            run(seconds: delay)
            note("coordinator restarts")
            restart(coordinator)
            // Its successor begins anew. If it inherits a lease whose bot has left, that must expire.
            bound = delay + 15 + max(bound, 80)
        }
        settle(within: bound)
        if bots[bot].run != nil, bots[bot].fault != nil {
            checker.fail("INV-16: the faulty bot keeps its shard", now)
        }
        if fault == .refused || fault == .neverStarts, random.below(2) == 0 {
            note("broken spares")
            addBots(upTo: (record?.size?.shards ?? 0) + 1)
        } else {
            (bots[bot].fault, bots[bot].hasFailed) = (nil, false)
        }
    }

    fileprivate mutating func resize() {
        guard let size = record?.size?.shards else { return }
        let shrinks = size % 2 == 0 && random.below(3) == 0
        let (next, mode): (Int, ResizeMode) =
            shrinks ? (size / 2, .stepwise) : (size * 2, random.below(2) == 0 ? .live : .stepwise)
        note("resize \(mode)")
        addBots(upTo: next + 1)
        // In a live resize, standbys keep their events until they hear when to begin.
        checker.bound = mode == .live ? 5 : 20
        resize(to: next, mode)
        run(seconds: 4)
        run(seconds: Double(60 + 15 * max(size, next))) { $0.record?.formerShards == nil }
        if record?.formerShards != nil || record?.size?.shards != next {
            checker.fail("INV-16: the resize does not end", now)
        }
        settle(within: checker.bound)
    }

    /// Nothing may move while Discord is down or refuses the bot, and all shards must come back afterwards.
    fileprivate mutating func breakDiscord() {
        let size = record?.size?.shards ?? 0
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

    mutating func note(_ event: String) {
        facts.count(event)
        sink?("\(now) \(event)")
    }
}
