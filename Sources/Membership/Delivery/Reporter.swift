import GossipCore

/// Makes the reports of one cluster, at its home.
struct Reporter: Sendable {
    private var meter = RateMeter()
    private var pace = ReportPace()
    /// Of the further reports that `publishChange` makes.
    private var changePace = ReportPace()
    /// How many shards were up in the snapshot that left last.
    private var shardsUp: Double?
    /// Reports made in this run.
    private var sequence: UInt64 = 0
    /// What the bot pushed last.
    private var pushed: ClusterReport?
    /// When the last snapshot came; nil if none did in this run.
    private var snapshotAt: Instant?
    /// The pages of what Prometheus said last, and when each came.
    private var scraped: [(page: ReportPage, at: Instant)] = []
    /// Whether news waits for its turn.
    private(set) var isWaiting = false

    /// The earliest instant at which the next report may leave.
    func due(interval: Instant.Span) -> Instant { pace.due(interval: interval) }

    /// Takes a heartbeat. One without a snapshot repeats the former figures.
    /// - Parameter published: the newest report that left.
    mutating func take(_ digest: SnapshotDigest?, published: ClusterReport?, at moment: Moment) {
        if let digest {
            pushed = meter.report(of: digest, at: moment.now, lastSeen: moment.wall)
            if digest.isHosted, meter.isWarmingUp, let published {
                pushed = pushed?.continuing(published.pushedOnly)
            }
            snapshotAt = moment.now
        } else {
            let former = pushed.flatMap { $0.isMeasured ? $0 : nil } ?? published?.pushedOnly
            pushed = former?.seen(at: moment.wall) ?? ClusterReport(unmeasuredAt: moment.wall)
        }
        isWaiting = true
    }

    /// A registration is the first sign of life, so values from Prometheus need not wait for a heartbeat.
    mutating func onRegistration(published: ClusterReport?, at wall: WallTime) {
        pushed = (pushed ?? published?.pushedOnly)?.seen(at: wall) ?? ClusterReport(unmeasuredAt: wall)
    }

    mutating func take(scraped page: ReportPage, at now: Instant) {
        scraped = scraped.filter { $0.page.index != page.index } + [(page, now)]
        isWaiting = true
    }

    /// The report that waits, which leaves now.
    /// - Parameter claim: the stamp of the cluster's registration.
    mutating func publish(
        _ cluster: ClusterIdentity, _ claim: Stamp, at now: Instant, interval: Instant.Span
    ) -> [ReportRow] {
        guard isWaiting, let pushed else { return [] }
        pace.published(at: now, interval: interval)
        return rows(of: release(pushed, at: now, interval: interval), cluster, claim)
    }

    /// The same before its turn, if the number of connected shards has changed. Otherwise the totals would miss a
    /// shard that has moved, or count it twice. Such reports have a pace of their own.
    mutating func publishChange(
        _ cluster: ClusterIdentity, _ claim: Stamp, at now: Instant, interval: Instant.Span
    ) -> [ReportRow]? {
        guard let pushed, let shardsUp, shardsUp != pushed.metrics.shardsUp,
            changePace.due(interval: interval) <= now
        else { return nil }
        changePace.published(at: now, interval: interval)
        return rows(of: release(pushed, at: now, interval: interval), cluster, claim)
    }

    private mutating func release(_ pushed: ClusterReport, at now: Instant, interval: Instant.Span)
        -> ClusterReport
    {
        (isWaiting, shardsUp) = (false, pushed.metrics.shardsUp)
        // Values count for three readings, so one or two may be lost.
        scraped.removeAll { $0.at + interval.asPrometheusPeriod * 3 < now }
        return overlay(pushed, interval: max(interval, interval.asPrometheusPeriod))
    }

    /// Adds the values from Prometheus, except where the last snapshot knows better (docs/reference/prometheus.md).
    private func overlay(_ pushed: ClusterReport, interval: Instant.Span) -> ClusterReport {
        guard let sample = ClusterReport(pages: scraped.map(\.page)),
            let readAt = scraped.first(where: { $0.page.index == 0 })?.at
        else { return pushed }
        var kept: MetricSet = []
        // The sample was taken at `readAt - sampleAge`, which may be before this clock's zero.
        if let snapshotAt = snapshotAt.map({ $0 + sample.sampleAge }) {
            // A scrape can catch a reconnect of a second, so the states are the bot's for as long as it sends snapshots.
            if readAt < snapshotAt + interval * 3 { kept.insert(.shardsUp) }
            if readAt + interval < snapshotAt { kept.formUnion([.latency, .guilds, .cachedUsers, .uptime]) }
        }
        return pushed.overlaid(with: sample, keeping: kept)
    }

    /// Numbers a report, and cuts it into pages.
    mutating func rows(
        of report: ClusterReport, _ cluster: ClusterIdentity, _ claim: Stamp
    ) -> [ReportRow] {
        sequence += 1
        let version = ReportVersion(claim: claim, sequence: sequence)
        return report.encode().map { ReportRow(identity: cluster, version: version, page: $0) }
    }
}
