package import GossipCore

extension ClusterReport {
    /// What Prometheus knows of a cluster.
    /// - Parameters:
    ///   - values: finite, and without the error rate.
    ///   - commands: of the last 5 minutes.
    ///   - age: of the last scrape, by Prometheus's clock.
    package init(
        scraped values: [MetricSet: Double], commands: (all: Double, failed: Double)?, shards: [DiscordShard],
        age: Instant.Span = .zero
    ) {
        var metrics = Metrics()
        for field in MetricSet.fields { metrics[keyPath: field.value] = values[field.metric] ?? 0 }
        self.init(
            metrics: metrics, commandErrors: commands?.failed ?? 0, commands: commands?.all ?? 0,
            shards: Self.merged(shards),
            lastSeen: WallTime(milliseconds: UInt64(max(0, age.nanoseconds / 1_000_000))))
        sources.prometheus = values.keys.reduce(commands == nil ? [] : .errorRate) { $0.union($1) }
    }

    /// The age of a scraped report. It travels in place of `lastSeen`, which release 0.4.0 sets to zero and ignores.
    var sampleAge: Instant.Span { .milliseconds(Int(min(lastSeen.milliseconds, 86_400_000))) }

    /// This pushed report with the values that Prometheus has.
    /// - Parameter kept: the metrics for which a pushed value wins, if there is one. `shardsUp` includes each shard's state,
    ///   and `latency` each shard's latency.
    func overlaid(with scraped: ClusterReport, keeping kept: MetricSet) -> ClusterReport {
        guard !scraped.sources.prometheus.isEmpty else { return self }
        var present = MetricSet.all.subtracting(sources.unreported)
        if !shards.isEmpty { present.insert(.shardsUp) }
        let kept = kept.intersection(present)
        let taken = scraped.sources.prometheus.subtracting(kept)
        var report = replacing(taken, from: scraped)
        if taken.contains(.shardsUp) {
            report.shards = Self.merged(shards + scraped.shards)
        } else if taken.contains(.latency) {
            let latencies = Dictionary(scraped.shards.map { ($0.id, $0.latencySeconds) }) { $1 }
            for (index, shard) in shards.enumerated() {
                report.shards[index].latencySeconds =
                    latencies[shard.id].flatMap(\.self) ?? shard.latencySeconds
            }
        }
        (report.sources.prometheus, report.sources.unreported) = (
            taken, sources.unreported.subtracting(taken)
        )
        return report
    }

    /// This report without the values from Prometheus, which must not outlive their freshness.
    var pushedOnly: ClusterReport {
        guard !sources.prometheus.isEmpty else { return self }
        var report = replacing(
            sources.prometheus, from: ClusterReport(scraped: [:], commands: nil, shards: []))
        if sources.prometheus.contains(.shardsUp) { report.shards = [] }
        if sources.prometheus.contains(.latency) {
            for index in report.shards.indices { report.shards[index].latencySeconds = nil }
        }
        report.sources.unreported = sources.unreported.union(sources.prometheus)
        return report
    }

    /// Whether a coordinator may act on the states of its shards. A sample from Prometheus must not move a shard, and
    /// neither must an old heartbeat that is repeated with each new sample.
    func hasPushedStates(after former: ClusterReport?) -> Bool {
        guard !sources.prometheus.contains(.shardsUp) else { return false }
        guard let former, former.lastSeen == lastSeen,
            !sources.prometheus.union(former.sources.prometheus).isEmpty
        else { return true }
        // A later page of the same heartbeat may bring further states.
        return !former.sources.prometheus.contains(.shardsUp)
            && !shards.elementsEqual(former.shards) { $0.id == $1.id && $0.isUp == $1.isUp }
    }

    private func replacing(_ taken: MetricSet, from other: ClusterReport) -> ClusterReport {
        var metrics = metrics
        for field in MetricSet.fields where taken.contains(field.metric) {
            metrics[keyPath: field.value] = other.metrics[keyPath: field.value]
        }
        let counts = taken.contains(.errorRate) ? other : self
        return ClusterReport(
            metrics: metrics, commandErrors: counts.commandErrors, commands: counts.commands, shards: shards,
            lastSeen: lastSeen)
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
