import GossipCore
import Membership
import Operations
import Sharding

/// A week with daily peaks, growth and a leak, on hosts of unequal size. Each day has a deploy, and on the fourth a host is off
/// for an hour. An operator does what `doctor` and `/v1/scale` say.
struct WeekRun {
    private var bot: LoadWorld
    private var hosts = 3
    /// By shard and count: the host from which a rebalance has moved it today.
    private var origins: [[Int]: Int] = [:]
    /// Time is compressed so far that a peak still outlasts the patience of `--grow-to`.
    private let hourSeconds = 150

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        var random = SeededGenerator(seed: ~seed)
        let machines = [3_000, 5_000, 8_000, 6_000, 6_000].map {
            LoadWorld.Machine(Double($0 + random.below(1_000)), processors: Double($0 / 1_000))
        }
        var run = WeekRun(
            bot: LoadWorld(
                seed: seed, machines, running: 3, shards: 6, guildMemory: 3_000, memoryLimit: 1_400,
                growsTo: 24, sink: sink))
        run.bot.leaks[random.below(6)] = 80 / Double(run.hourSeconds)
        for hour in 0..<168 where run.bot.world.checker.violation == nil {
            run.play(hour, victim: Int(seed % 3))
        }
        run.finish()
        return run.bot.world.outcome(seed: seed)
    }

    private mutating func play(_ hour: Int, victim: Int) {
        let (first, end) = (bot.world.hosted.discord.events.count, bot.world.now + Double(hourSeconds))
        let (size, peak) = (1 + Double(hour) / 168, min(max(Double(8 - abs(hour % 24 - 16)) / 5, 0), 1))
        (bot.guildMemory, bot.work) = (3_000 * size * (1 + peak / 5), 2.2 * size * (1 + peak))
        if hour % 24 == 0 { origins = [:] }
        if hour == 88 { bot.world.cutPower(of: victim) }
        if hour == 89 { bot.world.powerOn(victim) }
        if hour % 24 == 10 {
            let (isDone, text) = bot.perform(.restart(application: ProductWorld.applicationName, shard: nil))
            bot.expect(isDone, "the deploy succeeds: \(text)")
        }
        bot.run(seconds: max(Int(end - bot.world.now), 30))
        followAdvice()
        let dark = bot.world.hosted.discord.darkSeconds(from: first, at: bot.world.milliseconds).max() ?? 0
        bot.world.facts.count("dark seconds", dark)
        bot.expect(dark <= (hour == 88 ? 25 : 0), "no guild is dark for \(dark) s")
    }

    private var homes: [[Int]: Int] {
        Dictionary(
            bot.world.hosted.programs.filter { !$1.served.isEmpty }.map { ($1.numbers + [$1.count], $0.host) }
        ) { $1 }
    }

    private mutating func followAdvice() {
        let running = bot.world.hosted.execs.count { $0.host != nil }
        let wished = bot.pool?.wishedHosts ?? running
        bot.expect(wished >= running, "a growing bot gives no host back")
        if wished > hosts, hosts < bot.machines.count {
            bot.world.note("hosts added")
            bot.world.startExec(hosts)
            hosts += 1
        }
        guard (bot.text(of: .balance) + bot.text(of: .memory)).contains("Run member-agent rebalance") else {
            return
        }
        let before = homes
        bot.perform(.rebalance(application: ProductWorld.applicationName))
        for (cluster, host) in homes where before[cluster] != host {
            bot.expect(origins[cluster] != host, "no cluster moves back on the same day")
            origins[cluster] = before[cluster]
            bot.world.facts.count("moves")
        }
    }

    private mutating func finish() {
        bot.world.facts.count("identifies", bot.world.checker.identifies.count)
        bot.world.facts.count("MiB of the largest process", Int(bot.largestMemory))
        bot.expect(
            bot.pool?.size?.shards == 12 && bot.pool?.load.lagging.isEmpty == true,
            "the pool has grown until nothing lags")
        bot.expect(bot.largestMemory < 1_550, "no process gets far over the limit")
    }
}
