package import GossipCore
package import Membership
import Sharding

/// One node's part in the history of the mesh, without input or output (docs/reference/history.md).
///
/// A few nodes, the *keepers*, record the changes that they see, and copy from each other. Any other node copies from them
/// while somebody reads. It runs beside the roster, so that a large logbook never delays the gossip loop.
package struct Historian: Sendable {
    package private(set) var book: Logbook
    package private(set) var sync: HistorySync
    private var pools: [ApplicationID: PoolRecorder] = [:]
    private var deaths = OpenDeaths()
    private var deploys = DeployRecorder()
    private var stops = StopRecorder()
    private var failuresRevision = 0
    private var isKeeper = false
    private var readUntil = Instant.zero
    private var expiredAt: Instant?
    /// Milliseconds to add to this node's clock. It is zero unless most clocks of the mesh say otherwise.
    private var correction: Int64 = 0
    /// By the corrected clock.
    private var time = WallTime(milliseconds: 0)

    private static let keepersMin = 3
    private static let readSpan = Instant.Span.seconds(60)
    private static let expiryPeriod = Instant.Span.seconds(3_600)

    package init(_ book: Logbook = Logbook(), cursors: [NodeID: UInt64] = [:]) {
        self.book = book
        sync = HistorySync(cursors: cursors)
    }

    /// The living voters, and as many other nodes as make three.
    package static func keepers(in picture: FleetPicture) -> [NodeID] {
        var (voters, others): ([NodeID], [NodeID]) = ([], [])
        for place in picture.members.indices where picture.members[place].record.state < .dead {
            let id = picture.members[place].record.id
            let isVoter = picture.status.voting.voters.contains(id)
            guard isVoter || others.count < keepersMin,
                id == picture.status.own.id
                    || picture.nodeNotices.level(of: id) ?? .first >= Feature.history.level
            else { continue }
            if isVoter { voters.append(id) } else { others.append(id) }
        }
        return voters + others.prefix(max(0, keepersMin - voters.count))
    }

    /// Whether `book` has all that the keepers in reach know.
    package func isComplete(at now: Instant) -> Bool { sync.isComplete(isKeeper: isKeeper, at: now) }

    package func isActive(at now: Instant) -> Bool { isKeeper || now < readUntil }

    package mutating func onRead(at now: Instant) { readUntil = now + Self.readSpan }

    /// Call it twice a second.
    package mutating func look(at batch: ChangeStream.Batch, now: Instant) -> [HistorySync.Message] {
        let picture = batch.assessment.picture
        let (own, keepers, wasKeeper) = (picture.status.own.id, Self.keepers(in: picture), isKeeper)
        isKeeper = keepers.contains(own)
        setClock(batch)
        if expiredAt.map({ now - $0 > Self.expiryPeriod }) ?? true, isKeeper || picture.status.isSynchronised
        {
            book.expire(at: time)
            expiredAt = now
        }
        if isKeeper { recordMesh(batch, isFirst: !wasKeeper) }
        for record in deaths.returns(in: picture, after: book, at: time) { book.merge(record, at: time) }
        recordPools(batch)
        return sync.follow(
            isActive(at: now) ? keepers.filter { $0 != own } : [], isRead: now < readUntil, at: now)
    }

    /// The other clocks are known only to the minute. So after a step of its own, this node keeps to its former time if that
    /// is about right.
    private mutating func setClock(_ batch: ChangeStream.Batch) {
        let picture = batch.assessment.picture
        var steps: [Int64] = []
        for event in batch.events { if case .clockStep(let step) = event.news { steps.append(step) } }
        let next = picture.clockCorrection(former: steps.reduce(correction, &-))
        if !steps.isEmpty || next != correction {
            for application in pools.keys { pools[application]?.onClockStep() }
        }
        (correction, time) = (next, picture.generatedAt.shifted(by: next))
    }

    private mutating func recordMesh(_ batch: ChangeStream.Batch, isFirst: Bool) {
        let picture = batch.assessment.picture
        var records: [HistoryRecord] = []
        if isFirst || batch.events.contains(where: { if case .meshSeen = $0.news { true } else { false } }) {
            records = MeshRecorder.records(
                in: picture, start: picture.status.startedAt.shifted(by: correction))
            records += MeshRecorder.restarts(in: picture, after: book, correction: correction)
        }
        if picture.failures.revision != failuresRevision {
            failuresRevision = picture.failures.revision
            records += MeshRecorder.failures(in: picture)
        }
        for event in batch.events {
            let at = picture.wall(at: event.at.now).shifted(by: correction)
            records += MeshRecorder.records(of: event.news, at: at, own: picture.status.own).map {
                DeployRecorder.describe($0, of: event.news, in: picture)
            }
        }
        records += deploys.versionChanges(in: picture) + stops.changes(in: picture, correction: correction)
        for record in records { book.merge(record, at: time) }
    }

    private mutating func recordPools(_ batch: ChangeStream.Batch) {
        var records: [HistoryRecord] = []
        for pool in batch.assessment.picture.pools {
            guard pool.source == .own, pool.wasUsed, pool.size != nil else {
                pools[pool.application] = nil
                continue
            }
            pools[pool.application, default: PoolRecorder(pool, book)].look(at: pool, batch, into: &records)
        }
        // The coordinator that made a grant knows its time best.
        for var record in records where record.kind != .shard || book[record.id] == nil {
            (record.start, record.end) = (
                record.start.shifted(by: correction), record.end?.shifted(by: correction)
            )
            book.merge(record, at: time)
        }
    }

    package mutating func receive(_ message: [UInt8], from sender: NodeID, at now: Instant) -> [HistorySync
        .Message]
    {
        sync.receive(message, from: sender, &book, time: time, at: now)
    }

    /// The last node that stops has nobody else to record it.
    package mutating func onStop(of own: MemberRecord, at wall: WallTime) {
        if isKeeper {
            book.merge(MeshRecorder.event(.stopped, of: own, at: wall.shifted(by: correction)), at: time)
        }
    }
}

extension FleetPicture {
    /// A reading of this node's clock as a time of the history.
    package func historyTime(_ wall: WallTime) -> WallTime { wall.shifted(by: clockCorrection(former: 0)) }

    /// Milliseconds to add to this node's clock if most clocks of the mesh disagree with it. Two clocks alone do not show which
    /// is wrong.
    /// - Parameter former: is kept while it is about right. The two limits are further apart than `commonTime` wavers.
    fileprivate func clockCorrection(former: Int64) -> Int64 {
        guard !findings.clocks.isEmpty, let error = commonTime?.distance(from: generatedAt),
            error.magnitude > 180_000
        else { return 0 }
        return (error &- former).magnitude <= 300_000 ? former : error
    }
}
