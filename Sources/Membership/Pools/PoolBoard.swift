import GossipCore
import Sharding

/// The shard pools as this node shows them.
///
/// A pool that this node coordinates is read from `Shards`, and its changes are told to other nodes. Those
/// follow the coordinator while somebody looks (docs/internals/reports.md, From a voter to other nodes).
struct PoolBoard: Sendable {
    private let applications: [ShardApplication]
    private let own: NodeID
    private let boot: UInt64
    private var tables: [ApplicationID: PoolTable] = [:]
    /// Of the pools that this node coordinates.
    private var feeds: [ApplicationID: ChangeFeed<Int>] = [:]
    private var followers: [ApplicationID: Follower] = [:]
    private var deaths = NodeDeaths()
    /// Until when somebody is interested in the pools.
    private var wantedUntil = Instant.zero
    var extras: LargeExtras
    /// Whether the last picture has a large `extra` of another node's bot, which only a look fetches.
    private(set) var showsRemoteExtras = false
    /// When the coordinated pools were read last.
    private(set) var readAt = Instant.zero
    private var painted: [ShardPool] = []
    /// Whether a pool changed since the last picture.
    private(set) var hasNews = true
    /// When the pools have to be painted again even if nothing is heard.
    private var paintedUntil: WallTime?
    /// Clusters by their hashes, and how many clusters there were when this was made.
    private var clusters: (count: Int, byHash: [UInt64: Int]) = (0, [:])

    /// How often a coordinator looks for changes to tell.
    private static let period = Instant.Span.milliseconds(200)

    /// Shards times followers. 64 followers of 2,000 shards take 3 MB a second, and a sixth of that in packs.
    private static let rowsMax = 128_000

    /// - Parameter boot: random at each start.
    init(_ applications: [ShardApplication], own: NodeID, boot: UInt64) {
        self.applications = applications
        self.own = own
        self.boot = boot
        extras = LargeExtras(own: own)
    }

    var nextDeadline: Instant? { followers.values.compactMap(\.nextDeadline).min() }

    /// A node that goes or comes back changes how its shards are shown.
    mutating func take(_ member: MemberRecord, previous: MemberState?, at wall: WallTime) {
        deaths.take(member, at: wall)
        if previous?.isGone != member.state.isGone { hasNews = true }
    }

    mutating func onClockStep(milliseconds step: Int64) {
        tables = tables.mapValues { $0.shifted(by: step) }
        deaths.onClockStep(milliseconds: step)
        hasNews = true
    }
}

// At the coordinator.
extension PoolBoard {
    /// Whether it is time to read the coordinated pools again.
    func isDue(at now: Instant) -> Bool { readAt == .zero || now - readAt >= Self.period }

    /// Takes what changed in the pools that this node coordinates.
    mutating func read(_ shards: inout Shards, at moment: Moment, into effects: inout Effects) {
        readAt = moment.now
        extras.expire(at: moment.now)
        for application in shards.applications {
            guard shards.isServing(application, at: moment.now) else {
                if feeds.removeValue(forKey: application) != nil { hasNews = true }
                continue
            }
            let changes = shards.takeChanges(of: application, all: feeds[application] == nil)
            // They are taken out of their dictionaries, because a change would copy them there.
            let known = feeds.removeValue(forKey: application)
            let isNew = known == nil
            let run = boot &+ moment.now.nanoseconds
            var feed = consume known ?? ChangeFeed(.pool(application), run: run)
            var table = tables.removeValue(forKey: application) ?? PoolTable()
            // The first changes are the whole table.
            if isNew { table.begin() }
            for key in changes {
                feed.mark(key)
                guard let row = shards.row(key, of: application, at: moment),
                    let change = table.take(row, from: own, at: moment.wall)
                else { continue }
                effects.append(.tell(.shard(application, shard: key, change)))
            }
            table.complete()
            feeds[application] = feed
            tables[application] = table
            if isNew || !changes.isEmpty { hasNews = true }
            if !changes.isEmpty { extras.onRows() }
        }
    }

    /// Whether this node coordinates the pool of a cluster, and no shard needs that cluster any more.
    func isReplaced(_ block: ShardBlock, named identity: ClusterIdentity) -> Bool {
        feeds[block.application] != nil
            && tables[block.application]?.isReplaced(block.shards, of: Shards.hash(identity.text)) == true
    }

