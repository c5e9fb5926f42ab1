package import AgentClient
package import AgentSettings
import FoundationEssentials
import GossipCore
package import Membership

/// The answers to one round of queries.
package struct PrometheusReading: Sendable {
    private let clusterLabel: String
    private let secrets: [Secret]
    /// By cluster, query and shard. NaN stands for a value that is not finite, or was sent twice.
    private var values: [ClusterIdentity: [PrometheusQuery: [String: Double]]] = [:]
    private var ages: [ClusterIdentity: Instant.Span] = [:]
    /// Labels that several bots have, as when Prometheus also scrapes another mesh. Their values are not used.
    package private(set) var ambiguous: Set<ClusterIdentity> = []

    /// - Parameter secrets: of the requests. No error shows them.
    package init(clusterLabel: String, secrets: [Secret]) {
        (self.clusterLabel, self.secrets) = (clusterLabel, secrets)
    }

    package mutating func take(_ response: HTTPResponse, for query: PrometheusQuery) throws(PrometheusRefusal)
    {
        guard response.status == 200,
            let answer = try? JSONDecoder().decode(QueryAnswer.self, from: Data(response.body)),
            answer.status == "success"
        else { throw PrometheusRefusal(response, secrets: secrets) }
        for row in answer.data.result {
            guard let cluster = row.metric[clusterLabel].flatMap({ ClusterIdentity($0) }) else { continue }
            let number = row.value.number
            switch row.metric[PrometheusQuery.factLabel].flatMap(PrometheusQuery.Fact.init) {
            case .age: if (0..<86_400).contains(number) { ages[cluster] = .seconds(number) }
            case .ambiguous: ambiguous.insert(cluster)
            case nil:
                let shard = row.metric["shard"] ?? ""
                let isUsable = values[cluster]?[query]?[shard] == nil && (0..<1e18).contains(number)
                values[cluster, default: [:]][query, default: [:]][shard] = isUsable ? number : .nan
            }
        }
    }

    /// The clusters that were scraped lately, with their values.
    package var reports: [ClusterIdentity: ClusterReport] {
        var reports: [ClusterIdentity: ClusterReport] = [:]
        for (cluster, rows) in values
        where rows.keys.contains(where: \.isGauge) && !ambiguous.contains(cluster) {
            reports[cluster] = Self.report(rows, age: ages[cluster] ?? .zero)
        }
        return reports
    }

    private static func report(_ rows: [PrometheusQuery: [String: Double]], age: Instant.Span)
        -> ClusterReport
    {
        func value(_ query: PrometheusQuery) -> Double? { rows[query]?[""] }
        let (states, latencies) = (rows[.shardUp], rows[.shardLatency]?.filter(\.value.isFinite))
        let values: [MetricSet: Double?] = [
            .uptime: value(.uptime), .guilds: value(.guilds), .cachedUsers: value(.cachedUsers),
            .interactionsRate: value(.interactions),
            .ratelimitsRate: value(.ratelimits), .durationP95: value(.durationP95),
            .shardsUp: states?.values.reduce(0, +),
            .latency: latencies?.values.max(),
        ]
        // A counter has no series before its first event.
        let counts = [value(.appCommands), value(.prefixCommands)].compactMap(\.self)
        let (all, failed) = (counts.reduce(0, +), value(.errors) ?? 0)
        return ClusterReport(
            scraped: values.compactMapValues(\.self).filter(\.value.isFinite),
            commands: !counts.isEmpty && (all + failed).isFinite ? (all, failed) : nil,
            shards: (states ?? [:]).filter { $0.value.isFinite && !$0.key.isEmpty }.map {
                DiscordShard(id: $0.key, isUp: $0.value >= 1, latencySeconds: latencies?[$0.key])
            }, age: age)
    }
}

private struct QueryAnswer: Decodable {
    struct Vector: Decodable { var result: [Row] }

    struct Row: Decodable {
        var metric: [String: String]
        var value: Sample
    }

    /// `[time, "value"]`
    struct Sample: Decodable {
        var number: Double

        init(from decoder: any Decoder) throws {
            var pair = try decoder.unkeyedContainer()
            _ = try pair.decode(Double.self)
            number = Double(try pair.decode(String.self)) ?? .nan
        }
    }

    var status: String
    var data: Vector
}
