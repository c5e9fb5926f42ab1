import DequeModule
import GossipCore
import Sharding

/// The questions of this node's callers that have not started. Each process has a queue for each lane, and the queues take turns.
struct CallQueue: Sendable {
    enum Question: Sendable {
        case call(Call)
        case totals
        case restart(session: String)

        var lane: Call.Lane { if case .call(let call) = self { call.lane } else { .adapter } }
        var bytes: Int {
            switch self {
            case .call(let call): call.arguments.count
            case .totals: 0
            case .restart(let session): session.utf8.count
            }
        }
    }

    struct Entry: Sendable {
        var caller: OpenCalls.Caller
        var application: ApplicationID
        var question: Question
        var since: Instant

        /// nil if it waits only for the pools, which takes a second at most.
        fileprivate var deadline: Instant? {
            if case .call(let call) = question, call.lane == .plain { since + call.timeout } else { nil }
        }

        func hasExpired(at now: Instant) -> Bool { deadline.map { $0 <= now } ?? false }
    }

    /// HTTP requests have no process, and share a queue.
    struct Key: Hashable, Sendable {
        var process: UInt64?
        var lane: Call.Lane
    }

    /// None of them is empty.
    private var queues: [Key: Deque<Entry>] = [:]
    private var turns: [Key] = []
    private var counts: [Call.Lane: Int] = [:]
    private(set) var bytes = 0
    private(set) var dueAt: Instant?

    /// `expire` reads all entries, so it is due no more often than this.
    private static let expiryPeriod = Instant.Span.milliseconds(100)

    func count(in lane: Call.Lane) -> Int { counts[lane] ?? 0 }
    func count(of key: Key) -> Int { queues[key]?.count ?? 0 }
    func nextTurn(where mayStart: (Key) -> Bool) -> Key? { turns.first(where: mayStart) }

    mutating func append(_ entry: Entry) {
        let key = Key(process: entry.caller.process, lane: entry.question.lane)
        if queues[key] == nil { turns.append(key) }
        queues[key, default: []].append(entry)
        book(1, entry)
        if let deadline = entry.deadline { dueAt = min(dueAt ?? deadline, deadline) }
    }

    mutating func popFirst(of key: Key) -> Entry? {
        guard let entry = queues[key]?.popFirst() else { return nil }
        turns.removeAll { $0 == key }
        if count(of: key) > 0 { turns.append(key) } else { queues[key] = nil }
        if turns.isEmpty { dueAt = nil }
        book(-1, entry)
        return entry
    }

    /// Removes the calls whose time is over, and returns them.
    mutating func expire(at now: Instant) -> [Entry] {
        guard let due = dueAt, due <= now else { return [] }
        let entries = turns.flatMap { queues[$0] ?? [] }
        self = CallQueue()
        for entry in entries where !entry.hasExpired(at: now) { append(entry) }
        dueAt = dueAt.map { max($0, now + Self.expiryPeriod) }
        return entries.filter { $0.hasExpired(at: now) }
    }

    private mutating func book(_ change: Int, _ entry: Entry) {
        counts[entry.question.lane, default: 0] += change
        bytes += change * entry.question.bytes
    }
}
