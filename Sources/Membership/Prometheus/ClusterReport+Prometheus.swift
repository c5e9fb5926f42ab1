import GossipCore

extension ClusterReport {
    /// What Prometheus knows of a cluster.
    /// - Parameters:
    ///   - values: finite, and without the error rate.
    ///   - commands: of the last 5 minutes.
    package init(
        scraped values: [MetricSet: Double], commands: (all: Double, failed: Double)?, shards: [DiscordShard]
    ) {
        var metrics = Metrics()
        for field in MetricSet.fields { metrics[keyPath: field.value] = values[field.metric] ?? 0 }
        self.init(
            metrics: metrics, commandErrors: commands?.failed ?? 0, commands: commands?.all ?? 0,
            shards: Self.merged(shards),
            lastSeen: WallTime(milliseconds: 0))
        sources.prometheus = values.keys.reduce(commands == nil ? [] : .errorRate) { $0.union($1) }
    }

    /// This pushed report with each value that Prometheus has.
    func overlaid(with scraped: ClusterReport) -> ClusterReport {
        let taken = scraped.sources.prometheus
        guard !taken.isEmpty else { return self }
        var metrics = metrics
        for field in MetricSet.fields where taken.contains(field.metric) {
            metrics[keyPath: field.value] = scraped.metrics[keyPath: field.value]
        }
        let counts = taken.contains(.errorRate) ? scraped : self
        var report = ClusterReport(
            metrics: metrics, commandErrors: counts.commandErrors, commands: counts.commands,
            shards: Self.merged(shards + scraped.shards),
            lastSeen: lastSeen)
        (report.sources.prometheus, report.sources.unreported) = (
            taken, sources.unreported.subtracting(taken)
        )
        return report
    }

    /// This report without the values from Prometheus, which must not outlive their freshness.
    var pushedOnly: ClusterReport {
        guard !sources.prometheus.isEmpty else { return self }
        var blank = ClusterReport(scraped: [:], commands: nil, shards: [])
        blank.sources.prometheus = sources.prometheus
        var report = overlaid(with: blank)
        if sources.prometheus.contains(.shardsUp) { report.shards = [] }
        (report.sources.prometheus, report.sources.unreported) = (
            [], sources.unreported.union(sources.prometheus)
        )
        return report
    }

    /// In the order of the view. Of two entries for one shard the later one wins, unless it lacks a latency.
    private static func merged(_ shards: [DiscordShard]) -> [DiscordShard] {
        var list = ShardList()
        for shard in shards {
            list.setUp(shard.isUp, id: shard.id)
            if let latency = shard.latencySeconds { list.setLatency(latency, id: shard.id) }
        }
        return list.shards
    }
}
