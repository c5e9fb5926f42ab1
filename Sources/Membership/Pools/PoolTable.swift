import GossipCore
import Sharding

/// One pool as this node shows it, by what the coordinator said. The coordinator may be this node itself.
struct PoolTable: Sendable {
    private var summary: PoolSummary?
    private var holdings: [Int: ShardHolding] = [:]
    /// By page.
    private var places: [Int: [PoolHealth.SparePlace]] = [:]
    private var loads: [Int: [NodeLoad]] = [:]
    private var standbys: [Int: [StandbyPlace]] = [:]
    private var coordinator: NodeID?
    /// The shards that the coordinator has named so far, while it sends its whole table; nil at other times.
    private var told: Set<Int>?
    /// When a shard was last freed. Its row can come before the one that says since when the pool is idle.
    private var freedAt: WallTime?

    /// The coordinator begins to send its whole table.
    mutating func begin() { (told, places, loads, standbys) = ([], [:], [:], [:]) }

    /// The whole table has been sent. Shards that it did not name are free.
    mutating func complete() {
        guard let told else { return }
        holdings = holdings.filter { told.contains($0.key) }
        self.told = nil
    }

    /// A bot that was heard before this has to be heard anew by a new coordinator.
    private static let memoryMilliseconds: UInt64 = 45_000

    var shardCount: Int { summary?.size?.shards ?? 0 }

    /// Whether each of these shards has left the pool, or has a bot of another cluster.
    func isReplaced(_ shards: [Int], of cluster: UInt64) -> Bool {
        guard let count = summary?.size?.shards else { return false }
        return shards.allSatisfy { shard in
            guard let holding = holdings[shard] else { return shard >= count }
            return holding.hasBeaten && holding.cluster != cluster
        }
    }

    /// A new coordinator knows nothing of a bot before its next beat. This adds what the former one said.
    func completing(_ row: ShardRow, at wall: WallTime) -> ShardRow {
        guard case .held(var holding) = row, holding.node == nil, let former = holdings[row.key],
            former.session == holding.session
        else { return row }
        (holding.node, holding.turnAt, holding.report) = (former.node, former.turnAt, former.report)
        (holding.isFromSnapshot, holding.darkSince) = (former.isFromSnapshot, former.darkSince)
        holding.isOrphan = former.isOrphan
        if wall.age(of: former.heardAt) < Self.memoryMilliseconds { holding.heardAt = former.heardAt }
        return .held(holding)
    }

    /// The large extras that the rows refer to, by ascending shard.
    func extras(of application: ApplicationID) -> [LargeExtras.Reference] {
        let references: [LargeExtras.Reference] = holdings.compactMap { shard, holding in
            guard let digest = holding.report.extraDigest, let home = holding.node else { return nil }
            let session = LargeExtras.Session(
                application: application, shard: shard, since: holding.session.madeAt)
            return LargeExtras.Reference(session: session, home: home, digest: digest)
        }
        return references.sorted { $0.session.shard < $1.session.shard }
    }

    /// The table after a step of the wall clock.
    func shifted(by step: Int64) -> PoolTable {
        var table = self
        table.summary?.idleSince?.shift(by: step)
        table.freedAt?.shift(by: step)
        table.holdings = holdings.mapValues { holding in
            var holding = holding
            for time in [\ShardHolding.heardAt, \.darkSince, \.endsAt, \.freeAt, \.turnAt] {
                holding[keyPath: time].shift(by: step)
            }
            holding.connectedAt?.shift(by: step)
            return holding
        }
        return table
    }

    /// - Returns: how the shard changed; nil if it did not.
    @discardableResult
    mutating func take(_ row: ShardRow, from coordinator: NodeID, at wall: WallTime) -> ShardChange? {
        self.coordinator = coordinator
        told?.insert(row.key)
        switch completing(row, at: wall) {
        case .pool(let summary):
            self.summary = summary
            return nil
        case .places(let page, let more):
            places[page] = more
            return nil
        case .loads(let page, let nodes):
            loads[page] = nodes
            return nil
        case .standbys(let page, let more):
            standbys[page] = more
            return nil
        case .free(let shard):
            guard holdings.removeValue(forKey: shard) != nil else { return nil }
            freedAt = wall
            return .free
        case .held(let holding):
            let former = holdings[row.key]
            holdings[row.key] = holding
            if holding.isOver { return former?.isOver == true ? nil : .ended }
            return former?.session == holding.session ? nil : holding.node.map { .held(by: $0) }
        }
    }

