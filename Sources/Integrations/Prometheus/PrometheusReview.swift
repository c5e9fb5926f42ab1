package import AgentSettings
package import GossipCore
import GossipRuntime
package import Membership

/// Turns the reader's readings into what its notice says about Prometheus. Each change of that is gossip, so it ignores
/// what passes by itself.
package struct PrometheusReview {
    /// A cluster of the mesh.
    package struct Cluster {
        package var identity: ClusterIdentity
        /// For how long it has been up; nil if it is down.
        var upSeconds: Double?

        package init(identity: ClusterIdentity, upSeconds: Double? = nil) {
            self.identity = identity
            self.upSeconds = upSeconds
        }
    }

    /// Readings after which a new cluster should have been found and scraped, and the series of its former process are gone:
    /// two minutes at the default interval.
    package static let patience = 8

    private let series: PrometheusSeries
    private let period: Instant.Span
    /// In how many readings in a row each label was ambiguous.
    private var ambiguous: [ClusterIdentity: Int] = [:]
    /// The refusal that is shown, and for how many readings it has been.
    private var shown: (refusal: PrometheusRefusal, readings: Int)?

    package init(_ series: PrometheusSeries, period: Instant.Span) {
        (self.series, self.period) = (series, period)
    }

    package mutating func onFailure(_ error: any Error) -> PrometheusStatus {
        var status = PrometheusStatus()
        guard let refusal = error as? PrometheusRefusal else {
            shown = nil
            status.failure =
                error is Failure
                ? "The node cannot use a file of its --prometheus settings" : "The request fails or times out"
            return status
        }
        // The text of an error may have a time or a request id, and differ at each reading.
        let former = shown.flatMap {
            $0.refusal.status == refusal.status && $0.readings < Self.patience ? $0 : nil
        }
        shown = (former?.refusal ?? refusal, (former?.readings ?? 0) + 1)
        status.failure = (former?.refusal ?? refusal).summary
        return status
    }

    /// - Parameters:
    ///   - usable: the labels that have values.
    ///   - shared: the labels that several bots have.
    package mutating func onReading(
        usable: Set<ClusterIdentity>, shared: Set<ClusterIdentity>, _ clusters: [Cluster]
    )
        -> PrometheusStatus
    {
        shown = nil
        let (labels, own) = (usable.union(shared), Set(clusters.map(\.identity)))
        ambiguous = Dictionary(
            uniqueKeysWithValues: shared.intersection(own).map { ($0, ambiguous[$0, default: 0] + 1) })
        let isAnyMissing = clusters.contains {
            $0.upSeconds ?? 0 > Double(Self.patience) * period.seconds && !labels.contains($0.identity)
        }
        var status = PrometheusStatus()
        status.unmatched = Self.list(labels.subtracting(own))
        status.isMismatch = isAnyMissing && !status.unmatched.isEmpty
        let lasting = Set(ambiguous.filter { $0.value > Self.patience }.keys)
        if !lasting.isEmpty {
            (status.failure, status.isAmbiguous) = ("Different bots report as \(Self.list(lasting))", true)
        } else if isAnyMissing, labels.isEmpty {
            status.failure =
                "It has no fresh \(series.namespace)_uptime_seconds with the label \(series.clusterLabel)"
                + (series.matchers.isEmpty ? "" : " that the selector matches")
        }
        return status
    }

    private static func list(_ labels: Set<ClusterIdentity>) -> String {
        (labels.sorted().prefix(3).map(\.text) + (labels.count > 3 ? ["and more"] : [])).joined(
            separator: ", ")
    }
}
