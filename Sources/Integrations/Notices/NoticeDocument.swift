import FoundationEssentials
import GossipCore
import Membership
import Operations

/// A batch of notices as JSON, for programs (docs/reference/webhooks.md).
struct NoticeDocument: Encodable {
    var node: String
    var nodeId: String
    /// How many older notices were dropped because the webhook did not accept them for too long.
    var dropped: Int
    /// Oldest first.
    var notices: [Item]
    var changes: [Change]
    /// Only a test has this. It has no notices, so that no program takes it for an alarm.
    var isTest: Bool?

    struct Change: Encodable {
        var at: String?
        var kind, change: String
        var identity, fleet, reason, application, home: String?
        var number: UInt32?
        var shard: Int?
    }

    struct Item: Encodable {
        var at: String
        var headline: String
        var isOver: Bool
        /// `what` while the problem lasts, then its all-clear.
        var summary: String
        /// As in `GET /v1/overview`, like the following.
        var kind: String
        var subject: String
        var severity: String
        var action: String
        var what: String
        var why: String
        var remedy: String
        var consequences: [String]
    }

    init(_ batch: NoticeQueue.Batch, node: String, id: NodeID) {
        func shown(_ phrase: Phrase) -> String { VisibleText.escape(phrase.plain) }
        func text(_ time: WallTime) -> String {
            Date(timeIntervalSince1970: Double(time.milliseconds) / 1_000).formatted(.iso8601)
        }
        self.node = node
        nodeId = id.description
        dropped = batch.dropped
        changes = batch.changes.map {
            Change(
                at: $0.at.map(text), kind: $0.kind, change: $0.change, identity: $0.identity, fleet: $0.fleet,
                reason: $0.reason, application: $0.application, home: $0.home, number: $0.number,
                shard: $0.shard)
        }
        notices = batch.notices.map { notice in
            let problem = notice.problem
            return Item(
                at: text(notice.at),
                headline: shown(notice.headline), isOver: notice.secondsLasted != nil,
                summary: shown(notice.secondsLasted == nil ? problem.what : problem.allClear),
                kind: problem.kind.rawValue, subject: VisibleText.escape(problem.subject),
                severity: problem.severity.rawValue,
                action: (notice.secondsLasted == nil ? problem.action : .none).rawValue,
                what: shown(problem.what), why: shown(problem.why), remedy: shown(problem.remedy),
                consequences: problem.consequences.map(shown))
        }
    }

    init(testFrom node: String, id: NodeID) {
        (self.node, nodeId, isTest) = (node, id.description, true)
        (dropped, notices, changes) = (0, [], [])
    }

    var body: [UInt8] {
        let encoder = JSONEncoder()
        encoder.keyEncodingStrategy = .convertToSnakeCase
        encoder.outputFormatting = .sortedKeys
        guard let data = try? encoder.encode(self) else { preconditionFailure("texts are always JSON") }
        return Array(VisibleText.escape(json: String(decoding: data, as: UTF8.self)).utf8)
    }
}
