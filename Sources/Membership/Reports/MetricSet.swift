/// Some of the nine metrics.
package struct MetricSet: OptionSet, Hashable, Sendable {
    package let rawValue: UInt16

    package init(rawValue: UInt16) { self.rawValue = rawValue & 0x1FF }

    package static let latency = MetricSet(rawValue: 1)
    package static let shardsUp = MetricSet(rawValue: 2)
    package static let guilds = MetricSet(rawValue: 4)
    package static let cachedUsers = MetricSet(rawValue: 8)
    package static let interactionsRate = MetricSet(rawValue: 16)
    package static let errorRate = MetricSet(rawValue: 32)
    package static let durationP95 = MetricSet(rawValue: 64)
    package static let ratelimitsRate = MetricSet(rawValue: 128)
    package static let uptime = MetricSet(rawValue: 256)
    package static let all = MetricSet(rawValue: .max)

    /// Each metric with its name in JSON.
    package static let fields:
        [(metric: MetricSet, name: String, value: any WritableKeyPath<Metrics, Double> & Sendable)] = [
            (.latency, "latency_seconds", \.latencySeconds), (.shardsUp, "shards_up", \.shardsUp),
            (.guilds, "guilds", \.guilds),
            (.cachedUsers, "cached_users", \.cachedUsers),
            (.interactionsRate, "interactions_rate", \.interactionsRate),
            (.errorRate, "error_rate", \.errorRate),
            (.durationP95, "duration_p95_seconds", \.durationP95Seconds),
            (.ratelimitsRate, "ratelimits_rate", \.ratelimitsRate),
            (.uptime, "uptime_seconds", \.uptimeSeconds),
        ]

    package var names: [String] { Self.fields.filter { contains($0.metric) }.map(\.name) }
}

/// Where the values of a cluster come from. The bot pushed those that are in neither set.
package struct MetricSources: Hashable, Sendable {
    package var prometheus: MetricSet = []
    /// Their values are zero.
    package var unreported: MetricSet = []

    package init() {}
}
