import GossipCore

/// This voter's part in electing the coordinator of one pool (docs/internals/grants.md, Who coordinates). It watches
/// the pool's register, takes over when the coordinator is gone, renews its own term, and resigns.
struct Election: Sendable {
    /// Facts about former coordinators that a new one has to know.
    struct Predecessors: Sendable {
        /// The latest time at which one of them can have answered a bot.
        var answeredUntil: Instant
        /// The longest promise and grace that may still run, in milliseconds.
        var hold: UInt64
        /// When the last turn to identify that they promised is over.
        var turnsEnd: Instant
        /// Whether the last one was this node's former run, and had given no turn that still holds up the next.
        var wasResting = false
        /// The leases that end sooner than that, by the last one's farewell.
        var deadlines: [SessionID: Instant] = [:]
    }

    enum Change: Sendable {
        /// This voter coordinates from now on.
        case elected(PoolRecord, askedAt: Instant, after: Predecessors?)
        case renewed(PoolRecord, askedAt: Instant)
        /// Its term is over.
        case ended
        case nothing
    }

    private struct Request: Sendable {
        var record: PoolRecord
        var at: Instant
        var predecessors: Predecessors?
    }

    /// Whether a cut explains why the register does not change. Then its coordinator gets time to renew, because a change costs
    /// eight datagrams for each register of slots, and a batch of identifies.
    private enum Contact: Equatable {
        /// This voter has not seen the register change since its start.
        case none
        case whole
        /// A takeover has found no majority. The voter reads the register until one answers.
        case lost(isReading: Bool)
        case back(since: Instant)
    }

    private let own: NodeID
    private let boot: UInt64

    /// The newest value that this voter saw, and since when.
    private var seen: (record: PoolRecord, since: Instant)?
    private var contact = Contact.none
    /// The last decided record of this voter's own term.
    private(set) var record: PoolRecord?
    /// Until when this voter may act as the coordinator.
    private var rightEnd = Instant.zero
    private var request: Request?
    /// The last requests to take over, until this voter knows that it is elected.
    private var candidacies: [Request] = []
    /// When this voter last asked to renew.
    private var askedAt = Instant.zero
    /// The number of the last request to write the register.
    private var requestNumber: UInt64 = 0
    /// Since when this voter has seen a pool that nobody ever coordinated.
    private var unclaimedSince: Instant?
    /// Whether shards may be promised although the pool has no register.
    var mayHaveLostGrants = false
    private(set) var isResigning = false
    private var farewell: HeardFarewell?
    /// By how many seconds the right to act must be extended to last from one decision to the next.
    private var neededSeconds: UInt8 = 0
    private var mayExtend = true
    private var isOnlyVoter = false

    /// A coordinator acts for this long after it asked for the last renewal that was decided, plus that record's `extra`.
    private static let right = Instant.Span.seconds(4)
    /// Another voter takes over when it has seen the register unchanged for this long, plus its `extra`.
    private static let watch = Instant.Span.seconds(5)
    private static let renewalPeriod = Instant.Span.seconds(1)
    /// How much longer each rank waits before it takes over.
    private static let rankPause = Instant.Span.seconds(1)
    private static let rankPauseAfterResignation = Instant.Span.milliseconds(300)
    /// How long a resignation gets to be decided after the farewell.
    private static let resignationSpan = Instant.Span.milliseconds(700)

    init(own: NodeID, boot: UInt64) {
        self.own = own
        self.boot = boot
    }

    /// Adapts the right to act to the speed of the voters. It counts from one request and must last until the next one is
    /// decided, so for two decisions, and each takes twice as long when its writes queue behind others. At most a third of a
    /// promise is used, to leave time for a takeover.
    mutating func adapt(to conditions: PoolConditions, _ terms: ShardTerms) {
        let needed = min(conditions.decisionTime * 4, terms.promise / 3) - Self.right
        neededSeconds = UInt8(clamping: Int(needed.seconds.rounded(.up)))
        (mayExtend, isOnlyVoter) = (conditions.mayExtendRegisters, conditions.onlyVoter != nil)
    }

    /// A voter that is slow itself also waits longer, since the record that says so may still be on its way.
    private func watch(of record: PoolRecord) -> Instant.Span {
        Self.watch + .seconds(Int(max(record.extraSeconds, neededSeconds))) * 101 / 100
    }

    func mayAct(at now: Instant) -> Bool {
        record != nil && now < rightEnd && !isResigning
    }

