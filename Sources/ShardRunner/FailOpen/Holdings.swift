import GossipCore
import Membership
import Sharding

/// The clusters that a host may start without a coordinator, as it stores them for its next run (docs/internals/formats.md).
struct Holdings: Equatable, Sendable {
    struct Cluster: Equatable, Sendable {
        var identity: String
        var sessions: [SessionID]
        /// The size of the pool.
        var shards: Int
        /// As in `ShardGrant`.
        var span: Instant.Span
        var hold: Instant.Span
        var mandate: Mandate
        var ownTurns: Int
        /// `HeldGrant.wasReturned`.
        var wasReturned: Bool

        func grants(endingAt end: Instant) -> [ShardGrant] {
            sessions.map {
                var grant = ShardGrant(
                    session: $0.description, shard: $0.shard, shards: shards, end: end, span: span)
                grant.hold = hold
                return grant
            }
        }
    }

    /// `ClusterClaim.host`.
    var host: UInt64 = 0
    var boot: UInt64 = 0
    /// Empty if it is unknown.
    var fleet = ""
    var clusters: [Cluster] = []
    /// The clusters of a stopped bot wait for its resume.
    var stops = StopCount()
}

/// `format 1 | host, boot 8 | fleet | clusters: identity, sessions, then shards, span, hold, own turns varint, mandate, returned 1 |
/// stops varint, unless it is zero`
extension Holdings {
    private static let format: UInt8 = 1
    private static let textBytesMax = 256

    var encoded: [UInt8] {
        var writer = PayloadWriter()
        writer.byte(Self.format)
        for hash in [host, boot] { writer.word64(hash) }
        writer.text(fleet, max: Self.textBytesMax)
        writer.list(clusters) { writer, cluster in
            writer.text(cluster.identity, max: Self.textBytesMax)
            writer.list(cluster.sessions) { $0.session($1) }
            let spans = [cluster.span, cluster.hold].map { Int($0.nanoseconds / 1_000_000) }
            for number in [cluster.shards] + spans + [cluster.ownTurns] { writer.varint(UInt64(number)) }
            cluster.mandate.write(to: &writer)
            writer.byte(cluster.wasReturned ? 1 : 0)
        }
        if stops != StopCount() { writer.varint(stops.number) }
        return writer.bytes
    }

    init?(encoded: [UInt8]) {
        var reader = PayloadReader(encoded)
        guard reader.byte() == Self.format, let host = reader.word64(), let boot = reader.word64(),
            let fleet = reader.text(max: Self.textBytesMax),
            let clusters = reader.list(max: PoolSize.shardsMax, Self.cluster)
        else { return nil }
        self.init(host: host, boot: boot, fleet: fleet, clusters: clusters, stops: StopCount(from: &reader))
    }

    private static func cluster(from reader: inout PayloadReader) -> Cluster? {
        guard let identity = reader.text(max: textBytesMax),
            let sessions = reader.list(max: ClusterClaim.shardsMax, { $0.session() }), !sessions.isEmpty
        else { return nil }
        let numbers = (0..<4).compactMap { _ in reader.varint(max: UInt64(UInt32.max)).map { Int($0) } }
        guard numbers.count == 4, sessions.allSatisfy({ $0.shard < numbers[0] }),
            let mandate = Mandate(from: &reader),
            let wasReturned = reader.flag()
        else { return nil }
        return Cluster(
            identity: identity, sessions: sessions, shards: numbers[0], span: .milliseconds(numbers[1]),
            hold: .milliseconds(numbers[2]), mandate: mandate, ownTurns: numbers[3], wasReturned: wasReturned)
    }
}
