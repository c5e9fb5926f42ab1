package import GossipCore

/// A row of a pool's table, as the coordinator sends it to nodes that show the pool.
package enum ShardRow: Hashable, Sendable {
    case pool(PoolSummary)
    case held(ShardHolding)
    case free(shard: Int)
    /// The places of spares that do not fit the pool's row. Pages count from 1.
    case places(page: Int, [PoolHealth.SparePlace])
    /// Pages count from 0.
    case loads(page: Int, [NodeLoad])
    case standbys(page: Int, [StandbyPlace])

    /// The key of the row about the pool itself.
    static let poolKey = -1
    /// That of the first page of loads, below those of all places.
    static let loadKey = -2 - PoolSize.shardsMax

    static let standbyKey = loadKey - PoolSize.shardsMax

    static func standbyKeys(for count: Int) -> [Int] {
        stride(from: 0, to: count, by: StandbyPlace.pageSize).map { standbyKey - $0 / StandbyPlace.pageSize }
    }

    static func loadKeys(for nodes: Int) -> [Int] {
        stride(from: 0, to: nodes, by: NodeLoad.pageSize).map { loadKey - $0 / NodeLoad.pageSize }
    }

    package var key: Int {
        switch self {
        case .pool: Self.poolKey
        case .held(let holding): holding.session.shard
        case .free(let shard): shard
        case .places(let page, _): Self.poolKey - page
        case .loads(let page, _): Self.loadKey - page
        case .standbys(let page, _): Self.standbyKey - page
        }
    }
}

package struct PoolSummary: Hashable, Sendable {
    package var size: PoolSize?
    package var term: UInt64
    package var discord: GatewayInfo?
    package var resize: ResizeProgress?
    /// Since when no bot has held a shard; nil while one does, and if none ever did.
    package var idleSince: WallTime?
    package var health = PoolHealth()
    /// It is not sent.
    package var lastRelease: ShardRelease?
}

/// A session on its shard. Times are by this node's own clock.
package struct ShardHolding: Hashable, Sendable {
    /// As `SessionID.shown`, because other nodes get this.
    package var session: SessionID
    /// Whether its bot was told to stop.
    package var isOver: Bool
    /// The node at which the bot connected or last beat; nil if it has not beaten since the coordinator
    /// changed.
    package var node: NodeID?
    /// A hash of the cluster that holds it, zero without one.
    package var cluster: UInt64
    package var heardAt: WallTime
    /// When the bot's promise ends, and when the shard is free if nothing is heard.
    package var endsAt: WallTime
    package var freeAt: WallTime
    /// When it is the bot's turn to identify; zero if that is long ago.
    package var turnAt: WallTime
    package var report: SessionReport
    /// Whether `report.gateway` is from an Argus snapshot.
    package var isFromSnapshot = false
    /// Since when the bot has not been connected; zero if it is, or does not report.
    package var darkSince = WallTime(milliseconds: 0)
    /// Whether `darkSince` began under an earlier lease.
    package var isRetry = false
    /// Whether it has the number of shards that a resize is about to replace.
    package var isFormer = false
    /// Whether `node` has died since `heardAt`. It may be running again.
    package var isOrphan = false
    /// As in `ShardPool.Holder`. They are not sent.
    package var count = 0
    package var connectedAt: WallTime?
    package var hasBeaten = false

    /// - Parameter moment: ties the two clocks together.
    init(_ lease: Lease, at moment: Moment) {
        func wall(_ instant: Instant) -> WallTime {
            let offset = (instant - moment.now).nanoseconds / 1_000_000
            return WallTime(milliseconds: UInt64(max(0, Int64(clamping: moment.wall.milliseconds) + offset)))
        }
        session = lease.session.shown
        isOver = lease.phase == .over && lease.switchedAt == nil || lease.phase == .freeing
        node = lease.holder.node
        cluster = lease.holder.cluster
        heardAt = lease.seat.heardAt.map(wall) ?? WallTime(milliseconds: 0)
        endsAt = wall(lease.grant.promisedUntil)
        freeAt = wall(lease.deadline)
        let turn = lease.health.waitsUntil > .zero ? lease.health.waitsUntil : lease.seat.turnAt
        turnAt = turn.map(wall) ?? WallTime(milliseconds: 0)
        report = lease.report
        report.progress = nil
        report.gateway = lease.health.shown(at: moment.now)
        isFromSnapshot = lease.health.isFromSnapshot
        (isRetry, hasBeaten) = (lease.health.failedSince != nil, lease.seat.hasBeaten)
        connectedAt = lease.health.connectedAt.map(wall)
        if let since = lease.health.failedSince ?? lease.health.darkSince { darkSince = wall(since) }
    }
}

