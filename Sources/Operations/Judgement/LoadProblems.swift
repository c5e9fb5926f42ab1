import GossipCore
import Membership
import Sharding

/// Lagging event loops and hosts that are full or empty, each with the remedy that helps (docs/operating/load.md).
struct LoadProblems {
    private let pool: ShardPool
    private let load: PoolLoad
    private let evidence: Evidence

    static func find(_ pool: ShardPool, _ evidence: Evidence) -> [Problem] {
        guard pool.holders.contains(where: { $0.report.load != nil }) else { return [] }
        let rules = LoadProblems(pool: pool, load: pool.load, evidence: evidence)
        let balance = rules.balance
        let remedy = balance?.remedy ?? "Add a host or bring one back, and then run \(rules.rebalance)."
        return [rules.memory(remedy) ?? balance ?? rules.fullness(remedy), rules.limit, rules.lag(remedy)]
            .compactMap(\.self)
    }

    private var rebalance: Phrase { command("rebalance") }

    private func command(_ words: String) -> Phrase {
        "\(command: "member-agent " + words + (pool.name == ShardApplication.defaultName ? "" : " --application \(pool.name)"))"
    }

    private func names(_ hosts: [PoolLoad.Host]) -> Phrase { evidence.names(of: hosts.map(\.figures.node)) }

    private func names(_ clusters: [PoolLoad.Cluster]) -> Phrase {
        .list(
            clusters.map { cluster in
                evidence.blocks.first {
                    $0.block?.application == pool.application && $0.block?.shards == cluster.shards
                }.map { "\(cluster: $0)" } ?? "\(pool.name(of: cluster.shards))"
            })
    }

    private func memory(_ remedy: Phrase) -> Problem? {
        let short = load.hosts.filter { $0.lastingHeadroom < 0 && !$0.clusters.isEmpty }
        guard let worst = short.min(by: { $0.lastingHeadroom < $1.lastingHeadroom }) else { return nil }
        let figures = worst.figures.load
        let others = load.hosts.filter { $0.places > 0 }.map(\.lastingHeadroom).max() ?? 0
        let homeless = worst.clusters.filter { $0.report.load?.isSettled == false && $0.need.memory > others }
        let attempt: Phrase =
            homeless.isEmpty
            ? ""
            : "No host has room for \(names(homeless)) (\(homeless.reduce(0) { $0 + $1.need.memory }) MiB), so the best one tries. "
        return Problem(
            .memory, pool.name, .warning, "Memory is short at \(names(short))",
            why: """
                \(attempt)The clusters at \(names([worst])) need \(worst.memory) MiB. It has only \
                \(max(figures.usableMemory - figures.reserve, 0)) MiB for them, beside its reserve of \(figures.reserve) MiB.
                """, remedy: remedy)
    }

    private func fullness(_ remedy: Phrase) -> Problem? {
        guard load.isComplete, load.hosts.allSatisfy(\.isTight) else { return nil }
        return Problem(
            .memory, pool.name, .notice, "All hosts\(PoolProblems.suffix(pool)) are nearly full",
            why:
                "The emptiest has \(load.hosts.map(\.lastingHeadroom).max() ?? 0) MiB left for a standby or a failover.",
            remedy: remedy)
    }

