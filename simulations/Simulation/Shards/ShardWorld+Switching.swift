import GossipCore
import Membership
import Sharding

// Bots that change to another number of shards while they run. Discord's clock shows the true time.
extension ShardWorld {
    /// What the bot says about this with its next beat.
    func report(of bot: Int) -> SessionReport {
        var report = SessionReport()
        if bots[bot].canSwitch { report.switching = bots[bot].switching }
        return report
    }

    /// Does what the answer to a beat says.
    mutating func follow(_ order: Switching.Order, _ bot: Int) {
        guard let shard = bots[bot].shard else { return }
        let isStandby = bots[bot].switching.shards == 0
        switch order {
        case .prepare(let shards):
            guard bots[bot].switching.readyFor != shards, bots[bot].preparesFor != shards else { return }
            bots[bot].preparesFor = shards
            bots[bot].isIdentified = false
            schedule(.bot(bot, turn: bots[bot].turn, .identify), after: milliseconds(100..<1_000))
        case .now where isStandby:
            begin(bot, shard, at: time)
        case .now:
            let next = bots[bot].switching.readyFor
            guard next > 0 else { return }
            // Five seconds ahead, so that the standbys hear of it before.
            begin(bot, ShardChecker.Shard(number: shard.number, count: Int(next)), at: time + 5_000_000_000)
        case .at(let milliseconds):
            if isStandby { begin(bot, shard, at: milliseconds * 1_000_000) }
        case .leave: bots[bot].isLeaving = true
        case .step: preconditionFailure("only hosts get steps")
        }
    }

    /// The bot has a permit to identify.
    mutating func identifiedForNext(_ bot: Int) {
        if bots[bot].preparesFor > 0 { bots[bot].switching.readyFor = bots[bot].preparesFor }
    }

    /// The bot handles the events of a shard from a time on, and says so from now on.
    private mutating func begin(_ bot: Int, _ shard: ShardChecker.Shard, at time: UInt64) {
        let start = time / 1_000_000 * 1_000_000
        bots[bot].switching = Switching(shards: UInt64(shard.count))
        bots[bot].switching.since = start / 1_000_000
        bots[bot].preparesFor = 0
        bots[bot].next = (shard, start)
        facts.count("live changes")
        schedule(.bot(bot, turn: bots[bot].life, .changes), after: start - min(start, self.time))
    }

    /// The time has come, or is over already.
    mutating func change(_ bot: Int) {
        guard let next = bots[bot].next else { return }
        bots[bot].next = nil
        bots[bot].shard = next.shard
        // It has stopped, and starts with this shard if a late 204 lets it run on.
        if case .waiting = bots[bot].state { return }
        checker.stops(bot, at: next.start)
        checker.starts(bot, next.shard, at: time, since: next.start)
    }
}
