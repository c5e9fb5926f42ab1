import FoundationEssentials
import GossipCore
import Membership

/// The alarms that this node has sent, until their all-clear is delivered.
///
/// The node owes that all-clear even if it is no longer the notifier: after a partition or a restart, the new notifier may
/// never have seen the problem.
struct OpenAlarms: Equatable {
    struct Alarm: Equatable {
        var problem: Problem
        var isOver = false
        /// Whether the webhooks have accepted its latest notice.
        var isDelivered = false
    }

    private(set) var alarms: [Problem.Key: Alarm] = [:]
    private var lastSent: Problem.Key?

    /// Whether this node sends the notice even if another node is the notifier.
    func owes(_ notice: Notice) -> Bool {
        if notice.isRepeat { return notice.problem.key == lastSent }
        guard let alarm = alarms[notice.problem.key], !alarm.isOver else { return false }
        return notice.secondsLasted != nil || !alarm.isDelivered
    }

    mutating func onQueued(_ notices: [Notice]) {
        for notice in notices {
            alarms[notice.problem.key] = Alarm(problem: notice.problem, isOver: notice.secondsLasted != nil)
            lastSent = notice.problem.key
        }
        // A webhook that stays down must not make this grow forever.
        if alarms.count > NoticeQueue.waitingMax { alarms = alarms.filter { !$0.value.isOver } }
    }

    mutating func onQueuesDrained() {
        alarms = alarms.filter { !$0.value.isOver }.mapValues {
            Alarm(problem: $0.problem, isDelivered: true)
        }
    }
}

// The file in the state directory.
extension OpenAlarms {
    static let fileName = "alarms.json"
    /// Room for some thousand alarms of 1 KB.
    static let fileBytesMax = 8 << 20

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
    init(decoding bytes: [UInt8]) throws {
        self.init()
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
    }

    func encoded() throws -> [UInt8] {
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