    private var limit: Problem? {
        let over = load.clusters.filter { $0.report.load?.isOverLimit == true }
        let hopeless = over.filter { $0.report.load?.hasOutgrownLimit == false }
        guard let first = hopeless.first ?? over.first, let figures = first.report.load,
            !hopeless.isEmpty || pool.health.standbys.count == 0
        else { return nil }
        let restart: Phrase = "run \(command("restart --shard \(first.shards[0]) --no-standby"))"
        let (why, remedy): (Phrase, Phrase) =
            if !hopeless.isEmpty {
                (
                    "It had \(figures.freshMemory) MiB right after its start, so a new process would not help.",
                    "Raise --max-memory, or give each process fewer guilds."
                )
            } else if !first.report.hasGate {
                ("Without an adapter, no standby can replace it.", "Add the adapter, or \(restart).")
            } else if !load.hosts.contains(where: {
                $0.places > 0 && $0.figures.headroom >= first.need.memory
            }) {
                (
                    "No host has room for a standby of \(first.need.memory) MiB beside its reserve.",
                    "\(load.hosts.contains { $0.places > 0 } ? "Add memory or a host" : "Raise --processes"), or \(restart)."
                )
            } else {
                (
                    "Its next standby has to wait: the last ones failed or outgrew the limit quickly, or half of today's identifies are used.",
                    "Read the bot's log. Fix the leak, or raise --max-memory."
                )
            }
        return Problem(
            .memoryLimit, pool.name, .warning,
            "\(names(over)) \(over.count == 1 ? "is" : "are") over --max-memory",
            why:
                "\(names([first])) has \(figures.memory) MiB, and the limit is \(figures.memoryLimit) MiB. \(why)",
            remedy: remedy)
    }

    /// Where more shards would help, `PoolProblems` says so.
    private func lag(_ relief: Phrase) -> Problem? {
        let lagging = load.lagging
        guard !lagging.isEmpty, pool.resize == nil, !load.lacksShards || pool.health.hasGrownInVain else {
            return nil
        }
        let busy = load.hosts.filter {
            $0.isBusy && $0.clusters.count(where: \.report.hasSlowLoop) * 2 > $0.clusters.count
        }
        let (why, remedy): (Phrase, Phrase) =
            if load.lacksShards {
                (
                    "The last growth has not helped, so no more shards are wished.",
                    "Look for code that blocks the event loop."
                )
            } else if !busy.isEmpty {
                (
                    "The processors of \(names(busy)) are busy. The bot takes \(busy.reduce(0) { $0 + $1.need.processor } * 100 / max(busy.reduce(0) { $0 + $1.figures.load.processor }, 1)) % of them.",
                    relief
                )
            } else {
                (
                    "The other clusters keep up, so more shards would hardly help.",
                    "Look there for a very active guild, or for a job that blocks the event loop."
                )
            }
        return Problem(
            .load, pool.name, .warning, "The event loop lags in \(names(lagging))",
            why: "\(Self.delay(of: lagging)) \(why)", remedy: remedy)
    }

    static func delay(of lagging: [PoolLoad.Cluster]) -> Phrase {
        let tenths = Int((lagging.compactMap(\.report.loopDelay).max() ?? 0) / 100_000)
        return "Events wait up to \(tenths / 10).\(tenths % 10) s for the event loop."
    }

    private var balance: Problem? {
        let strained = load.hosts.filter { $0.isTight || $0.isBusy && !load.areAllFull }
        let empty = load.hosts.filter {
            $0.clusters.isEmpty && $0.figures.load.outdatedHosts + $0.figures.load.failingHosts == 0
        }
        guard !strained.isEmpty || !empty.isEmpty, load.isComplete, pool.resize == nil,
            pool.firstDarkShard == nil, pool.health.standbys.count == 0,
            let move = StandbyPlan(pool, closed: [], level: evidence.picture.meshLevel).balancing(movesMax: 1)
                .first
        else { return nil }
        let source = strained.first { $0.figures.node == move.process[0].home }
        guard source != nil || empty.contains(where: { $0.figures.node == move.to }) else { return nil }
        let target = evidence.name(of: move.to)
        return Problem(
            .balance, pool.name, source == nil ? .notice : .warning,
            source.map {
                "\(names([$0])) is \($0.isTight ? "nearly full" : "busy"), while \(target) has room"
            } ?? "\(target) runs no cluster\(PoolProblems.suffix(pool))",
            why: source.map {
                "\(names([$0])) has \($0.figures.load.freeMemory) of \($0.figures.load.memory) MiB free, and its processors are \($0.busyPercent) % busy."
            } ?? "Clusters that run well do not move by themselves.",
            remedy: "Run \(rebalance).")
    }
}
