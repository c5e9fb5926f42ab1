import GossipCore
import Membership
import Sharding

/// Records who ran the shards of a pool, and when they were not connected. Only the coordinator does so.
struct PoolRecorder: Sendable {
    /// The last bot on a shard.
    private struct Bot: Sendable {
        /// When its session began.
        var since: WallTime
        var node: String
        var cluster: String
        /// Whether this coordinator has heard it.
        var wasHeard = false
        /// Whether it held the shard at the last look.
        var isPresent = false
    }

    /// What a shard's span should say. A connected shard has none.
    private struct Finding {
        var kind: HistoryRecord.Kind
        var cause: OutageCause?
        var since: WallTime
    }

    private struct Span: Sendable {
        var record: HistoryRecord
        /// The session of a bot that is not heard, while nothing else is known against it.
        var silentSession: WallTime?
    }

    private var watch: HistoryRecord?
    /// When this coordinator began to observe.
    private var firstLook: WallTime?
    private var spans: [Int: Span] = [:]
    private var bots: [Int: Bot] = [:]

    /// After a longer time between two pictures, the node stood still and has missed what happened.
    private static let gapMilliseconds: UInt64 = 5_000
    /// An inherited session is unknown after the first time without a beat, and offline after the second.
    private static let unheardMilliseconds: (unknown: UInt64, outage: UInt64) = (12_000, 45_000)

    /// A new coordinator learns where the bots run from their beats, or from the logbook if they never beat again.
    init(_ pool: ShardPool, _ book: Logbook) {
        let grants = book.entries().map(\.record).filter { $0.kind == .shard && $0.application == pool.name }
        for grant in grants.sorted(by: { $0.start < $1.start }) {
            guard let shard = grant.shard, let since = UInt64(grant.detail) else { continue }
            bots[shard] = Bot(since: WallTime(milliseconds: since), node: grant.node, cluster: grant.cluster)
        }
    }

    /// The times before and after a step cannot be compared, so the next look begins a new watch.
    mutating func onClockStep() { watch = nil }

    mutating func look(at pool: ShardPool, _ batch: ChangeStream.Batch, into records: inout [HistoryRecord]) {
        let picture = batch.assessment.picture
        let now = picture.generatedAt
        records += events(of: pool, batch)
        guard now != watch?.end, let size = pool.size?.shards else { return }
        let count = max(size, pool.resize?.formerShards ?? 0)
        extendWatch(of: pool, shards: count, picture, into: &records)
        let holders = Dictionary(pool.holders.lazy.filter { $0.state != .grace }.map { ($0.shard, $0) }) {
            $1
        }
        let down = Set(picture.members.lazy.filter { $0.record.state >= .dead }.map(\.record.name))
            .subtracting(picture.members.lazy.filter { $0.record.state < .dead }.map(\.record.name))
        let isResting = picture.isResting(pool)
        let isFailing = batch.assessment.judgement.problems(of: pool).contains { $0.severity == .down }
        for shard in 0..<count {
            let holder = Self.server(of: shard, holders, pool)
            let isServed = holder.map { $0.isRunning || Self.isTakingOver($0, holders, pool) } ?? false
            var finding = judge(shard, holder, isServed: isServed, pool, downNodes: down, at: now)
            if finding?.kind == .outage, pool.health.loops.contains(where: { $0.shard == shard }) {
                finding?.cause = .crashLoop
            }
            if !isServed, isResting || !isFailing && spans[shard]?.record.isOfStop == true {
                finding = Finding(kind: .unknown, cause: .stopped, since: now)
            }
            // A bot that restarts often is shown as connected only from its second beat on.
            let isOnTrial =
                holder?.shardState == .starting && holder?.connectedAt != nil && holder?.darkSince == nil
            if !isOnTrial { update(shard, finding, holder, at: now, into: &records) }
            noteBot(holder, on: shard)
        }
    }

    private mutating func extendWatch(
        of pool: ShardPool, shards: Int, _ picture: FleetPicture, into records: inout [HistoryRecord]
    ) {
        let now = picture.generatedAt
        let last = watch?.end.flatMap { $0 < now && now.age(of: $0) <= Self.gapMilliseconds ? $0 : nil }
        if last == nil { firstLook = now }
        if last == nil || watch?.shard != shards
            || now.age(of: watch?.start ?? now) >= HistoryRecord.dayMilliseconds
        {
            let key = "\(picture.status.own.id) \(now.milliseconds) \(pool.name)"
            var next = HistoryRecord(.watch, key: key, at: last ?? now)
            (next.application, next.shard) = (pool.name, shards)
            // Open spans end with their watch. Readers join them with those of the next one.
            (watch, spans) = (next, [:])
        }
        watch?.end = now
        watch?.revision += 1
        if let watch { records.append(watch) }
    }

