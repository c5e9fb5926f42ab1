import FoundationEssentials
import GossipCore
import Operations

// The file in the state directory.
extension OpenAlarms {
    package static let fileName = "alarms.json"
    /// Room for some thousand alarms of 1 KB.
    package static let fileBytesMax = 8 << 20

    private struct Row: Codable {
        var kind: String
        var subject: String
        var severity: String
        var since: UInt64?
        var what: [Piece]
        var why: [Piece]
        var remedy: [Piece]
        var consequences: [[Piece]]
        var isDelivered: Bool
    }

    /// A part of a phrase. Names stay marked, so that they cannot format a Discord message after a restart either.
    private struct Piece: Codable {
        var text: String
        var isCode: Bool
    }

    /// Skips the kinds of problems that this version does not know.
    package init(decoding bytes: [UInt8]) throws {
        var alarms: [Problem.Key: Alarm] = [:]
        for row in try JSONDecoder().decode([Row].self, from: Data(bytes)) {
            guard let kind = Problem.Kind(rawValue: row.kind),
                let severity = Problem.Severity(rawValue: row.severity)
            else { continue }
            let problem = Problem(
                kind, row.subject, severity, since: row.since.map { WallTime(milliseconds: $0) },
                Self.phrase(row.what),
                why: Self.phrase(row.why), remedy: Self.phrase(row.remedy),
                consequences: row.consequences.map(Self.phrase))
            alarms[problem.key] = Alarm(problem: problem, isDelivered: row.isDelivered)
        }
        self.init(alarms)
    }

    package func encoded() throws -> [UInt8] {
        let rows = alarms.values.map { alarm in
            let problem = alarm.problem
            return Row(
                kind: problem.kind.rawValue, subject: problem.subject, severity: problem.severity.rawValue,
                since: problem.since?.milliseconds, what: Self.pieces(problem.what),
                why: Self.pieces(problem.why),
                remedy: Self.pieces(problem.remedy), consequences: problem.consequences.map(Self.pieces),
                isDelivered: alarm.isDelivered)
        }
        return Array(try JSONEncoder().encode(rows))
    }

    private static func pieces(_ phrase: Phrase) -> [Piece] {
        phrase.parts.map { part in
            switch part {
            case .text, .shards: Piece(text: part.text, isCode: false)
            case .command, .node, .fleet, .cluster: Piece(text: part.text, isCode: true)
            }
        }
    }

    private static func phrase(_ pieces: [Piece]) -> Phrase {
        var phrase: Phrase = ""
        for piece in pieces {
            phrase = piece.isCode ? "\(phrase)\(command: piece.text)" : "\(phrase)\(piece.text)"
        }
        return phrase
    }
}
