import GossipCore
import Sharding

/// Messages that carry a large `extra` from its bot's node to a node that shows it (`LargeExtras`).
///
/// ```
/// 176 ask    session
/// 177 piece  session | digest 8 | index 1 | count 1 | bytes: varint length, bytes
/// session    application 8 | shard varint | since varint ms
/// ```
enum ExtraMessage: Hashable, Sendable {
    /// A session as the view names it, without its secret bits.
    struct Session: Hashable, Sendable {
        var application: ApplicationID
        var shard: Int
        var since: WallTime
    }

    case ask(Session)
    /// A count of zero says that the node has none.
    case piece(Session, digest: UInt64, index: Int, count: Int, [UInt8])

    /// The other fields take at most 32 bytes.
    private static let pieceBytesMax = Limits.messageBytesMax - 40
    private static let piecesMax = (SessionReport.largeExtraBytesMax + pieceBytesMax - 1) / pieceBytesMax

    static func pieces(of bytes: [UInt8], digest: UInt64, _ session: Session) -> [ExtraMessage] {
        let count = (bytes.count + pieceBytesMax - 1) / pieceBytesMax
        return (0..<max(count, 1)).map { index in
            let piece = bytes.dropFirst(index * pieceBytesMax).prefix(pieceBytesMax)
            return .piece(session, digest: digest, index: index, count: count, Array(piece))
        }
    }

    var encoded: [UInt8] {
        func begin(_ kind: UInt8, _ session: Session) -> PayloadWriter {
            var writer = PayloadWriter(kind: kind)
            writer.word64(session.application.number)
            writer.varint(UInt64(session.shard))
            writer.varint(session.since.milliseconds)
            return writer
        }
        switch self {
        case .ask(let session): return begin(176, session).bytes
        case .piece(let session, let digest, let index, let count, let bytes):
            var writer = begin(177, session)
            writer.word64(digest)
            writer.byte(UInt8(index))
            writer.byte(UInt8(count))
            writer.bytes(bytes)
            return writer.bytes
        }
    }

    init?(decoding message: [UInt8]) {
        var reader = PayloadReader(message)
        guard let kind = reader.byte(), let application = reader.word64(), let shard = reader.varint(),
            let since = reader.varint()
        else { return nil }
        let session = Session(
            application: ApplicationID(number: application), shard: Int(shard),
            since: WallTime(milliseconds: since))
        switch kind {
        case 176: self = .ask(session)
        case 177:
            guard let digest = reader.word64(), let index = reader.byte(), let count = reader.byte(),
                index < max(count, 1), count <= Self.piecesMax,
                let bytes = reader.bytes(max: Self.pieceBytesMax)
            else { return nil }
            self = .piece(session, digest: digest, index: Int(index), count: Int(count), bytes)
        default: return nil
        }
    }
}
