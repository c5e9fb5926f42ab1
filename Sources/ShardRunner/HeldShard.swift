import GossipCore

/// A shard that `exec` was granted. It is kept by beats until it is lost, and given back once no program runs on it.
struct HeldShard: Sendable {
    private enum Phase: Equatable {
        case beatIsDue
        /// The next beat follows at `next`, or sooner if the program's state is no longer `sent`.
        case resting(sent: ProgramHealth.State?, at: Instant, next: Instant)
        case beating(RequestID, sent: ProgramHealth.State?, at: Instant)
        /// A last beat carries the close code.
        case reporting(RequestID)
        case disconnectIsDue
        case disconnecting(RequestID)
        case givenBack
    }

    private static let beatPeriod = Instant.Span.seconds(5)
    private static let retryPeriod = Instant.Span.seconds(1)
    /// Limits the beats of a program whose state flaps.
    private static let beatGapMin = Instant.Span.milliseconds(250)
    private static let beatTimeout = Instant.Span.seconds(4)

    /// Its `end` moves with each accepted beat.
    private(set) var grant: ShardGrant
    /// Whether the program has to end: the shard is gone, or no beat was accepted for too long. This is final, because
    /// the guard may have told the program already.
    private(set) var isLost = false
    /// Whether a program was started on it.
    var hasProgram = false
    /// The state that the beats carry; nil unless a program that reports runs on the shard.
    var health: ProgramHealth.State?
    /// Whether the program waits for a larger share of Discord's global limit, which only a beat can bring.
    var wantsMoreRest = false
    private let isShort: Bool
    private var phase = Phase.beatIsDue

    init(_ grant: ShardGrant, isShort: Bool) {
        self.grant = grant
        self.isShort = isShort
    }

    /// How long the program has to end after SIGTERM.
    var patience: Instant.Span { min(.seconds(5), grant.span / 4) }

    /// Whether the program reports, and is not connected.
    var isOffline: Bool { health.map { $0 != .connected } ?? false }

    var isHung: Bool { if case .hung = health { true } else { false } }

    var isGivenBack: Bool { phase == .givenBack }

    /// Call it before anything else is decided at this time.
    mutating func expire(at now: Instant) {
        if grant.end - now <= patience + .milliseconds(500) { isLost = true }
    }

    /// The program has asked to be started again.
    mutating func giveUp() { isLost = true }

    /// Sends what is due.
    /// - Parameter isUnwanted: whether the program has ended, and needs no shard any more.
    mutating func advance(isUnwanted: Bool, at now: Instant, _ outbox: inout RunnerOutbox) {
        isLost = isLost || isUnwanted
        switch phase {
        case .beatIsDue, .resting, .beating:
            if !isLost { return beatIfDue(at: now, &outbox) }
            // The program may still be ending.
            guard isUnwanted || !hasProgram else { return }
            // It may have exited before a beat carried its close code.
            phase =
                health?.closeCode != nil
                ? .reporting(outbox.ask(.beat(session: grant.session, health, within: .seconds(2))))
                : .disconnecting(outbox.ask(.disconnect(session: grant.session)))
        case .disconnectIsDue: phase = .disconnecting(outbox.ask(.disconnect(session: grant.session)))
        case .reporting, .disconnecting, .givenBack: break
        }
    }

    /// Takes an answer, if it is to this shard's open request.
    mutating func take(_ answer: NodeAnswer, to id: RequestID, at now: Instant, _ outbox: inout RunnerOutbox)
    {
        switch phase {
        case .beating(id, let sent, let sentAt) where !isLost:
            let isHurried = isShort || sent.map { $0 != .connected } ?? false
            let isAccepted = takeBeat(answer, &outbox)
            let pause = isAccepted && !isHurried ? Self.beatPeriod : Self.retryPeriod
            phase = .resting(sent: sent, at: sentAt, next: sentAt + min(pause, (grant.end - now) / 3))
        case .reporting(id): phase = .disconnectIsDue
        case .disconnecting(id): phase = .givenBack
        default: break
        }
    }

    private mutating func beatIfDue(at now: Instant, _ outbox: inout RunnerOutbox) {
        if case .beating = phase { return }
        if case .resting(let sent, let sentAt, let next) = phase,
            now < (health == sent ? next : sentAt + Self.beatGapMin),
            !wantsMoreRest || now < sentAt + Self.retryPeriod
        {
            return
        }
        let beat = NodeRequest.beat(
            session: grant.session, health, within: min(Self.beatTimeout, grant.end - now))
        phase = .beating(outbox.ask(beat), sent: health, at: now)
    }

    /// - Returns: whether the beat was accepted.
    private mutating func takeBeat(_ answer: NodeAnswer, _ outbox: inout RunnerOutbox) -> Bool {
        switch answer {
        case .renewed(let until, let isAskedToLeave, _):
            grant.end = until
            outbox.endTrouble()
            if isAskedToLeave {
                outbox.log(.notice, "An operator has asked for shard \(grant.shard) back.")
                isLost = true
            }
            return true
        case .refused(let refusal):
            if refusal.status == 404, isOffline {
                outbox.log(.warning, "Shard \(grant.shard) was taken away while it was not connected.")
            } else {
                outbox.note(refusal)
            }
            isLost = refusal.status == 401 || refusal.status == 404
            return false
        case .granted, .done: return false
        }
    }
}

extension [HeldShard] {
    /// Until when a program may run on all of them.
    var end: Instant { map(\.grant.end).min() ?? .zero }

    /// Whether the program has to end. It knows only one list of shards, so one lost shard is enough.
    var isLost: Bool { contains { $0.isLost } }

    /// Such as `shards 0, 1 of 4`.
    var names: String {
        let numbers = map(\.grant.shard).sorted().map { "\($0)" }.joined(separator: ", ")
        return "shard\(count == 1 ? "" : "s") \(numbers) of \(first?.grant.shards ?? 0)"
    }
}
