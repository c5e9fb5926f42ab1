import GossipCore

/// Messages between homes, voters and followers about reports (`Command.send`, record 22). The first byte is
/// the kind, from 32 to 47. Other kinds belong to another part or to a later version, and are ignored.
///
/// ```
/// 32 reports   row ... to the end (ReportRow.swift)
/// 33 history   subject (HistoryPart.swift)
/// 34 part      of a history (HistoryPart.swift)
/// 35 scraped   as 32
/// ```
enum ReportMessage: Hashable, Sendable {
    /// From a home to a voter: the newest of some of its clusters.
    case reports([ReportRow])
    /// To a voter: send me the history of these metrics.
    case history(of: HistorySubject)
    /// From a voter: a part of that history.
    case part(HistoryPart)
    /// To a home: what Prometheus says of its clusters.
    case scraped([ReportRow])

    /// Packs rows into messages, as many into each as fit.
    static func packed(_ rows: [ReportRow], as kind: ([ReportRow]) -> ReportMessage = reports)
        -> [ReportMessage]
    {
        var messages: [[ReportRow]] = []
        var room = 0
        for row in rows {
            if row.bytesAtMost > room {
                messages.append([])
                room = Limits.messageBytesMax - 1
            }
            messages[messages.count - 1].append(row)
            room -= row.bytesAtMost
        }
        return messages.map(kind)
    }

    var encoded: [UInt8] {
        switch self {
        case .reports(let rows):
            var writer = PayloadWriter(kind: 32)
            for row in rows { row.write(to: &writer) }
            return writer.bytes
        case .scraped(let rows): return [35] + Self.reports(rows).encoded.dropFirst()
        case .history(let subject):
            var writer = PayloadWriter(kind: 33)
            subject.write(to: &writer)
            return writer.bytes
        case .part(let part):
            var writer = PayloadWriter(kind: 34)
            part.write(to: &writer)
            return writer.bytes
        }
    }

    /// - Returns: nil for another kind, and for what is damaged; of reports the rows up to the first that is.
    init?(decoding message: [UInt8]) {
        var reader = PayloadReader(message)
        switch reader.byte() {
        case 32, 35:
            var rows: [ReportRow] = []
            while reader.remaining > 0, let row = ReportRow(from: &reader) { rows.append(row) }
            self = message.first == 32 ? .reports(rows) : .scraped(rows)
        case 33:
            guard let subject = HistorySubject(from: &reader) else { return nil }
            self = .history(of: subject)
        case 34:
            guard let part = HistoryPart(from: &reader) else { return nil }
            self = .part(part)
        default: return nil
        }
    }
}
