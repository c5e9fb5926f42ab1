import GossipCore

/// Makes the reports of one cluster, at its home.
struct Reporter: Sendable {
    private var meter = RateMeter()
    private var pace = ReportPace()
    /// Reports made in this run.
    private var sequence: UInt64 = 0
    /// What the bot pushed last.
    private var pushed: ClusterReport?
    /// The pages of what Prometheus said last, and until when each counts.
    private var scraped: [(page: ReportPage, until: Instant)] = []
    /// Whether news waits for its turn.
    private(set) var isWaiting = false

    /// The earliest instant at which the next report may leave.
    func due(interval: Instant.Span) -> Instant { pace.due(interval: interval) }

    /// Takes a heartbeat. One without a snapshot repeats the former figures.
    /// - Parameter published: the newest report that left.
    mutating func take(_ digest: SnapshotDigest?, published: ClusterReport?, at moment: Moment) {
        if let digest {
            pushed = meter.report(of: digest, at: moment.now, lastSeen: moment.wall)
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

    mutating func take(scraped page: ReportPage, until end: Instant) {
        scraped = scraped.filter { $0.page.index != page.index } + [(page, end)]
        isWaiting = true
    }

    /// The report that waits, which leaves now.
    /// - Parameter claim: the stamp of the cluster's registration.
    mutating func publish(
        _ cluster: ClusterIdentity, _ claim: Stamp, at now: Instant, interval: Instant.Span
    ) -> [ReportRow] {
        guard isWaiting, let pushed else { return [] }
        isWaiting = false
        scraped.removeAll { $0.until < now }
        let report = ClusterReport(pages: scraped.map(\.page)).map(pushed.overlaid) ?? pushed
        pace.published(at: now, interval: interval)
        return rows(of: report, cluster, claim)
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
