package import GossipCore
package import Sharding

/// One application's shards as a node knows them, for `/status`, `/v1/shards`, `/metrics` and the page.
package struct ShardPool: Sendable {
    package var application: ApplicationID
    /// As the nodes that serve it are configured.
    package var name: String
    /// nil until somebody said how large the pool is.
    package var size: PoolSize?
    /// Discord's last answer; nil while nobody asked it.
    package var discord: GatewayInfo?
    /// The name of the node that coordinates it, and in which term; nil while nobody told.
    package var coordinator: String?
    package var term: UInt64?
    /// The change of the number of shards that is under way.
    package var resize: ResizeProgress?
    /// `--max-shards` of this node. The pool keeps its size until `member-agent resize` changes it.
    package var configuredShards: Int?
    /// `--grow-to` of this node.
    package var growsTo: Int?
    package var health = PoolHealth.unknown
    package var nodeLoads: [NodeLoad] = []
    package var standbyPlaces: [StandbyPlace] = []
    package var source = Source.followed
    package var restart: Restart?
    package var deploy: Deploy?
    package var stop = PoolStop()
    /// Only the coordinator knows it.
    package var lastRelease: ShardRelease?
    /// Since when no bot has held a shard; nil while one does, and if none ever did.
    package var idleSince: WallTime?
    /// Ordered by shard; each shard at most once. A shard below `size` that is not here is free.
    package var holders: [Holder]

    package init(
        application: ApplicationID, name: String, size: PoolSize? = nil, discord: GatewayInfo? = nil,
        holders: [Holder] = []
    ) {
        self.application = application
        self.name = name
        self.size = size
        self.discord = discord
        self.holders = holders
    }

    /// How a node knows a pool.
    package enum Source: Sendable {
        /// It is the coordinator.
        case own
        case followed
        /// It has no news of the last seconds.
        case stale
    }

    /// How many bots wait for a shard. Those that name neither an instance nor a process count once for each node.
    package var spares: Int { health.spares }

    /// Whether a bot ever had a shard.
    package var wasUsed: Bool { idleSince != nil || !holders.isEmpty }

    /// Where a shard is, and what its bot said last.
    package struct Holder: Sendable {
        package enum State: String, Sendable, CaseIterable {
            /// Its bot may run until `endsAt`.
            case held
            /// Its session ended; the shard is free at `freeAt`.
            case grace
            /// The node at which its bot beat last is gone, and the bot beats at no other yet. If it never
            /// does, the shard is free at `freeAt`.
            case lost
        }
        package var shard: Int
        package var state: State
        /// The node at which its bot beat last.
        package var home: NodeID
        /// The name of that node; nil where it is not known.
        package var homeName: String?
        /// The cluster that runs it, where its bot said so (`Rollcall-Cluster`).
        package var cluster: Cluster?
        package var since: WallTime
        package var lastBeat: WallTime
        /// When what its bot was promised ends.
        package var endsAt: WallTime
        /// When the shard can be given to another at the earliest, if nothing is heard of the bot.
        package var freeAt: WallTime
        /// When it is the bot's turn to identify at Discord. Before, it does not run.
        package var turnAt: WallTime
        package var report: SessionReport
        /// Whether the shard answers its guilds. `state` is about the lease.
        package var shardState: ShardState
        /// Since when its bot has reported no connection.
        package var darkSince: WallTime?
        /// Whether its cluster has failed, and this is a further attempt to start it.
        package var isRetry = false
        /// Whether it has the number of shards that a resize is about to replace.
        package var isFormer = false
        /// The number of shards that its session has, and when its bot last connected. Only the coordinator knows them.
        package var count = 0
        package var connectedAt: WallTime?
        package var isRunning: Bool {
            (shardState == .connected || shardState == .held) && report.switching?.isStandby != true
        }
        package var closeCode: CloseCode? { report.gateway?.closeCode }
        package var isHung: Bool { if case .hung = report.gateway { true } else { false } }

        package init(
            shard: Int, state: State, home: NodeID, homeName: String? = nil, cluster: Cluster? = nil,
            since: WallTime, lastBeat: WallTime, endsAt: WallTime, freeAt: WallTime,
            turnAt: WallTime = WallTime(milliseconds: 0), report: SessionReport = SessionReport()
        ) {
            self.shard = shard
            self.state = state
            shardState = state == .held ? .held : state == .lost ? .silent : .free
            self.home = home
            self.homeName = homeName
            self.cluster = cluster
            self.since = since
            self.lastBeat = lastBeat
            self.endsAt = endsAt
            self.freeAt = freeAt
            self.turnAt = turnAt
            self.report = report
        }
    }

    package struct Cluster: Hashable, Sendable {
        package var identity: String
        package var fleet: String
        package var number: ClusterNumber?

        package init(identity: String, fleet: String, number: ClusterNumber?) {
            self.identity = identity
            self.fleet = fleet
            self.number = number
        }
    }

    /// How many shards the pool should have: a multiple of what it has, so that it can grow. nil until the size is known.
    package var wishedShards: Int? {
        size.map { size in
            size.multiple(
                for: size.wished(
                    recommended: discord?.recommendedShards, holders.lazy.map(\.report),
                    lags: resize == nil && !health.hasGrownInVain
                        && holders.contains(where: \.report.hasSlowLoop) && load.lacksShards))
        }
    }

    /// How many bots should run, if each runs one shard. Until a resize is over, the former shards need their bots. nil until
    /// the size is known.
    package var wishedReplicas: Int? { size.map { max($0.shards, resize?.formerShards ?? 0) } }

    package var load: PoolLoad {
        PoolLoad(nodeLoads, holders.filter { $0.state != .grace }.map { ($0.shard, $0.home, $0.report) })
    }

    /// nil while figures are missing.
    package var wishedHosts: Int? {
        guard let size, !nodeLoads.isEmpty else { return nil }
        // Room for more shards is of use only if they come.
        return load.wishedHosts(
            shards: size.shards, wishedShards: max(min(wishedShards ?? 0, growsTo ?? .max), size.shards))
    }

    package var shouldGrow: Bool {
        guard let size, let wishedShards else { return false }
        return wishedShards > size.shards
    }
}