    /// Answers a node that follows a pool.
    mutating func answer(
        _ node: NodeID, _ application: ApplicationID, run: UInt64, after: UInt64, isPacked: Bool,
        _ shards: Shards,
        at moment: Moment, into effects: inout Effects
    ) {
        guard shards.isServing(application, at: moment.now), var feed = feeds[application] else {
            return effects.append(.send(to: node, FollowMessage.full(.pool(application)).encoded))
        }
        let table = tables[application] ?? PoolTable()
        let places = Self.rowsMax * (isPacked ? 6 : 1) / max(1, table.shardCount)
        let answers = feed.answer(
            node, run: run, after: after, places: places, isPacked: isPacked, at: moment.now
        ) { key in
            shards.row(key, of: application, at: moment).map {
                deaths.marking(table.completing($0, at: moment.wall)).encoded(at: moment.wall)
            }
        }
        feeds[application] = feed
        for answer in answers { effects.append(.send(to: node, answer.encoded)) }
    }
}

// At a follower.
extension PoolBoard {
    /// The pools that this node shows and another one coordinates.
    private func foreign(_ shards: Shards, at now: Instant) -> [ApplicationID] {
        applications.map(\.id).filter { !shards.isServing($0, at: now) && shards.isWanted($0) }
    }

    /// Whether this node coordinates all the pools that it shows.
    func areFirstHand(_ shards: Shards, at now: Instant) -> Bool { foreign(shards, at: now).isEmpty }

    /// Whether this node's copies of all pools are at most 5 s old.
    func areLive(_ shards: Shards, at now: Instant) -> Bool {
        foreign(shards, at: now).allSatisfy { followers[$0]?.isLive(at: now) ?? false }
    }

    func source(of application: ApplicationID, _ shards: Shards, at now: Instant) -> ShardPool.Source {
        if shards.isServing(application, at: now) { return feeds[application] == nil ? .stale : .own }
        return !shards.isWanted(application) || followers[application]?.isLive(at: now) == true
            ? .followed : .stale
    }

    /// How well this node knows each pool that it shows.
    func knowledge(_ shards: Shards, at now: Instant) -> [ApplicationID: Findings.Knowledge] {
        applications.map(\.id).reduce(into: [:]) { knowledge, application in
            let isWanted = now < wantedUntil || followers[application]?.isFollowing == true
            knowledge[application] =
                source(of: application, shards, at: now) != .stale ? .present : isWanted ? .former : .absent
        }
    }

    /// Follows the pools that other nodes coordinate, because somebody looks. Call it again before each `read`, since a pool
    /// of this node may have gone to another one.
    /// - Parameter voters: the other voters that can be asked.
    mutating func follow(
        until end: Instant, _ shards: Shards, _ voters: [NodeID], at now: Instant, into effects: inout Effects
    ) {
        wantedUntil = max(wantedUntil, end)
        guard now < wantedUntil else { return }
        for application in foreign(shards, at: now) {
            let sources = sources(application, shards, voters)
            followers[application, default: Follower(.pool(application))]
                .follow(until: wantedUntil, sources, at: now, into: &effects)
            // This node was the coordinator until just now.
            if feeds[application] != nil { followers[application]?.isLapsed = false }
        }
    }

    mutating func wake(_ shards: Shards, _ voters: [NodeID], at now: Instant, into effects: inout Effects) {
        for application in followers.keys.sorted() {
            let sources = sources(application, shards, voters)
            let wasFollowing = followers[application]?.isFollowing
            followers[application]?.wake(sources, at: now, into: &effects)
            if followers[application]?.isFollowing != wasFollowing { hasNews = true }
        }
    }

