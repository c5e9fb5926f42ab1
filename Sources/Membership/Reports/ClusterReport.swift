package import GossipCore

/// The report of a home about a cluster: its metrics, the counts that an error rate over several clusters needs,
/// and each Discord shard's state. `ClusterReport+Pages.swift` has its bytes.
package struct ClusterReport: Hashable, Sendable {
    /// `errorRate` is that of the two counts below.
    package let metrics: Metrics
    /// In the last 5 minutes, as the rates; `RateMeter` says more.
    package let commandErrors: Double
    package let commands: Double
    /// In the order of the view, each id once; at most 1,024.
    package internal(set) var shards: [DiscordShard]
    /// When the home heard the cluster last, by the home's clock.
    package internal(set) var lastSeen: WallTime
    /// False where the bot has sent no snapshot to this home yet. Then all is zero, unless another home knew
    /// more.
    let isMeasured: Bool
    package internal(set) var sources = MetricSources()

    /// Of a bot that only showed that it is there.
    init(unmeasuredAt lastSeen: WallTime) {
        self.init(
            metrics: Metrics(), commandErrors: 0, commands: 0, shards: [], lastSeen: lastSeen,
            isMeasured: false)
    }

    /// The same, of a cluster that was heard again and told nothing new.
    func seen(at lastSeen: WallTime) -> ClusterReport {
        var report = self
        report.lastSeen = lastSeen
        return report
    }

    /// The first figures of a process that has taken over without a gap. Those that it cannot know yet stay as they were.
    func continuing(_ former: ClusterReport) -> ClusterReport {
        guard metrics.shardsUp > 0, former.metrics.shardsUp > 0, lastSeen.age(of: former.lastSeen) < 60_000
        else { return self }
        var values = metrics
        for rate in [\Metrics.interactionsRate, \.ratelimitsRate] where former.metrics[keyPath: rate] > 0 {
            values[keyPath: rate] = former.metrics[keyPath: rate]
        }
        for level in [\Metrics.latencySeconds, \.durationP95Seconds] where values[keyPath: level] == 0 {
            values[keyPath: level] = former.metrics[keyPath: level]
        }
        let counts = commands == 0 ? former : self
        var report = ClusterReport(
            metrics: values, commandErrors: counts.commandErrors, commands: counts.commands, shards: shards,
            lastSeen: lastSeen)
        report.sources = sources
        if values.durationP95Seconds > 0 { report.sources.unreported.remove(.durationP95) }
        return report
    }

    package init(
        metrics: Metrics, commandErrors: Double, commands: Double, shards: [DiscordShard],
        lastSeen: WallTime,
        isMeasured: Bool = true
    ) {
        var metrics = metrics
        metrics.errorRate = .errorRate(errors: commandErrors, commands: commands)
        self.metrics = metrics
        self.commandErrors = commandErrors
        self.commands = commands
        self.shards = shards
        self.lastSeen = lastSeen
        self.isMeasured = isMeasured
        if !isMeasured { sources.unreported = .all }
    }
}
