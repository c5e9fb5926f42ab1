/// The nine metrics of a cluster, digested from a snapshot at its home, as Argus has them.
package struct Metrics: Hashable, Sendable {
    package var latencySeconds: Double = 0
    package var shardsUp: Double = 0
    package var guilds: Double = 0
    package var cachedUsers: Double = 0
    package var interactionsRate: Double = 0
    package var errorRate: Double = 0
    package var durationP95Seconds: Double = 0
    package var ratelimitsRate: Double = 0
    package var uptimeSeconds: Double = 0

    package init() {}
}

/// A snapshot after digestion: values of this moment, and totals since the bot's start. Every value is finite.
package struct SnapshotDigest: Hashable, Sendable {
    package var latencySeconds: Double = 0
    package var shardsUp: Double = 0
    package var guilds: Double = 0
    package var cachedUsers: Double = 0
    package var uptimeSeconds: Double = 0
    package var interactionsTotal: Double = 0
    package var ratelimitsTotal: Double = 0
    package var commandErrorsTotal: Double = 0
    package var commandsTotal: Double = 0
    /// Whether it is of a cluster of `exec`, whose processes take over from each other without a gap.
    var isHosted = false
    var durations = BucketSums()
    /// The metrics with a sample of zero, as opposed to none.
    var zeros: MetricSet = []
    package var shards: [DiscordShard] = []

    package init() {}

    package var durationP95Seconds: Double { durations.quantile(0.95) }

    /// The metrics without a sample. Argus has none for a counter before its first event, so beside an uptime, those are zero.
    var unreported: MetricSet {
        var known = zeros
        if latencySeconds != 0 { known.insert(.latency) }
        if shardsUp != 0 { known.insert(.shardsUp) }
        if guilds != 0 { known.insert(.guilds) }
        if cachedUsers != 0 { known.insert(.cachedUsers) }
        if interactionsTotal != 0 { known.insert(.interactionsRate) }
        if ratelimitsTotal != 0 { known.insert(.ratelimitsRate) }
        if commandsTotal != 0 { known.insert(.errorRate) }
        if uptimeSeconds != 0 { known.formUnion([.uptime, .interactionsRate, .ratelimitsRate, .errorRate]) }
        return MetricSet.all.subtracting(known)
    }
}

/// One Discord gateway shard of a cluster, as its snapshot tells.
package struct DiscordShard: Hashable, Sendable {
    /// The label `shard`; usually a number as text.
    package var id: String
    package var isUp: Bool
    /// nil where the snapshot has no latency for it.
    package var latencySeconds: Double?

    package init(id: String, isUp: Bool, latencySeconds: Double?) {
        self.id = id
        self.isUp = isUp
        self.latencySeconds = latencySeconds
    }
}