/// ```
/// 1 pool   size and Discord's answer, each: 1 if there, then it | term varint
///          resize likewise: former, moved, missing, unable varint
///          idle since likewise: varint ms | clock varint ms | health
/// 2 held   session 16 | flags 1 (1 over, 2 node, 4 retry, 8 former, 16 of a host's cluster, 32 orphan)
///          node 16 | cluster 8 | heard, end, free: varint ms | report
///          clock, turn: varint ms | if known: gateway state | from a snapshot 1 | dark since, varint ms
///          if known: process 4 | readiness | if known: load, need, deploy
/// 3 free   shard varint
/// 4 places page, count varint | each: node 16, spares and room varint
/// 5 loads  page, count varint | each
/// 6 standbys, likewise
/// ```
/// The sender's clock lets the receiver translate the other times to its own clock.
extension ShardRow {
    package func encoded(at clock: WallTime) -> [UInt8] {
        var writer = PayloadWriter()
        switch self {
        case .pool(let summary):
            writer.byte(1)
            writer.optional(summary.size) { $1.write(to: &$0) }
            writer.optional(summary.discord) { $1.write(to: &$0) }
            writer.varint(summary.term)
            writer.optional(summary.resize) { writer, resize in
                for number in [
                    resize.formerShards, resize.movedShards, resize.missingBots, resize.unableBots,
                ] {
                    writer.varint(UInt64(number))
                }
            }
            writer.optional(summary.idleSince) { $0.varint($1.milliseconds) }
            writer.varint(clock.milliseconds)
            summary.health.write(to: &writer)
        case .held(let holding):
            writer.byte(2)
            writer.session(holding.session)
            let orphan: UInt8 = holding.isOrphan ? 32 : 0
            writer.byte(
                (holding.isOver ? 1 : 0) | (holding.node == nil ? 0 : 2) | (holding.isRetry ? 4 : 0)
                    | (holding.isFormer ? 8 : 0) | (holding.report.cluster == 0 ? 0 : 16)
                    | orphan)
            if let node = holding.node { writer.node(node) }
            writer.word64(holding.cluster)
            for time in [holding.heardAt, holding.endsAt, holding.freeAt] { writer.varint(time.milliseconds) }
            holding.report.write(to: &writer)
            writer.varint(clock.milliseconds)
            writer.varint(holding.turnAt.milliseconds)
            let hasProcess = holding.report.process != 0 || holding.report.hasReadiness
            guard holding.report.gateway != nil || hasProcess else { break }
            GatewayState.write(holding.report.gateway, to: &writer)
            writer.byte(holding.isFromSnapshot ? 1 : 0)
            writer.varint(holding.darkSince.milliseconds)
            if hasProcess { writer.word32(holding.report.process) }
            if holding.report.hasReadiness { holding.report.writeReadiness(to: &writer) }
            guard holding.report.load != nil || holding.report.deploy != nil else { break }
            ClusterLoad.write(holding.report.load, to: &writer)
            ClusterNeed.write(holding.report.need, to: &writer)
            if holding.report.deploy != nil { DeployReport.write(holding.report.deploy, to: &writer) }
        case .loads(let page, let nodes):
            writer.byte(5)
            writer.varint(UInt64(page))
            writer.list(nodes) { $1.write(to: &$0) }
        case .standbys(let page, let places):
            writer.byte(6)
            writer.varint(UInt64(page))
            writer.list(places) { $1.write(to: &$0) }
        case .free(let shard):
            writer.byte(3)
            writer.varint(UInt64(shard))
        case .places(let page, let places):
            writer.byte(4)
            writer.varint(UInt64(page))
            writer.list(places) { writer, place in
                writer.node(place.node)
                for number in [place.count, place.room] { writer.varint(UInt64(number)) }
            }
        }
        return writer.bytes
    }

