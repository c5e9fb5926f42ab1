public import GossipCore

/// The settings of an operator that concern the domain (`member-agent run --help`).
public struct Settings: Hashable, Sendable {
    public var heartbeatInterval: Instant.Span = .seconds(15)
    /// A cluster is down after this many intervals without a beat.
    public var ttlFactor: Double = 3
    /// Further clusters get `Answer.Register.capReached`; 0 is no limit. Those that are down for an hour do not count.
    public var clustersMax: Int = 5_000
    /// Days after which a cluster that is down is forgotten; 0 keeps it for ever.
    public var retentionDays = 30
    /// How many identities keep their numbers. Tests lower it.
    package var identitiesKept = Clusters.identitiesMax
    public var requireLease = false
    /// How long a registration waits for its number before it answers `settled: false`, with a majority of
    /// the voters here and without. Hundreds of bots that start at once take some seconds.
    public var settleTimeout: Instant.Span = .seconds(6)
    public var settleTimeoutWithoutMajority: Instant.Span = .seconds(1)
    /// How much longer it waits for the disk before it answers `notDurable`. All in all it takes less than 10
    /// s, after which Argus's clients give up.
    public var diskTimeout: Instant.Span = .seconds(3)

    /// The applications whose shards this node gives out.
    public var applications: [ShardApplication] = []
    /// Normally the same on all nodes. Other values are safe.
    public var shardTerms = ShardTerms()
    /// When pools may grow by themselves, if this node coordinates them; nil for always.
    public var growHours: HoursOfDay?
    /// How long a shard may be disconnected or hung before it moves, if this node coordinates it; zero for never.
    public var moveAfter = PoolConditions().moveAfter
    /// Whether this node can send notifications.
    public var notifies = false
    /// Whether this node has the address of a Prometheus.
    public var readsPrometheus = false
    /// The host that founds the voters if there are none; nil if `--bootstrap-expect` says who does.
    public var founder: String?
    /// The version of the program, which this node tells the others; nil tells nothing.
    public var version: AgentVersion?
    public var commit: AgentVersion?
    /// The simulator sets other levels, to mix releases.
    package var featureLevel = FeatureLevel.current
    /// How long all nodes must have a higher feature level before the mesh raises its own.
    public var rollbackWindow: Instant.Span = .seconds(600)

    public init() {}

    /// How long a cluster stays up without a beat; at least a millisecond, whatever was set.
    public var timeToLive: Instant.Span {
        max(.milliseconds(1), .seconds(heartbeatInterval.seconds * ttlFactor))
    }
}
