package import GossipCore

// One node reads Prometheus, and sends each cluster's values to its home, which puts them into its reports (docs/reference/prometheus.md).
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
    /// Prometheus may fail because it is overloaded, so a large mesh must not query it from every node.
    private static let prometheusReadersMax = 3

    /// The nodes that query Prometheus: the living ones with `--prometheus-url` in the order of their ids, up to the first
    /// that does not fail. A failing node keeps trying, since it could not clear its failure otherwise.
    package var prometheusReaders: [(node: MemberRecord, status: PrometheusStatus)] {
        let living = members.map(\.record).filter { !$0.state.isGone }
        var readers: [(node: MemberRecord, status: PrometheusStatus)] = []
        for case (let node, let status?) in zip(living, nodeNotices.values(of: living, \.prometheus)) {
            readers.append((node, status))
            if !status.isFailing || readers.count == Self.prometheusReadersMax { break }
        }
        return readers
    }

    /// This node if it has to query Prometheus, or else the one that it leaves the job to.
    package var prometheusReader: (node: MemberRecord, status: PrometheusStatus)? {
        let readers = prometheusReaders
        return readers.first { $0.node.id == status.own.id } ?? readers.last
    }
}

extension Instant.Span {
    /// The time between two readings of Prometheus, if this is the heartbeat interval.
    package var asPrometheusPeriod: Instant.Span { Swift.min(Swift.max(self, .seconds(1)), .seconds(60)) }
}
