import GossipCore
import Sharding

/// Each `extra` that is too large for a beat between nodes (docs/reference/writing-a-client.md, What the view shows).
///
/// It stays at its bot's node, and beats and rows carry a digest in its place. Another node fetches it only while somebody
/// looks there, and only when the digest changes. Nodes of earlier releases make no digests, so they are never asked.
struct LargeExtras: Sendable {
    typealias Session = ExtraMessage.Session

    /// A row's word that a node has an `extra`.
    struct Reference: Sendable {
        var session: Session
        var home: NodeID
        var digest: UInt64
    }

    private struct Question: Sendable {
        var reference: Reference
        var asks = 0
        var dueAt: Instant
        /// By index. They are kept from one ask to the next, so that losses do not add up.
        var pieces: [Int: [UInt8]] = [:]
    }

    /// For this node's bots, and as many copies: 32 MiB each.
    static let countMax = 2_048
    /// Between two fetches: 330 KB a second at most.
    private static let pause = Instant.Span.milliseconds(50)
    private static let patience = Instant.Span.milliseconds(400)
    private static let asksMax = 3
    /// 1 MiB, so that three quarters of a node's rate for messages are left for beats and reports.
    private static let answersPerSecond = 64

    private let own: NodeID
    private var kept: [Session: (digest: UInt64, bytes: [UInt8], until: Instant)] = [:]
    private var answers = (count: 0, since: Instant.zero)

    private var copies: [Session: (digest: UInt64, bytes: [UInt8])] = [:]
    /// The rest of this round, the next one last.
    private var backlog: [Reference] = []
    private var question: Question?
    private var restsUntil = Instant.zero
    private var wantedUntil = Instant.zero
    /// Whether rows have changed since the last round began.
    private var isStale = false

    init(own: NodeID) { self.own = own }

    /// The latest that this node has. A copy may be some beats old.
    func bytes(of session: Session, at home: NodeID) -> [UInt8]? {
        home == own ? kept[session]?.bytes : copies[session]?.bytes
    }
}

// At the bot's node.
extension LargeExtras {
    /// - Returns: the request as the coordinator gets it.
    mutating func keep(from request: ShardRequest, until: Instant) -> ShardRequest {
        guard case .beat(let application, let id, var report) = request,
            report.extra.count > SessionReport.extraBytesMax
        else { return request }
        let session = Session(application: application, shard: id.shard, since: id.madeAt)
        if kept[session] != nil || kept.count < Self.countMax {
            let digest = Blake2b256.hash(report.extra).prefix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
            kept[session] = (digest, report.extra, until)
            report.replaceExtra(byDigest: digest)
        } else {
            report.dropExtra()
        }
        return .beat(application, id, report)
    }

    mutating func expire(at now: Instant) {
        if kept.values.contains(where: { $0.until < now }) { kept = kept.filter { now <= $0.value.until } }
    }

    mutating func answer(_ node: NodeID, about session: Session, at now: Instant, into effects: inout Effects)
    {
        if now - answers.since >= .seconds(1) { answers = (0, now) }
        guard answers.count < Self.answersPerSecond else { return }
        answers.count += 1
        let extra = kept[session]
        for piece in ExtraMessage.pieces(of: extra?.bytes ?? [], digest: extra?.digest ?? 0, session) {
            effects.append(.send(to: node, piece.encoded))
        }
    }
}

// At a node that shows it.
extension LargeExtras {
    var isFetching: Bool { question != nil || !backlog.isEmpty }
    var nextDeadline: Instant? { question?.dueAt ?? (backlog.isEmpty ? nil : restsUntil) }

    mutating func onLook(until end: Instant) { (wantedUntil, isStale) = (end, true) }
    mutating func onRows() { isStale = true }

    func isRoundDue(at now: Instant) -> Bool { isStale && now < wantedUntil && !isFetching }

    /// Drops the copies that no row refers to, and notes those that are missing or old.
    mutating func beginRound(_ references: [Reference]) {
        isStale = false
        let remote = references.lazy.filter { [own] in $0.home != own }.prefix(Self.countMax)
        let sessions = Set(remote.map(\.session))
        copies = copies.filter { sessions.contains($0.key) }
        backlog = Array(remote).filter { copies[$0.session]?.digest != $0.digest }.reversed()
    }

    /// Only one question is open at a time: the pieces of several could overflow the socket's buffer, and cost beats.
    mutating func wake(at now: Instant, into effects: inout Effects) {
        guard let due = nextDeadline, due <= now else { return }
        if let failed = question, failed.asks == Self.asksMax {
            backlog.removeAll { $0.home == failed.reference.home }
            question = nil
        }
        if now >= wantedUntil { backlog = [] }
        guard var next = question ?? backlog.popLast().map({ Question(reference: $0, dueAt: now) }) else {
            return
        }
        (next.asks, next.dueAt) = (next.asks + 1, now + Self.patience)
        question = next
        effects.append(.send(to: next.reference.home, ExtraMessage.ask(next.reference.session).encoded))
    }

    /// - Returns: whether there is a new copy.
    mutating func take(_ message: ExtraMessage, from node: NodeID, at now: Instant) -> Bool {
        guard case .piece(let session, let digest, let index, let count, let bytes) = message,
            var open = question,
            open.reference.session == session, open.reference.home == node
        else { return false }
        // The bot has sent a newer one meanwhile.
        if digest != open.reference.digest { (open.reference.digest, open.pieces) = (digest, [:]) }
        open.pieces[index] = bytes
        guard open.pieces.count >= count else {
            question = open
            return false
        }
        (question, restsUntil) = (nil, now + Self.pause)
        guard count > 0 else { return false }
        copies[session] = (digest, (0..<count).flatMap { open.pieces[$0] ?? [] })
        return true
    }
}
