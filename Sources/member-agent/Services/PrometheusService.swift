import AgentClient
import AgentSettings
import GossipCore
import GossipRuntime
import Integrations
import Logging
import Membership
import NIOHTTP1
import ServiceLifecycle

/// Reads Prometheus once a heartbeat interval while this node is the mesh's reader, and hands the values to the roster.
struct PrometheusService: Service {
    private let settings: PrometheusSettings
    private let period: Instant.Span
    private let client: WebClient
    private let gossip: GossipLoop
    private let log: Logger

    /// Values leave in batches, so that a home with thousands of clusters does not overflow its socket.
    private static let batchSize = 100
    private static let batchPause = Duration.milliseconds(20)
    /// 25,000 clusters with 16 shards each fit in.
    private static let answerBytesMax = 48 << 20

    /// - Returns: nil without `--prometheus-url`.
    init?(_ agent: Agent, log: Logger) {
        guard let settings = agent.settings.prometheus else { return nil }
        var client = agent.web
        (client.authorityFile, client.answerBytesMax) = (settings.authorityFile, Self.answerBytesMax)
        (self.settings, self.client, self.log) = (settings, client, log)
        gossip = agent.gossip
        period = agent.settings.modules.roster.heartbeatInterval.asPrometheusPeriod
    }

    func run() async throws {
        // Not a child task: a hanging request must not delay the stop.
        let polling = Task { try await poll() }
        defer { polling.cancel() }
        try await gracefulShutdown()
    }

    private func poll() async throws {
        var supplied: Set<ClusterIdentity> = []
        var dueAt = Instant.zero
        var lastFailure = ""
        var review = PrometheusReview(settings.series, period: period)
        while true {
            try await Task.sleep(for: .seconds(max(1, (dueAt - Clocks.monotonic()).seconds)))
            let picture = gossip.pictures.current
            guard picture.status.isSynchronised || picture.status.hasMajority else { continue }
            dueAt = Clocks.monotonic() + period
            guard picture.prometheusReader?.node.id == picture.status.own.id else {
                supplied = []
                gossip.mailbox.tell(.prometheus(PrometheusStatus()))
                continue
            }
            var reason: String?
            var (reports, status) = ([ClusterIdentity: ClusterReport](), PrometheusStatus())
            do {
                let reading = try await read()
                reports = reading.reports
                status = review.onReading(
                    usable: Set(reports.keys), shared: reading.ambiguous, clusters(in: picture))
            } catch {
                status = review.onFailure(error)
                reason = "\(error)"
            }
            if status.failure != lastFailure, status.failure.isEmpty {
                log.notice("Prometheus supplies values again")
            } else if status.failure != lastFailure {
                log.warning(
                    status.isAmbiguous
                        ? "some values from Prometheus are not used" : "cannot read Prometheus",
                    metadata: ["address": "\(settings.address)", "reason": "\(reason ?? status.failure)"])
            }
            lastFailure = status.failure
            gossip.mailbox.tell(.prometheus(status))
            let withdrawn = supplied.subtracting(reports.keys)
            supplied = Set(reports.keys)
            for cluster in withdrawn {
                reports[cluster] = ClusterReport(scraped: [:], commands: nil, shards: [])
            }
            try await post(reports.map { ($0.key.text, $0.value) })
        }
    }

    private func read() async throws -> PrometheusReading {
        let (headers, secrets) = try settings.credentials()
        let request = HTTPRequest(headers: headers)
        return try await client.withConnection(to: settings.address) { send in
            var reading = PrometheusReading(clusterLabel: settings.series.clusterLabel, secrets: secrets)
            for query in PrometheusQuery.allCases {
                let path = "/api/v1/query?query=" + PercentEncoding.segment(query.text(settings.series))
                try reading.take(await send(request, settings.address.appending(path)), for: query)
            }
            return reading
        }
    }

    private func clusters(in picture: FleetPicture) -> [PrometheusReview.Cluster] {
        picture.fleets.flatMap(\.clusters).compactMap { cluster in
            let seconds =
                (Double(picture.generatedAt.milliseconds) - Double(cluster.since.milliseconds)) / 1_000
            return ClusterIdentity(cluster.identity).map {
                .init(identity: $0, upSeconds: cluster.isUp ? seconds : nil)
            }
        }
    }

    private func post(_ reports: [(identity: String, report: ClusterReport)]) async throws {
        for start in stride(from: 0, to: reports.count, by: Self.batchSize) {
            gossip.mailbox.tell(.scraped(Array(reports[start...].prefix(Self.batchSize))))
            try await Task.sleep(for: Self.batchPause)
        }
    }
}
