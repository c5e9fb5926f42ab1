import GossipCore
import Membership
import Operations
import Sharding

/// One scene for each rule of docs/operating/load.md. Three hosts run six clusters of 500 MiB.
enum LoadScene: CaseIterable {
    /// A host dies. One of the others has room for exactly one more cluster, or for none.
    case failover, fitsNowhere
    /// Each host has room for one standby, or for none.
    case tightDeploy, fullDeploy
    case tightResize
    /// All processes leak, and pass the limit together.
    case leak
    case lowLimit
    /// Each new process passes the limit within a minute.
    case quickLeak
    case spikeAndHotCluster
    case growth
    /// The code blocks, whatever the number of guilds.
    case vainGrowth
    case busyHost, unequalHosts
    /// One process is too large for a standby.
    case giant

    private static let name = ProductWorld.applicationName

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let scene = allCases[Int(seed) % allCases.count]
        let sizes: [Double] = scene == .unequalHosts ? [4_000, 4_000, 16_000] : [4_000, 4_000, 4_000]
        var bot = LoadWorld(
            seed: seed, sizes.map { .init($0) }, running: scene == .unequalHosts ? 2 : 3, shards: 6,
            guildMemory: 2_400,
            memoryLimit: [.leak: 700, .quickLeak: 700, .lowLimit: 400][scene] ?? 0, growsTo: 24, sink: sink)
        bot.world.note("\(scene)")
        let first = bot.world.hosted.discord.events.count
        scene.play(&bot)
        let dark = bot.world.hosted.discord.darkSeconds(from: first, at: bot.world.milliseconds).max() ?? 0
        bot.expect(
            dark <= ([.failover, .fitsNowhere, .fullDeploy, .giant].contains(scene) ? 25 : 0),
            "no guild is dark for \(dark) s")
        return bot.world.outcome(seed: seed)
    }

    private func play(_ bot: inout LoadWorld) {
        switch self {
        case .failover, .fitsNowhere: loseHost(&bot)
        case .tightDeploy, .fullDeploy, .tightResize: act(&bot)
        case .leak, .lowLimit, .quickLeak: passLimit(&bot)
        case .spikeAndHotCluster, .growth, .vainGrowth: lag(&bot)
        case .busyHost, .unequalHosts: rebalance(&bot)
        case .giant:
            bot.leaks[2] = 2_300
            bot.run(seconds: 1)
            bot.leaks = [:]
            bot.run(seconds: 25)
            let (isDone, text) = bot.perform(.restart(application: Self.name, shard: nil))
            bot.expect(
                isDone && bot.world.facts.counts["switches in steps"] == 5,
                "the others have standbys: \(text)")
        }
    }

    private static func leave(_ free: [Double], _ bot: inout LoadWorld) {
        for host in free.indices { bot.machines[host].otherMemory = 3_000 - free[host] }
        bot.run(seconds: 25)
    }

    private func loseHost(_ bot: inout LoadWorld) {
        Self.leave(self == .failover ? [3_000, 20, 3_000] : [700, 600, 3_000], &bot)
        bot.expect(
            bot.assessment?.judgement.margin.pools.first?.mayLoseHost == (self == .failover),
            "the margin tells whether the clusters fit")
        bot.world.cutPower(of: 2)
        bot.run(seconds: 40)
        bot.expect(
            bot.counts == (self == .failover ? [4, 2, 0] : [3, 3, 0]), "the clusters go to the best hosts")
        guard self == .fitsNowhere else { return }
        bot.expect(
            bot.text(of: .memory).contains("(500 MiB), so the best one tries") && bot.pool?.wishedHosts == 3,
            "a host is wished")
    }

    private func act(_ bot: inout LoadWorld) {
        Self.leave(
            self == .fullDeploy
                ? [450, 450, 450] : self == .tightDeploy ? [950, 950, 950] : [3_000, 20, 450], &bot)
        guard self == .tightResize else {
            let (isDone, text) = bot.perform(.restart(application: Self.name, shard: nil))
            return bot.expect(
                isDone && bot.starts == 12 && bot.counts == [2, 2, 2]
                    && text.contains("too little free memory") == (self == .fullDeploy),
                "the deploy succeeds: \(text)")
        }
        let refusal = bot.perform(.resize(application: Self.name, shards: 11, .live)).text
        bot.expect(refusal.contains("lack memory"), "a joint switch is refused: \(refusal)")
        bot.perform(.resize(application: Self.name, shards: 12, .live))
        bot.run(seconds: 200)
        bot.expect(bot.counts.reduce(0, +) == 12 && bot.pool?.resize == nil, "a doubling fits")
    }

    private func passLimit(_ bot: inout LoadWorld) {
        if self == .leak {
            bot.leaks = Dictionary(uniqueKeysWithValues: (0..<6).map { ($0, 250) })
            bot.run(seconds: 1)
            bot.leaks = [:]
            bot.run(seconds: 25)
            bot.expect(bot.starts == 7, "the first standby starts at once")
            bot.run(seconds: 200)
            return bot.expect(
                bot.starts == 12 && bot.standbysMax == 1 && bot.counts == [2, 2, 2],
                "they are replaced one by one, in place")
        }
        if self == .quickLeak { bot.leaks[0] = 4 }
        bot.run(seconds: self == .quickLeak ? 420 : 30)
        bot.expect(
            bot.starts == (self == .quickLeak ? 9 : 6) && !bot.text(of: .memoryLimit).isEmpty,
            "the limit is a problem, and no loop")
    }

    private func lag(_ bot: inout LoadWorld) {
        let everywhere = Dictionary(uniqueKeysWithValues: (0..<24).map { ($0, 2.0) })
        if self == .spikeAndHotCluster {
            bot.blocks = everywhere
            bot.run(seconds: 30)
            bot.expect(bot.pool?.wishedShards == 6 && bot.text(of: .load).isEmpty, "a spike triggers nothing")
            bot.blocks = [3: 2]
            bot.run(seconds: 60)
            return bot.expect(
                bot.pool?.wishedShards == 6 && bot.text(of: .load).contains("other clusters keep up"),
                "the hot cluster is named")
        }
        if self == .growth { bot.work = 7 } else { bot.blocks = everywhere }
        bot.run(seconds: 70)
        bot.expect(bot.pool?.wishedShards == 12, "more shards are wished")
        bot.run(seconds: 800)
        if self == .vainGrowth {
            // Neither a quiet night nor a new coordinator makes it forget.
            bot.blocks = [:]
            bot.run(seconds: 100)
            let host = bot.world.coordinator ?? 0
            bot.world.stopNode(host)
            bot.run(seconds: 10)
            bot.world.powerOn(host)
            bot.blocks = everywhere
            bot.run(seconds: 80)
        }
        bot.expect(bot.pool?.size?.shards == 12 && bot.pool?.wishedShards == 12, "the pool grows once")
        bot.expect(
            bot.text(of: .load).contains("has not helped") == (self == .vainGrowth), "its effect is judged")
    }

    private func rebalance(_ bot: inout LoadWorld) {
        if self == .busyHost {
            (bot.work, bot.machines[0].otherWork) = (4, 3.5)
        } else {
            bot.world.startExec(2)
        }
        bot.run(seconds: 90)
        bot.expect(
            bot.text(of: .balance).contains("rebalance") && bot.pool?.wishedShards == 6,
            "a rebalance is suggested")
        bot.perform(.rebalance(application: Self.name))
        let starts = bot.starts
        bot.run(seconds: 90)
        bot.perform(.rebalance(application: Self.name))
        bot.expect(self == .busyHost ? bot.counts[0] < 2 : bot.counts == [1, 1, 4], "it weighs the hosts")
        bot.expect(bot.starts == starts && bot.text(of: .balance).isEmpty, "nothing moves back")
    }
}
