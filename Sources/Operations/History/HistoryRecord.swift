package import GossipCore
import Sharding

/// One fact of the mesh's history: an event, or a span of time (docs/reference/history.md).
package struct HistoryRecord: Hashable, Sendable {
    package enum Kind: UInt8, CaseIterable, Sendable {
        /// A time in which a coordinator observed a pool. Its shards were connected, except in the spans of this watch.
        case watch = 1
        // The spans of one shard. Without an `end`, they last as long as their watch.
        case outage, held, unknown
        /// History before `start` was dropped for lack of room.
        case horizon
        // Events.
        case shard, node, cluster, voters, pool
    }

    /// Derived from what happened, so that the records of several observers become one.
    package var id: UInt64
    package var kind: Kind
    package var start: WallTime
    package var end: WallTime?
    /// Rises with each change. Only spans, watches and the horizon change.
    var revision: UInt64 = 0
    /// The id of a span's watch.
    var watch: UInt64 = 0
    /// The change that an event names, or the cause of an outage.
    package var what = ""
    package var application = ""
    /// For a watch, the number of shards.
    package var shard: Int?
    package var node = ""
    package var cluster = ""
    /// For a grant, the time in its session.
    package var detail = ""

    static let dayMilliseconds: UInt64 = 86_400_000

    /// - Parameter key: tells this record from all others of its kind.
    init(_ kind: Kind, key: String, at start: WallTime, _ what: String = "") {
        id = Shards.hash("\(kind.rawValue) \(key)")
        (self.kind, self.start, self.what) = (kind, start, what)
    }

    var isSpan: Bool { kind == .outage || kind == .held || kind == .unknown }

    /// The last time that it may be about. A watch lasts a day at most.
    package var lastAt: WallTime {
        end ?? WallTime(milliseconds: start.milliseconds + (isSpan ? Self.dayMilliseconds : 0))
    }

    /// Of two observers of an event, the earlier one is closer to the truth.
    func replaces(_ other: HistoryRecord) -> Bool {
        revision == other.revision ? start < other.start : revision > other.revision
    }
}

/// ```
/// id 8 | kind 1 | watch 8 | start, end, revision, shard + 1: varint, 0 for none
/// what, application, node, cluster, detail: varint length, UTF-8
/// ```
/// Other kinds and a tail are of a later release. The longest record has 17 + 27 + 5 + 5 x 64 = 369 bytes.
extension HistoryRecord {
    static let bytesMax = 400
    private static let textBytesMax = 64

    package var encoded: [UInt8] {
        var writer = PayloadWriter()
        writer.word64(id)
        writer.byte(kind.rawValue)
        writer.word64(watch)
        for number in [
            start.milliseconds, end?.milliseconds ?? 0, revision, UInt64(shard.map { $0 + 1 } ?? 0),
        ] {
            writer.varint(number)
        }
        for text in [what, application, node, cluster, detail] { writer.text(text, max: Self.textBytesMax) }
        return writer.bytes
    }

    package init?(encoded: [UInt8]) {
        var reader = PayloadReader(encoded)
        guard let id = reader.word64(), let kind = reader.byte().flatMap(Kind.init),
            let watch = reader.word64(),
            let start = reader.varint(), let end = reader.varint(), end == 0 || end >= start,
            let revision = reader.varint(), let shard = reader.varint(), shard <= PoolSize.shardsMax + 1
        else { return nil }
        let texts = (0..<5).compactMap { _ in reader.text(max: Self.textBytesMax) }
        guard texts.count == 5 else { return nil }
        (self.id, self.kind, self.watch, self.revision) = (id, kind, watch, revision)
        self.start = WallTime(milliseconds: start)
        self.end = end == 0 ? nil : WallTime(milliseconds: end)
        self.shard = shard == 0 ? nil : Int(shard) - 1
        (what, application, node, cluster, detail) = (texts[0], texts[1], texts[2], texts[3], texts[4])
    }
}
