import GossipCore

/// The right of a session to run a shard until a deadline, as the coordinator keeps it.
struct Lease: Sendable {
    enum Phase: Sendable {
        /// Its slot is being written. Nobody was told of it yet.
        case granting
        case held
        /// It is not renewed any more; the shard is free at the deadline.
        case over
        /// Its slot is being freed.
        case freeing
    }

    private(set) var session: SessionID
    /// Hashes of the bot's instance and of its cluster, zero without one (`ShardSlot`).
    let instance: UInt64
    var cluster: UInt64
    var phase: Phase
    /// Whether a bot may know of it: an answer was sent, in this term or an earlier one.
    var isTold: Bool
    /// The deadline of the session that this one replaced. If this session is given back, the shard is free
    /// only then. The claim that the former bot is gone was true when it was sent, but may not be true now.
    var formerDeadline = Instant.zero
    /// When the shard may go to another session: after every promise that was made on it, and the grace.
    var deadline: Instant
    /// When the last promise to its bot ends.
    var promisedUntil: Instant
    /// The node at which its bot connected or last beat, and when that was; nil for a session of an earlier term
    /// until its bot beats.
    var node: NodeID?
    var heardAt: Instant?
    var hasBeaten = false
    /// Whether its program switches in steps.
    var hasSteps = false
    /// When it is the bot's turn to identify; nil where a former coordinator told it.
    var turnAt: Instant?
    var report = SessionReport()
    var health = LeaseHealth()
    /// The request that got the last permit. If its node repeats it, the permit was lost.
    var permitted: UInt64?
    /// The first of the sessions with which it shared a turn to identify.
    var turnLeader: SessionID?
    var isShort = false
    /// Whether its process may run on as Discord's witness allows. Then the lease lapses, and ends only for a spare.
    var mayRunOn = false
    /// Until when its host may have renewed it itself; nil if it is known not to do that (`KeptLeases`).
    var keptUntil: Instant?
    /// Set when an operator wants the bot to give the shard back. After `until`, its beats are refused.
    var leave: (reason: LeaveReason, until: Instant)?
    /// Its bot has left the events from this time on to its standbys. Times of events are Discord's milliseconds.
    var switchedAt: UInt64?
    /// That time of the bot before it, until this one has begun; zero without one.
    var beginsAt: UInt64 = 0

    /// A bot hears the wish with its next beat, and its handlers may take 10 s. Bots that do not know it are stopped afterwards.
    static let leaveSpan = Instant.Span.seconds(20)

    /// When the shard is freed although no spare asks for it.
    var expiry: Instant {
        guard phase != .held || !mayRunOn else { return Instant(nanoseconds: .max) }
        return max(isShort && phase == .held ? deadline + ShortLease.lapse : deadline, keptUntil ?? .zero)
    }

    func hasLapsed(at now: Instant) -> Bool {
        (isShort || mayRunOn) && phase == .held && max(deadline, keptUntil ?? .zero) <= now
    }

    var bot: BotPlace? { node.map { BotPlace(node: $0, instance: instance) } }

    /// The same for leases that are known to belong to one process.
    var process: SessionID {
        if report.process != 0 { return SessionID(high: 0, low: UInt64(report.process)) }
        return cluster == 0 ? turnLeader ?? session : SessionID(high: 0, low: cluster)
    }

    /// Records that the bot is told now that it may run.
    mutating func promise(_ terms: ShardTerms, at now: Instant) {
        let terms = isShort ? terms.shortened : terms
        promisedUntil = now + terms.promise
        deadline = max(deadline, now + (terms.promise + terms.grace).withClockMargin)
    }

    /// Whether the session that this one replaced may still run, or be found in the slot by the next coordinator.
    /// The bot shows by its first beat that it runs no other session.
    func mayHaveFormer(at now: Instant) -> Bool { phase == .granting || formerDeadline > now && !hasBeaten }

    /// The bot has changed to the count of shards with this generation.
    mutating func move(to generation: UInt8) { session = session.moved(to: generation) }

    mutating func apply(_ change: (inout Lease) -> Void) { change(&self) }

    /// The contents that its slot should have.
    var slot: ShardSlot {
        phase == .freeing
            ? ShardSlot(session: nil, instance: instance)
            : ShardSlot(
                session: session, instance: instance, cluster: beginsAt == 0 ? cluster : 0, isShort: isShort,
                beginsAt: beginsAt)
    }
}
