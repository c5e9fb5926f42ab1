package import GossipCore
package import Sharding

/// The settings of an operator that concern the domain (`member-agent run --help`).
package struct Settings: Hashable, Sendable {
    package var heartbeatInterval: Instant.Span = .seconds(15)
    /// A cluster is down after this many intervals without a beat.
    package var ttlFactor: Double = 3
    /// Further clusters get `Answer.Register.capReached`; 0 is no limit. Those that are down for an hour do not count.
    package var clustersMax: Int = 5_000
    /// Days after which a cluster that is down is forgotten; 0 keeps it for ever.
    package var retentionDays = 30
    /// How many identities keep their numbers. Tests lower it.
    package var identitiesKept = Clusters.identitiesMax
    package var requireLease = false
    /// How long a registration waits for its number before it answers `settled: false`, with a majority of
    /// the voters here and without. Hundreds of bots that start at once take some seconds.
    package var settleTimeout: Instant.Span = .seconds(6)
    package var settleTimeoutWithoutMajority: Instant.Span = .seconds(1)
    /// How much longer it waits for the disk before it answers `notDurable`. All in all it takes less than 10
    /// s, after which Argus's clients give up.
    package var diskTimeout: Instant.Span = .seconds(3)

    /// The applications whose shards this node gives out.
    package var applications: [ShardApplication] = []
    /// Normally the same on all nodes. Other values are safe.
    package var shardTerms = ShardTerms()
    /// When pools may grow by themselves, if this node coordinates them; nil for always.
    package var growHours: HoursOfDay?
    /// How long a shard may be disconnected or hung before it moves, if this node coordinates it; zero for never.
    package var moveAfter = PoolConditions().moveAfter
    /// Whether this node can send notifications.
    package var notifies = false
    /// Whether this node has the address of a Prometheus.
    package var readsPrometheus = false
    /// The host that founds the voters if there are none; nil if `--bootstrap-expect` says who does.
    package var founder: String?
    /// The region that should have the majority of the voters if one must.
    package var mainRegion: String?
    /// The command that lets this host found a mesh again; nil unless it has belonged to one, and lost its state.
    package var newMeshCommand: String?
    /// The version of the program, which this node tells the others; nil tells nothing.
    package var version: AgentVersion?
    package var commit: AgentVersion?
    /// The simulator sets other levels, to mix releases.
    package var featureLevel = FeatureLevel.current
    /// How long all nodes must have a higher feature level before the mesh raises its own.
    package var rollbackWindow: Instant.Span = .seconds(600)

    package init() {}

    /// How long a cluster stays up without a beat; at least a millisecond, whatever was set.
    package var timeToLive: Instant.Span {
        max(.milliseconds(1), .seconds(heartbeatInterval.seconds * ttlFactor))
    }
}
