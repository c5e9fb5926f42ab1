import FoundationEssentials
import Membership

/// The answers to one round of queries.
struct PrometheusReading: Sendable {
    /// An answer that has no values. The text is this program's own, so it may be shown anywhere.
    struct Refusal: Error, CustomStringConvertible {
        let description: String
    }

    /// By cluster, query and shard. NaN stands for a value that is not finite, or was sent twice.
    private var values: [ClusterIdentity: [PrometheusQuery: [String: Double]]] = [:]

    mutating func take(_ response: HTTPResponse, for query: PrometheusQuery) throws(Refusal) {
        guard response.status == 200 else {
            throw Refusal(description: "It answers with status \(response.status)")
        }
        guard let answer = try? JSONDecoder().decode(QueryAnswer.self, from: Data(response.body)),
            answer.status == "success"
        else {
            throw Refusal(description: "Its answer is not that of Prometheus's query API")
        }
        for row in answer.data.result {
            guard let cluster = row.metric.cluster.flatMap({ ClusterIdentity($0) }) else { continue }
            let shard = row.metric.shard ?? ""
            let isUsable = values[cluster]?[query]?[shard] == nil && (0..<1e18).contains(row.value.number)
            values[cluster, default: [:]][query, default: [:]][shard] = isUsable ? row.value.number : .nan
        }
    }

    /// The clusters that were scraped lately, with their values.
    var reports: [ClusterIdentity: ClusterReport] {
        values.filter { $0.value.keys.contains(where: \.isGauge) }.mapValues(Self.report)
    }

    private static func report(_ rows: [PrometheusQuery: [String: Double]]) -> ClusterReport {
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
            })
    }
}

private struct QueryAnswer: Decodable {
    struct Vector: Decodable { var result: [Row] }

    struct Row: Decodable {
        var metric: Labels
        var value: Sample
    }

    struct Labels: Decodable {
        var cluster: String?
        var shard: String?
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
