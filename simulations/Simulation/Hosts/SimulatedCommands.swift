import GossipCore
import Sharding

/// The commands of one program, as its adapter counts them (docs/reference/channel.md, Outcomes).
struct SimulatedCommands {
    struct Plan {
        var perMinute = 0
        var failingPercent = 0
    }

    private var random: SeededGenerator
    private var pending: [(hasFailed: Bool, dueAt: UInt64)] = []
    private var tally = CommandTally()
    private var told: (tally: CommandTally, at: UInt64)?

    init(seed: UInt64) { random = SeededGenerator(seed: seed) }

    /// Call it every 100 ms.
    /// - Returns: the counters, if the adapter sends them now.
    mutating func step(_ plan: Plan, isActive: Bool, at now: UInt64) -> CommandTally? {
        for _ in 0..<(isActive && plan.perMinute > 0 ? 10 : 0) where random.below(6_000) < plan.perMinute {
            pending.append((random.below(100) < plan.failingPercent, now + 3_000))
        }
        while let first = pending.first, first.dueAt <= now {
            tally = tally + CommandTally(commands: 1, failed: pending.removeFirst().hasFailed ? 1 : 0)
        }
        guard told.map({ $0.tally != tally && now - $0.at >= 1_000 }) ?? true else { return nil }
        told = (tally, now)
        return tally
    }
}
