import GossipCore
import Sharding

/// Messages by which a node copies the `Logbook` of another.
///
/// ```
/// 144 ask    after varint | reads packs 1
/// 145 page   after, until varint | rest 1 | records, each: varint length, bytes
/// 146 page   the same with its records as a `Pack`
/// ```
enum HistoryMessage: Hashable, Sendable {
    /// What follows a page.
    enum Rest: UInt8, Sendable {
        case nothing, furtherPages
        /// There is more, and the reader has to ask for it.
        case onRequest
    }

    case ask(after: UInt64, readsPacks: Bool = false)
    /// The records whose positions are above `after`, up to `until`.
    case page(after: UInt64, until: UInt64, Rest, [[UInt8]], isPacked: Bool = false)

    /// Bytes of a small page's records. Such a page also passes a path that drops large datagrams.
    static let pageBytes = HistoryRecord.bytesMax

    var encoded: [UInt8] {
        var writer = PayloadWriter()
        switch self {
        case .ask(let after, let readsPacks):
            writer.byte(144)
            writer.varint(after)
            if readsPacks { writer.byte(1) }
        case .page(let after, let until, let rest, let records, let isPacked):
            writer.byte(isPacked ? 146 : 145)
            writer.varint(after)
            writer.varint(until)
            writer.byte(rest.rawValue)
            var pack = Pack()
            for record in records {
                if isPacked { pack.add(record) } else { writer.bytes(record) }
            }
            writer.fixed(pack.bytes)
        }
        return writer.bytes
    }

    init?(encoded: [UInt8]) {
        var reader = PayloadReader(encoded)
        guard let kind = reader.byte(), let after = reader.varint() else { return nil }
        if kind == 144 {
            self = .ask(after: after, readsPacks: reader.flag() == true)
            return
        }
        guard kind == 145 || kind == 146, let until = reader.varint(),
            let rest = reader.byte().flatMap(Rest.init)
        else {
            return nil
        }
        guard var records = kind == 146 ? Pack.items(from: &reader) : [] else { return nil }
        while reader.remaining > 0 {
            guard let record = reader.bytes(max: Self.pageBytes) else { return nil }
            records.append(record)
        }
        self = .page(after: after, until: until, rest, records, isPacked: kind == 146)
    }
}
