import GossipCore

/// The right of one process to run some shards until a deadline. A host's cluster is one grant, and `/connect` gets a grant of
/// one shard. A beat for any of its shards renews it, and it ends as a whole (docs/internals/clusters.md).
struct Grant: Sendable {
    enum Phase: Comparable, Sendable {
        case held
        /// It is not renewed any more; its shards are free at the deadline.
        case over
        /// Its slots are being freed.
        case freeing
    }

    struct Holder: Sendable {
        /// Hashes of its instance and of its cluster, zero without one (`ShardSlot`).
        let instance: UInt64
        var cluster: UInt64
        /// Where it connected or last beat; nil for a grant of an earlier term until it beats.
        var node: NodeID?

        var place: BotPlace? { node.map { BotPlace(node: $0, instance: instance) } }
    }

    /// `SessionID.grant`.
    let id: SessionID
    /// Ascending. In a switch they come and go one by one, as their slots are written.
    var shards: [Int] = []
    var holder: Holder
    /// Counts the shards that were granted in this term, up to its last one. It is zero for a grant of an earlier term.
    var serial: UInt64 = 0
    private(set) var process: ProcessID
    private(set) var phase = Phase.held
    /// When the shards may go to another grant: after every promise that was made on them, and the grace.
    private(set) var deadline: Instant
    /// When the last promise to its holder ends.
    private(set) var promisedUntil: Instant
    let isShort: Bool
    /// Whether a bot may know of it: an answer was sent, in this term or an earlier one.
    var isTold: Bool
    /// Whether its process may run on until it sees a successor. Then it lapses, and ends only for a spare.
    var mayRunOn = false
    /// Until when its host may have renewed it itself; nil if it is known not to do that (`KeptLeases`).
    var keptUntil: Instant?
    /// Set when an operator wants the shards back. After `until`, its beats are refused.
    var leave: (reason: LeaveReason, until: Instant)?

    /// A bot hears the wish with its next beat, and its handlers may take 10 s. Bots that do not know it are stopped afterwards.
    static let leaveSpan = Instant.Span.seconds(20)

    init(of session: SessionID, to holder: Holder, isShort: Bool, isTold: Bool, until end: Instant) {
        (id, self.holder, self.isShort, self.isTold) = (session.grant, holder, isShort, isTold)
        (deadline, promisedUntil) = (end, end)
        process = holder.cluster == 0 ? .grant(id) : .cluster(holder.cluster)
    }

    /// When the shards are freed although no spare asks for them.
    var expiry: Instant {
        guard phase != .held || !mayRunOn else { return Instant(nanoseconds: .max) }
        return max(isShort && phase == .held ? deadline + ShortLease.lapse : deadline, keptUntil ?? .zero)
    }

    func hasLapsed(at now: Instant) -> Bool {
        (isShort || mayRunOn) && phase == .held && max(deadline, keptUntil ?? .zero) <= now
    }

    /// Records that the holder is told now that it may run.
    mutating func promise(_ terms: ShardTerms, at now: Instant) {
        let terms = isShort ? terms.shortened : terms
        promisedUntil = now + terms.promise
        outlast(now + (terms.promise + terms.grace).withClockMargin)
    }

    mutating func outlast(_ time: Instant) { deadline = max(deadline, time) }

    /// - Parameter time: replaces the deadline, if the holder is known to handle no events after it.
    mutating func end(by time: Instant?) {
        guard phase != .freeing else { return }
        (phase, deadline) = (.over, time ?? deadline)
    }

    mutating func free(at now: Instant) {
        precondition(max(deadline, keptUntil ?? .zero) <= now, "INV-3: a grant is freed before its deadline")
        phase = .freeing
    }

    mutating func learn(_ sign: ProcessID) { process = max(process, sign) }
}

/// The same for the grants of one process. Only a client of single shards has several, and these are its signs, the surest last.
enum ProcessID: Hashable, Comparable, Sendable {
    case grant(SessionID)
    /// It has asked for one turn for them.
    case turn(SessionID)
    /// `Rollcall-Cluster`.
    case cluster(UInt64)
    /// `Rollcall-Process`.
    case name(UInt32)
}