    /// Grants and resizes.
    private func events(of pool: ShardPool, _ batch: ChangeStream.Batch) -> [HistoryRecord] {
        let picture = batch.assessment.picture
        // A session has the time of the bot's node, whose clock may differ. That is the best there is for an inherited one.
        func inherited(_ shard: FleetEvent.ShardNews) -> HistoryRecord? {
            Self.grant(shard, at: min(shard.since, picture.generatedAt))
        }
        var all: [HistoryRecord?] {
            pool.holders.filter { $0.state != .grace }.map { inherited(FleetEvent.ShardNews($0, of: pool)) }
        }
        // The events before the first look were a former coordinator's.
        if firstLook == nil { return all.compactMap { $0 } }
        var records: [HistoryRecord?] = []
        for event in batch.events {
            let time = picture.wall(at: event.at.now)
            switch event.news {
            case .poolSeen(let seen) where seen.application == pool.application: records += all
            case .shard(let shard, .held) where shard.application == pool.name && shard.isNewSession:
                records += [Self.grant(shard, at: time), DeployRecorder.wayBack(shard, at: time)]
            case .shardDetails(let shard) where shard.application == pool.name:
                records.append(inherited(shard))
            case .resize(pool.name, let former, let size):
                let change: HistoryChange = former == nil ? .resizeEnded : .resizeBegan
                var record = HistoryRecord(
                    .pool, key: "\(time.milliseconds) \(pool.name)", at: time, change.rawValue)
                (record.application, record.detail) = (
                    pool.name, former.map { "\($0) to \(size)" } ?? "\(size)"
                )
                records.append(record)
            default: break
            }
        }
        return records.compactMap { $0 }
    }

    /// - Returns: nil while the bot's node is not known.
    private static func grant(_ shard: FleetEvent.ShardNews, at time: WallTime) -> HistoryRecord? {
        guard let node = shard.homeName else { return nil }
        var record = HistoryRecord(
            .shard, key: "\(shard.shard) \(shard.since.milliseconds) \(shard.application)", at: time,
            HistoryChange.granted.rawValue)
        (record.application, record.shard, record.detail) = (
            shard.application, shard.shard, "\(shard.since.milliseconds)"
        )
        (record.node, record.cluster) = (node, shard.cluster?.identity ?? "")
        return record
    }

    /// The bot that answers a shard's guilds, or will. During a resize it may run under either number of shards.
    private static func server(of shard: Int, _ holders: [Int: ShardPool.Holder], _ pool: ShardPool)
        -> ShardPool.Holder?
    {
        guard let former = pool.resize?.formerShards, let size = pool.size?.shards, min(former, size) > 0
        else {
            return holders[shard]
        }
        let candidates = [former, size].compactMap { count in
            holders[shard % count].flatMap { $0.count == count ? $0 : nil }
        }
        return candidates.first(where: \.isRunning) ?? candidates.first
    }

    /// Whether the former bot of a live resize has chosen when to leave these guilds to this standby. The standby hears of it
    /// with its next beat, and keeps the events until then.
    private static func isTakingOver(
        _ standby: ShardPool.Holder, _ holders: [Int: ShardPool.Holder], _ pool: ShardPool
    ) -> Bool {
        guard standby.report.switching?.isStandby == true, [.connected, .held].contains(standby.shardState),
            let former = pool.resize?.formerShards, former > 0,
            let change = holders[standby.shard % former]?.report.switching
        else { return false }
        return change.shards == standby.count && change.since > 0
    }

