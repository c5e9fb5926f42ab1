package import GossipCore

extension FleetPicture {
    /// One cluster at one instant. An object that never changes, because thousands of them are shared by
    /// all pictures in which they are equal.
    package final class Cluster: Sendable {
        package let identity: String
        package let fleet: String
        /// nil while pending.
        package let number: ClusterNumber?
        /// Whether it is known to be up. After a restart of its home, the first heartbeat tells.
        package let isUp: Bool
        /// nil unless it is known to be down.
        package let down: DownReason?
        /// Whether it is down, and had given its shards back or was a spare. That is no problem.
        package let isRetired: Bool
        /// Whether its metrics are part of the rollups. Those of a cluster that is not known yet are, so that a restart
        /// does not show in them. Those of a cluster without shards are not: another one reports the same guilds.
        package let isInTotals: Bool
        /// Since when up or down.
        package let since: WallTime
        package let lastSeen: WallTime
        package let home: NodeID
        package let version: String
        package let scrapeTarget: String
        /// nil where nobody told this node (`FleetPicture.freshness`); then there are no shards either.
        package let metrics: Metrics?
        package let sources: MetricSources
        package let shards: [DiscordShard]
        /// Up to `History.pointsMax` points, oldest first.
        package let history: History
        /// nil unless `exec` has named it after its shards.
        package let block: ShardBlock?

        /// Whether it is known to be up, or known to be down.
        package var isKnown: Bool { isUp || down != nil }
        /// `asia #3`, or the identity while the number is pending.
        package var name: String { number.map { "\(fleet) #\($0.value)" } ?? identity }

        package init(
            identity: String, fleet: String, number: ClusterNumber?, down: DownReason?, since: WallTime,
            lastSeen: WallTime, home: NodeID, version: String, scrapeTarget: String, metrics: Metrics?,
            shards: [DiscordShard], history: History, isUp: Bool? = nil,
            sources: MetricSources = MetricSources(), isRetired: Bool = false, isWithoutShards: Bool = false,
            block: ShardBlock? = nil
        ) {
            self.isRetired = isRetired
            self.block = block
            isInTotals = down == nil && !isWithoutShards
            self.identity = identity
            self.fleet = fleet
            self.number = number
            self.down = down
            self.isUp = isUp ?? (down == nil)
            self.since = since
            self.lastSeen = lastSeen
            self.home = home
            self.version = version
            self.scrapeTarget = scrapeTarget
            self.metrics = metrics
            self.sources = sources
            self.shards = shards
            self.history = history
        }
    }
}

extension FleetPicture {
    /// The clusters that `exec` has named after shards of this pool, retired ones included.
    package func clusters(of pool: ShardPool) -> [Cluster] {
        fleets.flatMap { $0.clusters.filter { $0.block?.application == pool.application } }
    }

    /// The start of its id if the node is forgotten.
    package func name(of node: NodeID) -> String {
        members.first { $0.record.id == node }?.record.name ?? String(node.description.prefix(8))
    }
}