    /// The newest value of the register, as far as this voter knows.
    var newest: PoolRecord? { seen?.record }

    /// The coordinator, as far as this voter knows; nil while it seems to be gone.
    func coordinator(at now: Instant) -> NodeID? {
        guard let seen, seen.record.state == .serving, now - seen.since < watch(of: seen.record) else {
            return nil
        }
        return seen.record.coordinator
    }

    /// Looks at this voter's own copy of the register.
    mutating func see(_ value: [UInt8]?, at now: Instant) {
        guard let record = value.flatMap(PoolRecord.init(encoded:)) else { return }
        // The copy may be older than a decision that this voter has learned of.
        if let seen, !record.isNewer(than: seen.record) { return }
        if seen != nil, contact != .lost(isReading: true) { contact = .whole }
        seen = (record, now)
    }

    mutating func take(_ told: Farewell, from sender: NodeID, at now: Instant) {
        if farewell?.coordinator != sender || farewell?.term != told.term {
            farewell = HeardFarewell(told, from: sender, at: now)
        }
        farewell?.add(told.leases, at: now)
    }

    /// Stops acting at once. This voter does not act again in this term.
    mutating func resign() { isResigning = record != nil }

    // MARK: What to write into the register

    /// The number of the next request; no two requests have the same. A request of unknown outcome may have
    /// been decided, and the other voters count from that moment. If the next request had the same value,
    /// this voter would mistake one for the other, count from a later moment, and act for too long.
    private mutating func nextNumber() -> UInt64 {
        requestNumber += 1
        return requestNumber
    }

    /// The next renewal, if it is due.
    /// - Parameter update: updates what the register says besides who coordinates.
    mutating func renew(
        isUrgent: Bool, at now: Instant, _ update: (inout PoolRecord) -> Void
    ) -> RegisterChange? {
        guard let record, request == nil else { return nil }
        if isResigning { return resignation(of: record, at: now) }
        guard isUrgent || now - askedAt >= Self.renewalPeriod || now >= rightEnd else { return nil }
        var next = record
        next.extraSeconds = mayExtend ? neededSeconds : 0
        // The others may see a shorter right without this voter ever hearing that it was decided.
        rightEnd = min(rightEnd, now + Self.right + next.extra)
        update(&next)
        next.renewal = nextNumber()
        askedAt = now
        request = Request(record: next, at: now)
        let (renewal, renewed) = (next.renewal, next.encoded)
        return RegisterChange { value in
            // Requests may be decided out of order. An earlier one must not overwrite a later one.
            guard let standing = value.flatMap(PoolRecord.init(encoded:)), standing.isSameTerm(as: record),
                standing.state == .serving, standing.renewal <= renewal
            else { return nil }
            return renewed
        }
    }

    private mutating func resignation(of record: PoolRecord, at now: Instant) -> RegisterChange? {
        guard record.state == .serving else { return nil }
        var next = record
        next.renewal = nextNumber()
        next.state = .resigned
        request = Request(record: next, at: now)
        return Self.replace(record, by: next)
    }