    /// A node as the view shows it.
    typealias NodeName = (name: String?, isGone: Bool)

    /// - Parameter cluster: finds one by its hash (`Shards.hash`).
    /// - Returns: the pool, and until when it stays as it is if nothing is heard.
    func painted(
        _ application: ShardApplication, at wall: WallTime, lag: Instant.Span = .zero, deaths: NodeDeaths,
        node: (NodeID) -> NodeName,
        cluster: (UInt64) -> ShardPool.Cluster?
    ) -> (pool: ShardPool, until: WallTime?) {
        var pool = ShardPool(
            application: application.id, name: application.name, size: summary?.size,
            discord: summary?.discord)
        pool.coordinator = coordinator.map { node($0).name ?? $0.description }
        pool.term = summary?.term
        pool.health = summary?.health ?? .unknown
        // A place that has changed its page is on both until their next rows have come.
        var named = Set(pool.health.sparePlaces.map(\.node))
        pool.health.sparePlaces += places.sorted { $0.key < $1.key }.flatMap(\.value).filter {
            named.insert($0.node).inserted
        }
        named = []
        pool.nodeLoads = loads.sorted { $0.key < $1.key }.flatMap(\.value).filter {
            named.insert($0.node).inserted
        }
        pool.standbyPlaces = standbys.sorted { $0.key < $1.key }.flatMap(\.value)
        pool.resize = summary?.resize
        pool.lastRelease = summary?.lastRelease
        pool.idleSince = summary?.idleSince
        pool.configuredShards = application.shards
        pool.growsTo = application.growsTo
        var until: WallTime?
        for holding in holdings.values where wall < holding.freeAt {
            let next = wall < holding.endsAt ? holding.endsAt : holding.freeAt
            var holder = Self.holder(holding, at: wall, holding.node.map(node), cluster(holding.cluster))
            let (state, end) = holding.state(at: wall, lag: lag, isNodeGone: holder.state == .lost)
            (holder.shardState, holder.count, holder.connectedAt) = (
                state, holding.count, holding.connectedAt
            )
            // Once its beat is overdue, the bot is silent by its own fault.
            if holder.state == .held, state != .silent, deaths.isOrphan(holding) {
                (holder.state, holder.shardState) = (.lost, .silent)
            }
            (holder.isRetry, holder.isFormer) = (holding.isRetry, holding.isFormer)
            if holding.darkSince.milliseconds > 0 { holder.darkSince = holding.darkSince }
            until = min(until ?? next, end ?? next, next)
            pool.holders.append(holder)
        }
        pool.holders.sort { $0.shard < $1.shard }
        // The coordinator may be gone since then.
        if pool.holders.isEmpty {
            pool.idleSince = pool.idleSince ?? holdings.values.map(\.endsAt).max() ?? freedAt
        }
        return (pool, until)
    }

    private static func holder(
        _ holding: ShardHolding, at wall: WallTime, _ node: NodeName?, _ cluster: ShardPool.Cluster?
    ) -> ShardPool.Holder {
        let state: ShardPool.Holder.State =
            holding.isOver || holding.endsAt <= wall ? .grace : node?.isGone == true ? .lost : .held
        return ShardPool.Holder(
            shard: holding.session.shard, state: state, home: holding.node ?? NodeID(high: 0, low: 0),
            homeName: node?.name, cluster: cluster, since: holding.session.madeAt,
            lastBeat: holding.heardAt, endsAt: holding.endsAt, freeAt: holding.freeAt, turnAt: holding.turnAt,
            report: holding.report)
    }
}
