package import GossipCore
package import Membership
import Sharding

/// One node's part in the history of the mesh, without input or output (docs/history.md).
///
/// A few nodes, the *keepers*, record what their pictures show, and copy from each other. Any other node copies from them
/// while somebody reads. It runs beside the roster, so that a large logbook never delays the gossip loop.
package struct Historian: Sendable {
    package private(set) var book: Logbook
    package private(set) var sync: HistorySync
    private var mesh = MeshRecorder()
    private var pools: [ApplicationID: PoolRecorder] = [:]
    private var isKeeper = false
    private var readUntil = Instant.zero
    private var expiredAt: Instant?
    /// By this node's clock, unless most clocks of the mesh say otherwise.
    private var time = WallTime(milliseconds: 0)

    private static let keepersMin = 3
    private static let clockToleranceMilliseconds: UInt64 = 180_000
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
    package mutating func look(at picture: FleetPicture, now: Instant) -> [HistorySync.Message] {
        let (own, keepers) = (picture.status.own.id, Self.keepers(in: picture))
        let (wall, common) = (picture.generatedAt, picture.commonTime ?? picture.generatedAt)
        isKeeper = keepers.contains(own)
        time =
            max(wall.age(of: common), common.age(of: wall)) > Self.clockToleranceMilliseconds ? common : wall
        if expiredAt.map({ now - $0 > Self.expiryPeriod }) ?? true, isKeeper || picture.status.isSynchronised
        {
            book.expire(at: time)
            expiredAt = now
        }
        var records: [HistoryRecord] = []
        if isKeeper { records = mesh.look(at: picture) } else { mesh = MeshRecorder() }
        for pool in picture.pools {
            guard pool.source == .own, pool.wasUsed, pool.size != nil else {
                pools[pool.application] = nil
                continue
            }
            pools[pool.application, default: PoolRecorder(pool, book)].look(at: pool, picture, into: &records)
        }
        for record in records { book.merge(record, at: time) }
        return sync.follow(isActive(at: now) ? keepers.filter { $0 != own } : [], at: now)
    }

    package mutating func receive(_ message: [UInt8], from sender: NodeID, at now: Instant) -> [HistorySync
        .Message]
    {
        sync.receive(message, from: sender, &book, time: time, at: now)
    }

    /// The last node that stops has nobody else to record it.
    package mutating func onStop(of own: MemberRecord, at wall: WallTime) {
        if isKeeper { book.merge(MeshRecorder.event(.stopped, of: own, at: wall), at: time) }
    }
}