    /// Asks to be the next coordinator, if there is none.
    /// - Parameters:
    ///   - rank: this voter's place among those that may take over. The first one asks first.
    ///   - hold: the promise and grace of this node's own settings, in milliseconds.
    mutating func takeOver(
        rank: Int, hold: UInt64, at now: Instant, _ update: (inout PoolRecord) -> Void
    ) -> RegisterChange? {
        guard record == nil, request == nil, contact != .lost(isReading: true) else { return nil }
        defer { if let request { candidacies = candidacies.suffix(3) + [request] } }
        guard let seen else {
            let since = unclaimedSince ?? now
            unclaimedSince = since
            guard now - since >= Self.rankPauseAfterResignation * rank else { return nil }
            var next = PoolRecord(coordinator: own, boot: boot, hold: hold)
            next.renewal = nextNumber()
            next.mayHaveLostGrants = mayHaveLostGrants
            next.extraSeconds = mayExtend ? neededSeconds : 0
            update(&next)
            let former = Predecessors(answeredUntil: now, hold: hold + 3_000, turnsEnd: now)
            request = Request(record: next, at: now, predecessors: mayHaveLostGrants ? former : nil)
            return .ifEmpty(next.encoded)
        }
        // The request was written, and its outcome lost. Nobody has acted in this term, so there is nothing to wait for.
        if let candidacy = candidacies.first(where: { $0.record == seen.record }) {
            var next = seen.record
            next.renewal = nextNumber()
            request = Request(record: next, at: now, predecessors: candidacy.predecessors)
            return Self.replace(seen.record, by: next)
        }
        let farewell = farewell.flatMap { $0.ends(seen.record, at: now) ? $0 : nil }
        // A coordinator that has lost its vote, or exits at once, cannot write its resignation.
        let abandonedAt =
            seen.record.state == .resigned || isOfFormerRun(seen.record)
            ? seen.since : farewell.map { $0.at + Self.resignationSpan }
        let isAbandoned = abandonedAt != nil
        // The voter before this one needs a phase until its request shows in the copies.
        let stagger =
            (isAbandoned ? Self.rankPauseAfterResignation : Self.rankPause) + .seconds(Int(neededSeconds)) / 3
        let pause = (isAbandoned ? .zero : watch(of: seen.record)) + stagger * rank
        guard now >= (abandonedAt ?? seen.since) + pause else { return nil }
        var predecessors = predecessors(seen.record, since: seen.since, at: now)
        switch isAbandoned || seen.record.coordinator == own ? .whole : contact {
        case .none, .whole: break
        case .lost:
            contact = .lost(isReading: true)
            return .read
        case .back(let since): guard now >= since + Self.renewalPeriod + stagger * rank else { return nil }
        }
        predecessors.deadlines = farewell?.deadlines ?? [:]
        var next = seen.record
        (next.coordinator, next.boot, next.state) = (own, boot, .serving)
        next.term += 1
        next.renewal = nextNumber()
        next.hold = max(next.hold, hold)
        next.extraSeconds = mayExtend ? neededSeconds : 0
        update(&next)
        request = Request(record: next, at: now, predecessors: predecessors)
        return Self.replace(seen.record, by: next)
    }

    /// The lock of the state directory proves that such a coordinator has ended. With several voters, it could be a copy of
    /// this node that still reaches them.
    private func isOfFormerRun(_ record: PoolRecord) -> Bool {
        isOnlyVoter && record.coordinator == own && record.boot != boot && record.state != .recovered
    }

    /// Writes `next` if the register still has exactly the value `former`.
    private static func replace(_ former: PoolRecord, by next: PoolRecord) -> RegisterChange {
        // Compares the meaning, because an older release may have set a flag that has none.
        let next = next.encoded
        return RegisterChange { $0.flatMap(PoolRecord.init(encoded:)) == former ? next : nil }
    }

    private func predecessors(_ record: PoolRecord, since: Instant, at now: Instant) -> Predecessors {
        // The coordinator asked for this value before it was seen here, and acts for at most `right` after
        // that. A coordinator that resigned stopped before it asked.
        let last = record.state == .resigned ? since : since + (Self.right + record.extra).withClockMargin
        return Predecessors(
            answeredUntil: min(last, now), hold: record.hold,
            turnsEnd: since + Instant.Span.milliseconds(Int(clamping: record.turns)).withClockMargin,
            wasResting: isOfFormerRun(record) && record.turns == 0)
    }

    /// Takes the outcome of the last request.
    mutating func decided(_ outcome: Outcome, at now: Instant) -> Change {
        if contact == .lost(isReading: true) {
            contact = outcome == .unknown ? .lost(isReading: false) : .back(since: now)
            return .nothing
        }
        if record == nil, outcome == .unknown, contact != .none { contact = .lost(isReading: false) }
        guard let request = request.take(), case .decided(let value?) = outcome,
            let standing = PoolRecord(encoded: value)
        else { return .nothing }
        // A decision is newer than any copy, also where `recover-voters` set its numbers back.
        if seen?.record != standing { seen = (standing, now) }
        guard value == request.record.encoded else {
            guard let record else { return .nothing }
            guard standing.isSameTerm(as: record), standing.state == .serving else { return end() }
            // An earlier request of unknown outcome was decided.
            self.record = standing
            return .nothing
        }
        if standing.state == .resigned { return end() }
        rightEnd = request.at + Self.right + standing.extra
        defer { record = standing }
        guard record == nil else { return .renewed(standing, askedAt: request.at) }
        candidacies = []
        return .elected(standing, askedAt: request.at, after: request.predecessors)
    }

    private mutating func end() -> Change {
        record = nil
        rightEnd = .zero
        isResigning = false
        return .ended
    }
}