    private func judge(
        _ shard: Int, _ holder: ShardPool.Holder?, isServed: Bool, _ pool: ShardPool, downNodes: Set<String>,
        at now: WallTime
    ) -> Finding? {
        let (last, firstLook) = (bots[shard], firstLook ?? now)
        if let holder, isServed {
            return holder.shardState == .held ? Finding(kind: .held, since: now) : nil
        }
        let isNodeDown = last.map { downNodes.contains($0.node) } ?? false
        if let holder, holder.lastBeat.milliseconds == 0 {
            let silence = now.age(of: firstLook)
            if isNodeDown || silence >= Self.unheardMilliseconds.outage {
                return Finding(kind: .outage, cause: isNodeDown ? .nodeDown : .silent, since: firstLook)
            }
            return silence < Self.unheardMilliseconds.unknown
                ? nil : Finding(kind: .unknown, since: firstLook)
        }
        if let holder, holder.shardState != .starting {
            let isSilent = holder.shardState == .silent && !holder.isHung
            let cause: OutageCause =
                holder.state == .lost ? .nodeDown : isSilent ? .silent : holder.isHung ? .hung : .disconnected
            // If an inherited session's first beat tells of an outage, that goes on from the former coordinator.
            let isFirstBeat =
                last?.since == holder.since && last?.wasHeard == false
                && now.age(of: firstLook) < Self.unheardMilliseconds.unknown
            let since = isFirstBeat ? firstLook : holder.darkSince ?? (isSilent ? holder.lastBeat : now)
            return Finding(kind: .outage, cause: cause, since: since)
        }
        guard let last, last.isPresent, last.since != holder?.since else {
            return Finding(kind: .outage, cause: holder == nil ? .noBot : .starting, since: now)
        }
        let cause: OutageCause =
            switch pool.lastRelease.flatMap({ $0.since == last.since ? $0.reason : nil }) {
            case .restart: .restart
            case .move: .evacuation
            case nil:
                isNodeDown ? .nodeDown : pool.resize != nil ? .resize : last.wasHeard ? .botEnded : .silent
            }
        return Finding(kind: .outage, cause: cause, since: last.wasHeard ? now : firstLook)
    }

    private mutating func update(
        _ shard: Int, _ finding: Finding?, _ holder: ShardPool.Holder?, at now: WallTime,
        into records: inout [HistoryRecord]
    ) {
        guard let watch else { return }
        // The first look of a watch covers the time since the last look of the one before.
        var start = watch.revision == 1 ? watch.start : min(max(finding?.since ?? now, watch.start), now)
        let former = spans[shard]
        if var span = former, span.record.kind != finding?.kind {
            if span.record.kind == .unknown, !span.record.isOfStop, finding?.kind == .outage {
                spans[shard]?.record.kind = .outage
            } else {
                // The same session is back, so its bot may have run all the time.
                if let silent = span.silentSession, silent == holder?.since { span.record.kind = .unknown }
                if finding == nil, let time = holder?.connectedAt, time > span.record.start {
                    start = min(start, time)
                }
                start = max(start, span.record.start)
                (span.record.end, span.record.revision) = (start, span.record.revision + 1)
                records.append(span.record)
                spans[shard] = nil
            }
        }
        guard let finding else { return }
        var span = spans[shard] ?? open(finding, on: shard, holder, from: start, in: watch, at: now)
        if finding.cause?.isSilence == false { span.silentSession = nil }
        if let cause = finding.cause, OutageCause(rawValue: span.record.what).map(cause.explainsMore) ?? true
        {
            // The end of a silent bot's lease explains nothing.
            if cause != .botEnded || span.record.what != OutageCause.silent.rawValue {
                span.record.what = cause.rawValue
            }
            if cause == .nodeDown { span.record.node = holder?.homeName ?? bots[shard]?.node ?? "" }
        }
        if let code = holder?.closeCode, finding.kind == .outage {
            span.record.detail = "close code \(code.number)"
        }
        if span.record != former?.record {
            span.record.revision += 1
            records.append(span.record)
        }
        spans[shard] = span
    }

    private func open(
        _ finding: Finding, on shard: Int, _ holder: ShardPool.Holder?, from start: WallTime,
        in watch: HistoryRecord,
        at now: WallTime
    ) -> Span {
        var record = HistoryRecord(finding.kind, key: "\(watch.id) \(shard) \(now.milliseconds)", at: start)
        (record.watch, record.application, record.shard) = (watch.id, watch.application, shard)
        if let last = bots[shard], last.isPresent || last.since == holder?.since {
            (record.node, record.cluster) = (last.node, last.cluster)
        } else if let holder {
            (record.node, record.cluster) = (holder.homeName ?? "", holder.cluster?.identity ?? "")
        }
        return Span(record: record, silentSession: finding.cause?.isSilence == true ? holder?.since : nil)
    }

    private mutating func noteBot(_ holder: ShardPool.Holder?, on shard: Int) {
        guard let holder else {
            bots[shard]?.isPresent = false
            return
        }
        let known = bots[shard].flatMap { $0.since == holder.since ? $0 : nil }
        bots[shard] = Bot(
            since: holder.since, node: holder.homeName ?? known?.node ?? "",
            cluster: holder.cluster?.identity ?? known?.cluster ?? "",
            wasHeard: holder.lastBeat.milliseconds > 0, isPresent: true)
    }
}