    package init?(encoded: [UInt8], at clock: WallTime) {
        // The former version does not send its clock.
        func translated(_ time: WallTime, sentAt: UInt64?) -> WallTime {
            guard let sentAt, time.milliseconds > 0 else { return time }
            let distance = Int64(clamping: time.milliseconds) - Int64(clamping: sentAt)
            return WallTime(milliseconds: UInt64(max(0, Int64(clamping: clock.milliseconds) + distance)))
        }
        var reader = PayloadReader(encoded)
        switch reader.byte() {
        case 1:
            guard let size = reader.optional({ PoolSize(from: &$0) }),
                let discord = reader.optional({ GatewayInfo(from: &$0) }), let term = reader.varint()
            else { return nil }
            // The former version ends here.
            let resize = reader.optional { ResizeProgress(from: &$0) }
            let idleSince = reader.optional { $0.varint().map(WallTime.init) }
            let sentAt = reader.varint()
            self = .pool(
                PoolSummary(
                    size: size.value, term: term, discord: discord.value, resize: resize?.value,
                    idleSince: idleSince?.value.map { translated($0, sentAt: sentAt) },
                    health: PoolHealth(from: &reader)))
        case 2:
            guard var holding = ShardHolding(from: &reader) else { return nil }
            // The former version ends here.
            let sentAt = reader.varint()
            holding.turnAt = WallTime(milliseconds: reader.varint() ?? 0)
            holding.report.gateway = GatewayState(from: &reader)
            holding.isFromSnapshot = reader.flag() == true
            holding.darkSince = WallTime(milliseconds: reader.varint() ?? 0)
            holding.report.process = reader.word32() ?? 0
            holding.report.readReadiness(from: &reader)
            if holding.report.cluster != 0 {
                let (load, need) = (ClusterLoad(from: &reader), ClusterNeed(from: &reader))
                (holding.report.load, holding.report.need) = (load, load == nil ? nil : need)
                holding.report.deploy = DeployReport(from: &reader)
            }
            for time in [\ShardHolding.heardAt, \.darkSince, \.endsAt, \.freeAt, \.turnAt] {
                holding[keyPath: time] = translated(holding[keyPath: time], sentAt: sentAt)
            }
            self = .held(holding)
        case 3:
            guard let shard = reader.varint(), shard < PoolSize.shardsMax else { return nil }
            self = .free(shard: Int(shard))
        case 4:
            guard let page = reader.varint(max: UInt64(PoolSize.shardsMax)), page > 0,
                let places = reader.list(max: PoolHealth.sparePlacesMax, { PoolHealth.SparePlace(from: &$0) })
            else { return nil }
            self = .places(page: Int(page), places)
        case 5:
            guard let page = reader.varint(max: UInt64(PoolSize.shardsMax)),
                let nodes = reader.list(max: NodeLoad.pageSize, { NodeLoad(from: &$0) })
            else { return nil }
            self = .loads(page: Int(page), nodes)
        case 6:
            guard let page = reader.varint(max: UInt64(PoolSize.shardsMax)),
                let places = reader.list(max: StandbyPlace.pageSize, { StandbyPlace(from: &$0) })
            else { return nil }
            self = .standbys(page: Int(page), places)
        default: return nil
        }
    }
}

extension PoolHealth.SparePlace {
    fileprivate init?(from reader: inout PayloadReader) {
        guard let node = reader.node(), let count = reader.varint(), let room = reader.varint() else {
            return nil
        }
        self.init(node: node, count: Int(count), room: Int(room))
    }
}

extension ResizeProgress {
    fileprivate init?(from reader: inout PayloadReader) {
        guard let former = reader.varint(), let moved = reader.varint(), let missing = reader.varint(),
            let unable = reader.varint()
        else { return nil }
        self.init(
            formerShards: Int(clamping: former), movedShards: Int(clamping: moved),
            missingBots: Int(clamping: missing), unableBots: Int(clamping: unable))
    }
}

extension ShardHolding {
    fileprivate init?(from reader: inout PayloadReader) {
        guard let session = reader.session(), let flags = reader.byte() else { return nil }
        if flags & 2 != 0 {
            guard let node = reader.node() else { return nil }
            self.node = node
        }
        guard let cluster = reader.word64(), let heardAt = reader.varint(), let endsAt = reader.varint(),
            let freeAt = reader.varint(), let report = SessionReport(from: &reader)
        else { return nil }
        self.session = session
        isOver = flags & 1 != 0
        (isRetry, isFormer) = (flags & 4 != 0, flags & 8 != 0)
        isOrphan = flags & 32 != 0
        self.cluster = cluster
        (self.heardAt, self.endsAt) = (WallTime(milliseconds: heardAt), WallTime(milliseconds: endsAt))
        self.freeAt = WallTime(milliseconds: freeAt)
        turnAt = WallTime(milliseconds: 0)
        self.report = report
        if flags & 16 != 0 { self.report.cluster = max(cluster, 1) }
    }
}
