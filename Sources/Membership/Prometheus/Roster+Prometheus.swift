package import GossipCore

// One node reads Prometheus, and sends each cluster's values to its home, which puts them into its reports (docs/prometheus.md).
extension Roster {
    mutating func distribute(scraped values: [(identity: String, report: ClusterReport)], at now: Instant) {
        var byHome: [NodeID: [ReportRow]] = [:]
        for (identity, report) in values {
            guard let index = clusters.shown(identity) else { continue }
            let version = ReportVersion(claim: clusters[index].claim, sequence: 0)
            byHome[clusters[index].home, default: []] += report.encode().map {
                ReportRow(identity: clusters[index].identity, version: version, page: $0)
            }
        }
        reports.take(scraped: byHome.removeValue(forKey: node.own.id) ?? [], clusters, at: now)
        for (home, rows) in byHome.sorted(by: { $0.key < $1.key }) {
            for message in ReportMessage.packed(rows, as: ReportMessage.scraped) {
                effects.append(.send(to: home, message.encoded))
            }
        }
    }
}

extension FleetPicture {
    /// The node that reads Prometheus for all: of the living ones with `--prometheus-url`, that with the lowest id.
    package var prometheusReader: (node: MemberRecord, status: PrometheusStatus)? {
        let living = members.map(\.record).filter { !$0.state.isGone }
        for case (let node, let status?) in zip(living, nodeNotices.values(of: living, \.prometheus)) {
            return (node, status)
        }
        return nil
    }
}

extension Instant.Span {
    /// The time between two readings of Prometheus, if this is the heartbeat interval.
    package var asPrometheusPeriod: Instant.Span { Swift.min(Swift.max(self, .seconds(1)), .seconds(60)) }
}
