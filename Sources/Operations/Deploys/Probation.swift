import GossipCore
import Membership
import Sharding

/// Compares the commands of each new process with those of the process that it has replaced, until the deploy ends.
struct Probation: Sendable {
    private struct Cluster: Sendable {
        var comparison: CommandComparison
        var doubtedSince: Instant?
        /// nil unless the new process counts them.
        var commands: Int?
    }

    /// A cluster with fewer recent commands is compared with the whole pool.
    private static let baselineMin = 20
    /// The most by which a doubt prolongs a soak.
    private static let doubtSpan = Instant.Span.seconds(20)

    /// By their first shards.
    private var clusters: [Int: Cluster] = [:]
    private var poolBaseline: CommandTally?
    /// The first shards of the clusters whose soak must not end yet.
    private(set) var doubted: Set<Int> = []

    /// Whether commands were counted, but too few to show a bad version.
    var lacksTraffic: Bool {
        let results = clusters.values.compactMap { $0.commands.map($0.comparison.canTell) }
        return !results.isEmpty && !results.contains(true)
    }

    mutating func check(_ pool: ShardPool, _ scope: RestartScope, at now: Instant) throws(Fault) {
        let processes = ShardPool.processes(of: pool.sessions).compactMap { process in
            process[0].report.deploy.map {
                (holder: process[0], report: $0, isOld: scope.contains(process[0], isForced: false))
            }
        }
        let others = processes.filter(\.isOld).reduce(CommandTally()) { $0 + $1.report.recent }
        let wholePool = poolBaseline ?? others
        (poolBaseline, doubted) = (wholePool, [])
        for (holder, report, isOld) in processes where report.countsCommands {
            if isOld {
                let baseline =
                    report.recent.commands < min(Self.baselineMin, wholePool.commands)
                        && report.recent.failed == 0 ? wholePool : report.recent
                clusters[holder.shard] = Cluster(comparison: CommandComparison(baseline: baseline))
                continue
            }
            var cluster =
                clusters[holder.shard] ?? Cluster(comparison: CommandComparison(baseline: wholePool))
            let verdict = cluster.comparison.judge(report, others: others, at: now)
            if verdict == .worse {
                throw .failsCommands(
                    pool.label(of: [holder]), new: report.recent, old: cluster.comparison.baseline)
            }
            cluster.commands = report.total.commands
            if verdict == .doubtful || report.isQuiet {
                let since = cluster.doubtedSince ?? now
                cluster.doubtedSince = since
                if now - since < Self.doubtSpan { doubted.insert(holder.shard) }
            }
            clusters[holder.shard] = cluster
        }
    }
}
