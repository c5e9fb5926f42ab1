/// Some of the nine metrics.
public struct MetricSet: OptionSet, Hashable, Sendable {
    public let rawValue: UInt16

    public init(rawValue: UInt16) { self.rawValue = rawValue & 0x1FF }

    public static let latency = MetricSet(rawValue: 1)
    public static let shardsUp = MetricSet(rawValue: 2)
    public static let guilds = MetricSet(rawValue: 4)
    public static let cachedUsers = MetricSet(rawValue: 8)
    public static let interactionsRate = MetricSet(rawValue: 16)
    public static let errorRate = MetricSet(rawValue: 32)
    public static let durationP95 = MetricSet(rawValue: 64)
    public static let ratelimitsRate = MetricSet(rawValue: 128)
    public static let uptime = MetricSet(rawValue: 256)
    public static let all = MetricSet(rawValue: .max)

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
public struct MetricSources: Hashable, Sendable {
    public var prometheus: MetricSet = []
    /// Their values are zero.
    public var unreported: MetricSet = []

    public init() {}
}