    /// Takes a message from the source of a pool's table.
    mutating func take(
        _ message: FollowMessage, of application: ApplicationID, from sender: NodeID, _ shards: Shards,
        _ voters: [NodeID], at moment: Moment, into effects: inout Effects
    ) {
        let now = moment.now
        let sources = sources(application, shards, voters)
        guard var follower = followers[application] else { return }
        defer { followers[application] = follower }
        guard case .changes(_, let changes) = message else {
            return follower.refused(by: sender, sources, at: now, into: &effects)
        }
        let (formerRun, wasLapsed) = (follower.run, follower.isLapsed)
        let rows = follower.take(changes, from: sender, sources, at: now, into: &effects)
        var table = tables.removeValue(forKey: application) ?? PoolTable()
        // An answer that came too late, or from a source that was left, changes nothing.
        if follower.run != formerRun, follower.run != 0 { table.begin() }
        for row in rows.compactMap({ ShardRow(encoded: $0, at: moment.wall) }) {
            table.take(row, from: sender, at: moment.wall)
        }
        if follower.isComplete { table.complete() }
        tables[application] = table
        if !rows.isEmpty || follower.isLapsed != wasLapsed { hasNews = true }
        if !rows.isEmpty { extras.onRows() }
    }

    /// Where to ask about a pool: first the coordinator, then the other voters, since one of them may have
    /// taken over.
    private func sources(_ application: ApplicationID, _ shards: Shards, _ voters: [NodeID]) -> [NodeID] {
        let coordinator = shards.coordinator(of: application).flatMap { $0 == own ? nil : $0 }
        return (coordinator.map { [$0] } ?? []) + voters.filter { $0 != coordinator }
    }
}

// Large extras.
extension PoolBoard {
    mutating func fetchExtras(at now: Instant, into effects: inout Effects) {
        if extras.isRoundDue(at: now) {
            let references = applications.flatMap { tables[$0.id]?.extras(of: $0.id) ?? [] }
            extras.beginRound(references)
        }
        extras.wake(at: now, into: &effects)
    }

    mutating func take(
        _ message: ExtraMessage, from sender: NodeID, at now: Instant, into effects: inout Effects
    ) {
        if case .ask(let session) = message {
            return extras.answer(sender, about: session, at: now, into: &effects)
        }
        if extras.take(message, from: sender, at: now) { hasNews = true }
    }

    /// Puts the data in the place of its digest.
    private mutating func paintExtras() {
        showsRemoteExtras = false
        for pool in painted.indices {
            for place in painted[pool].holders.indices
            where painted[pool].holders[place].report.extraDigest != nil {
                let holder = painted[pool].holders[place]
                let session = LargeExtras.Session(
                    application: painted[pool].application, shard: holder.shard, since: holder.since)
                painted[pool].holders[place].report.extra = extras.bytes(of: session, at: holder.home) ?? []
                if holder.home != own { showsRemoteExtras = true }
            }
        }
    }
}

// The picture.
extension PoolBoard {
    /// Whether the last picture of the pools is out of date.
    func isStale(at wall: WallTime) -> Bool { hasNews || paintedUntil.map { $0 <= wall } ?? false }

    /// The pools as this node can show them.
    /// - Parameter node: what the view shows of a node.
    mutating func paint(
        _ clusters: Clusters, _ shards: Shards, at wall: WallTime, node: (NodeID) -> PoolTable.NodeName
    ) -> [ShardPool] {
        guard isStale(at: wall) else { return painted }
        indexClusters(clusters)
        paintedUntil = nil
        painted = applications.map { application in
            // An old table would show shards without bots.
            let isOwn = shards.isServing(application.id, at: readAt)
            let isKept = isOwn || followers[application.id]?.isLapsed == false
            let lag = isOwn ? .zero : followers[application.id]?.lag(at: readAt) ?? .zero
            let table = isKept ? tables[application.id] ?? PoolTable() : PoolTable()
            let next = table.painted(application, at: wall, lag: lag, deaths: deaths, node: node) { hash in
                guard hash != 0, let index = self.clusters.byHash[hash] else { return nil }
                let record = clusters[index]
                return ShardPool.Cluster(
                    identity: record.identity.text, fleet: record.entry.fleet.text, number: record.number)
            }
            if let until = next.until { paintedUntil = min(paintedUntil ?? until, until) }
            return next.pool
        }
        paintExtras()
        hasNews = false
        return painted
    }

    private mutating func indexClusters(_ clusters: Clusters) {
        let count = clusters.additions
        guard self.clusters.count != count else { return }
        var byHash: [UInt64: Int] = [:]
        for index in clusters.all where clusters.index(of: clusters[index].identity) == index {
            byHash[Shards.hash(clusters[index].identity.text)] = index
        }
        self.clusters = (count, byHash)
    }
}
