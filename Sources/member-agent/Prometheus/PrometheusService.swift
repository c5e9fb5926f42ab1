import GossipCore
import GossipRuntime
import Logging
import Membership
import NIOHTTP1
import ServiceLifecycle

/// Reads Prometheus once a heartbeat interval while this node is the mesh's reader, and hands the values to the roster.
struct PrometheusService: Service {
    private let settings: PrometheusSettings
    private let namespace: String
    private let period: Instant.Span
    private let client: WebClient
    private let gossip: GossipLoop
    private let log: Logger

    /// Values leave in batches, so that a home with thousands of clusters does not overflow its socket.
    private static let batchSize = 100
    private static let batchPause = Duration.milliseconds(20)
    /// Readings after which a new cluster should have been found and scraped: two minutes at the default interval.
    private static let patience = 8
    /// 25,000 clusters with 16 shards each fit in.
    private static let answerBytesMax = 48 << 20

    /// - Returns: nil without `--prometheus-url`.
    init?(_ agent: Agent, log: Logger) {
        guard let settings = agent.settings.prometheus else { return nil }
        var client = agent.web
        (client.authorityFile, client.answerBytesMax) = (settings.authorityFile, Self.answerBytesMax)
        (self.settings, self.client, self.log) = (settings, client, log)
        (namespace, gossip) = (agent.settings.namespace, agent.gossip)
        period = Instant.Span.seconds(agent.settings.heartbeatInterval).asPrometheusPeriod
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
        while true {
            try await Task.sleep(for: .seconds(max(1, (dueAt - Clocks.monotonic()).seconds)))
            let picture = gossip.pictures.current
            guard picture.status.isSynchronised || picture.status.hasMajority else { continue }
            dueAt = Clocks.monotonic() + period
            guard picture.prometheusReader?.node.id == picture.status.own.id else {
                supplied = []
                gossip.mailbox.post(.prometheus(PrometheusStatus()))
                continue
            }
            var reason: String?
            var (reports, status) = ([ClusterIdentity: ClusterReport](), PrometheusStatus())
            do {
                reports = try await read().reports
                status = judge(reports, picture)
            } catch {
                status.failure =
                    (error as? PrometheusReading.Refusal)?.description ?? "The request fails or times out"
                reason = "\(error)"
            }
            if status.failure != lastFailure, status.failure.isEmpty {
                log.notice("Prometheus supplies values again")
            } else if status.failure != lastFailure {
                log.warning(
                    "cannot read Prometheus",
                    metadata: ["address": "\(settings.address)", "reason": "\(reason ?? status.failure)"])
            }
            lastFailure = status.failure
            gossip.mailbox.post(.prometheus(status))
            let withdrawn = supplied.subtracting(reports.keys)
            supplied = Set(reports.keys)
            for cluster in withdrawn {
                reports[cluster] = ClusterReport(scraped: [:], commands: nil, shards: [])
            }
            try await post(reports.map { ($0.key.text, $0.value) })
        }
    }

    private func read() async throws -> PrometheusReading {
        var request = HTTPRequest(headers: ["Accept": "application/json"])
        if let secret = try settings.authorization() {
            request.headers.add(name: "Authorization", value: secret.text)
        }
        return try await client.withConnection(to: settings.address) { send in
            var reading = PrometheusReading()
            for query in PrometheusQuery.allCases {
                let path = "/api/v1/query?query=" + PercentEncoding.segment(query.text(namespace: namespace))
                try reading.take(await send(request, settings.address.appending(path)), for: query)
            }
            return reading
        }
    }

    private func judge(_ reports: [ClusterIdentity: ClusterReport], _ picture: FleetPicture)
        -> PrometheusStatus
    {
        let clusters = picture.fleets.flatMap(\.clusters)
        let unmatched = Set(reports.keys).subtracting(clusters.compactMap { ClusterIdentity($0.identity) })
            .sorted()
        let patience = Double(Self.patience) * period.seconds * 1_000
        let isAnyMissing = clusters.contains { cluster in
            cluster.isUp
                && Double(picture.generatedAt.milliseconds) - Double(cluster.since.milliseconds) > patience
                && ClusterIdentity(cluster.identity).flatMap { reports[$0] } == nil
        }
        var status = PrometheusStatus()
        status.unmatched = (unmatched.prefix(3).map(\.text) + (unmatched.count > 3 ? ["and more"] : []))
            .joined(separator: ", ")
        status.isMismatch = isAnyMissing && !unmatched.isEmpty
        if isAnyMissing, reports.isEmpty {
            status.failure = "It has no fresh \(namespace)_uptime_seconds with the label cluster"
        }
        return status
    }

    private func post(_ reports: [(identity: String, report: ClusterReport)]) async throws {
        for start in stride(from: 0, to: reports.count, by: Self.batchSize) {
            gossip.mailbox.post(.scraped(Array(reports[start...].prefix(Self.batchSize))))
            try await Task.sleep(for: Self.batchPause)
        }
    }
}
