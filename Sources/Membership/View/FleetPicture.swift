package import GossipCore

/// All that a node shows at one instant, as one immutable value. The HTTP side renders from it, and never
/// touches the gossip loop. Nodes with equal maps show equal fleets.
package struct FleetPicture: Sendable {
    /// Rises with every change that a document shows; traffic and round trips alone do not raise it.
    package var version: UInt64
    package var generatedAt: WallTime
    /// The rollup over all fleets; nil where no living cluster's metrics are known.
    package var global: Metrics?
    /// The rollup over time.
    package var trend: Trend
    /// Sorted by code point of the fleet's name; clusters by number, pending ones last by identity.
    package var fleets: [Fleet]
    /// How new the metrics are.
    package var freshness: Freshness
    /// Ordered by id, this node included.
    package var members: [Member]
    package var status: Status
    /// One for each application that this node serves, the default one first, then by name.
    package var pools: [ShardPool]
    /// Whether this node knows everything here first hand. Then a reader need not wait for metrics.
    package var isComplete: Bool
    /// The notices of the members about themselves.
    package var nodeNotices: NodeNotices
    /// `generatedAt` by the monotonic clock.
    package var now = Instant.zero
    package var settings = Settings()
    package var findings = Findings()
    /// The feature level that the mesh has reached.
    package var meshLevel = FeatureLevel.current
    package var failures = FailureLog()
    /// What the judge has found out about the clusters of `exec` that are not up, by identity.
    package var phases: [String: ClusterPhase] = [:]
    /// The time by most clocks of the mesh, to the minute.
    package var commonTime: WallTime?

    package init(
        version: UInt64, generatedAt: WallTime, global: Metrics?, trend: Trend = Trend(), fleets: [Fleet],
        freshness: Freshness = .firstHand, members: [Member], status: Status, pools: [ShardPool] = [],
        isComplete: Bool = true, nodeNotices: NodeNotices = NodeNotices()
    ) {
        self.version = version
        self.generatedAt = generatedAt
        self.global = global
        self.trend = trend
        self.fleets = fleets
        self.freshness = freshness
        self.members = members
        self.status = status
        self.pools = pools
        self.isComplete = isComplete
        self.nodeNotices = nodeNotices
    }

    package struct Fleet: Sendable {
        package var name: String
        /// Numbered clusters only, as in Argus's view.
        package var clustersUp: Int
        package var clustersTotal: Int
        /// Of living clusters, numbered or pending; nil where nothing is known of any.
        package var rollup: Metrics?
        /// The rollup over time.
        package var trend = Trend()
        package var clusters: [Cluster]

        package init(
            name: String, clustersUp: Int, clustersTotal: Int, rollup: Metrics?, clusters: [Cluster]
        ) {
            self.name = name
            self.clustersUp = clustersUp
            self.clustersTotal = clustersTotal
            self.rollup = rollup
            self.clusters = clusters
        }
    }

    /// How a node knows the metrics of other nodes' clusters.
    package enum Freshness: Hashable, Sendable {
        /// Their homes tell it: it votes, or is alone.
        case firstHand
        /// It follows a voter.
        case followed
        /// They were copied at this time, and are not updated now.
        case copied(at: WallTime)
        /// No voter has sent them yet.
        case unknown

        package var isLive: Bool { self == .firstHand || self == .followed }
    }

    package struct HistoryPoint: Hashable, Sendable {
        package var at: WallTime
        package var metrics: Metrics

        package init(at: WallTime, metrics: Metrics) {
            self.at = at
            self.metrics = metrics
        }
    }

    package struct Status: Sendable {
        package var own: MemberRecord
        package var startedAt: WallTime
        package var isSynchronised: Bool
        /// Whether a majority of the voters is here, so that numbers can be decided.
        package var hasMajority: Bool
        /// Why clusters without a number have none, as far as this node knows.
        package var pendingReason: PendingReason
        package var entries: Int
        package var fingerprint: UInt64
        package var traffic: Traffic
        package var voting: VotingStatus
        /// Whether this node sends the notifications of the mesh.
        package var isNotifier: Bool
        /// `Node.hasJoined`.
        package var hasJoined = true
        /// `Node.awaitsVoters`.
        package var awaitsVoters = false
        package var isDrained = false

        package init(
            own: MemberRecord, startedAt: WallTime, isSynchronised: Bool, hasMajority: Bool,
            pendingReason: PendingReason = .deciding, entries: Int, fingerprint: UInt64, traffic: Traffic,
            voting: VotingStatus = VotingStatus(), isNotifier: Bool = false
        ) {
            self.own = own
            self.startedAt = startedAt
            self.isSynchronised = isSynchronised
            self.hasMajority = hasMajority
            self.pendingReason = pendingReason
            self.entries = entries
            self.fingerprint = fingerprint
            self.traffic = traffic
            self.voting = voting
            self.isNotifier = isNotifier
        }
    }
}
