import GossipCore
import Sharding

/// Messages between a follower and its source (`Command.send`, record 22). The first byte is the kind, from
/// 48 to 63. Other kinds belong to another part or to a later version, and are ignored.
///
/// ```
/// 48 follow   topic | run 8 | after varint
/// 49 changes  topic | run 8 | from, to, newest: varint | last 1 | row: varint length, bytes ...
/// 50 full     topic
/// 51 changes  the same with its rows as a `Pack`, for a follower with `Feature.clusters`
/// ```
enum FollowMessage: Hashable, Sendable {
    /// To a source: I have what changed up to `after` in your run `run`, tell me the rest. (0, 0) at first.
    case follow(Topic, run: UInt64, after: UInt64)
    /// From a source: what changed.
    case changes(Topic, Changes)
    /// From a source: I have no place for you, or I am no source of this.
    case full(Topic)

    struct Changes: Hashable, Sendable {
        /// The run of the source. Each run numbers its changes anew.
        var run: UInt64
        /// The rows are all those whose last change came after `from` and up to `to`.
        var from: UInt64
        var to: UInt64
        /// The source's last change.
        var newest: UInt64
        /// Whether this ends the answer to one `follow`.
        var isLast: Bool
        /// The topic decides how to read a row.
        var rows: [[UInt8]]
        var isPacked = false

        /// Kind, topic, run, three numbers, a flag.
        static let headBytesMax = 1 + 9 + 8 + 30 + 1
    }

    /// The longest row that fits a message with its length.
    static let rowBytesMax = Limits.messageBytesMax - Changes.headBytesMax - 2

    var encoded: [UInt8] {
        switch self {
        case .follow(let topic, let run, let after):
            var writer = PayloadWriter(kind: 48)
            topic.write(to: &writer)
            writer.word64(run)
            writer.varint(after)
            return writer.bytes
        case .changes(let topic, let changes):
            var writer = PayloadWriter(kind: changes.isPacked ? 51 : 49)
            topic.write(to: &writer)
            writer.word64(changes.run)
            for number in [changes.from, changes.to, changes.newest] { writer.varint(number) }
            writer.byte(changes.isLast ? 1 : 0)
            var pack = Pack()
            for row in changes.rows {
                if changes.isPacked { pack.add(row) } else { writer.bytes(row) }
            }
            return writer.bytes + pack.bytes
        case .full(let topic):
            var writer = PayloadWriter(kind: 50)
            topic.write(to: &writer)
            return writer.bytes
        }
    }

    init?(decoding message: [UInt8]) {
        var reader = PayloadReader(message)
        guard let kind = reader.byte(), let topic = Topic(from: &reader) else { return nil }
        switch kind {
        case 48:
            guard let run = reader.word64(), let after = reader.varint() else { return nil }
            self = .follow(topic, run: run, after: after)
        case 49, 51:
            guard let changes = Changes(from: &reader, isPacked: kind == 51) else { return nil }
            self = .changes(topic, changes)
        case 50: self = .full(topic)
        default: return nil
        }
    }
}

extension FollowMessage.Changes {
    fileprivate init?(from reader: inout PayloadReader, isPacked: Bool) {
        guard let run = reader.word64(), let from = reader.varint(), let to = reader.varint(),
            let newest = reader.varint(), let last = reader.byte(), last < 2, from <= to, to <= newest
        else { return nil }
        self.init(
            run: run, from: from, to: to, newest: newest, isLast: last == 1, rows: [], isPacked: isPacked)
        if isPacked {
            guard let items = Pack.items(from: &reader) else { return nil }
            rows = items
        }
        while reader.remaining > 0 {
            guard let row = reader.bytes(max: FollowMessage.rowBytesMax) else { return nil }
            rows.append(row)
        }
    }
}
