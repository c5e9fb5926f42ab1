import GossipCore
import Sharding

/// A shard that `exec` was granted. It is kept by beats until it is lost, and given back once no program runs on it.
struct HeldShard: Sendable {
    /// The part of a beat whose change cannot wait for the next one.
    private struct News: Equatable {
        var health: ProgramHealth.State?
        var isStandby: Bool
        var isReady: Bool
        var wantsMoreRest: Bool
    }

    private enum Phase: Equatable {
        case beatIsDue
        /// The next beat follows at `next`, or sooner if the program's state is no longer `sent`.
        case resting(sent: News, at: Instant, next: Instant)
        case beating(RequestID, sent: News, at: Instant)
        /// A last beat carries the close code.
        case reporting(RequestID)
        case disconnectIsDue
        case switchIsDue(Instant)
        case switching(RequestID)
        case disconnecting(RequestID)
        case givenBack
    }

    static let beatPeriod = Instant.Span.seconds(5)
    private static let retryPeriod = Instant.Span.seconds(1)
    /// Limits the beats of a program whose state flaps.
    private static let beatGapMin = Instant.Span.milliseconds(250)
    /// Events wait for each step of a switch.
    private static let stepPeriod = Instant.Span.milliseconds(100)
    private static let beatTimeout = Instant.Span.seconds(4)
    /// How long a new coordinator is waited for, to tell it the time of a switch. A standby holds its events for as long.
    private static let switchPatience = Instant.Span.seconds(60)

    /// Its `end` moves with each accepted beat.
    private(set) var grant: ShardGrant
    /// Whether the program has to end: the shard is gone, or no beat was accepted for too long. This is final, because
    /// the guard may have told the program already.
    private(set) var isLost = false
    /// Whether its program is to be stopped. Beats keep the lease until it has ended.
    private(set) var isDismissed = false
    /// Whether a program was started on it.
    var hasProgram = false
    /// The state that the beats carry; nil unless a program that reports runs on the shard.
    var health: ProgramHealth.State?
    /// Whether the program waits for a larger share of Discord's global limit, which only a beat can bring.
    var wantsMoreRest = false
    /// Whether the program holds its events by itself when the lease ends, and can switch.
    var hasGate = false
    var loadingGuilds: UInt32 = 0
    /// `ProgramHealth.isPulseOverdue`.
    var isPulseOverdue = false
    /// Whether the program's other shards wait for this one to be asked to switch.
    var isAwaited = false
    /// Until when Discord's witness lets the program handle events without a lease; zero while the lease suffices.
    var witnessedUntil = Instant.zero
    /// Whether it came when the program could not use it.
    private(set) var isSurplus = false
    /// The time of its first event, once it is no standby any more; zero for new events only.
    private(set) var beginsAt: UInt64 = 0
    /// nil unless its adapter switches in steps.
    var progress: SwitchProgress?
    /// From the last accepted beat.
    private(set) var order: Switching.Order?
    private var switched: (from: UInt64, at: Instant)?
    private let place: Int
    private let isShort: Bool
    private var phase = Phase.beatIsDue

    init(_ grant: ShardGrant, place: Int, isShort: Bool, isSurplus: Bool) {
        (self.grant, self.place, self.isShort) = (grant, place, isShort)
        (self.isSurplus, isLost) = (isSurplus, isSurplus)
    }

    /// How long the program has to end after SIGTERM.
    var patience: Instant.Span { min(.seconds(5), grant.span / 4) }

    /// Until when the program may run.
    var end: Instant {
        max(
            grant.end + (hasGate || grant.isStandby ? grant.hold : .zero),
            witnessedUntil > .zero ? witnessedUntil + ShortLease.lapse : .zero)
    }

    /// Until when the program may handle events.
    var openUntil: Instant { max(grant.end, witnessedUntil) }

    /// When the end of the lease begins to harm the program: it has to hold its events, or is told to end.
    var harmedAt: Instant { grant.hold > .zero ? grant.end : grant.end + (.zero - patience) }

    /// The answer to an earlier beat is not waited for.
    mutating func beatNow() {
        switch phase {
        case .resting, .beating: phase = .beatIsDue
        default: break
        }
    }

    /// Beats at once, and waits for the answer to that beat.
    mutating func report(_ progress: SwitchProgress?) {
        (self.progress, order) = (progress, .step(.wait))
        beatNow()
    }

    /// Whether the last answer said that its standbys are ready.
    var isAskedToSwitch: Bool { if case .step(.close) = order { true } else { order == .now } }

    private var isInStep: Bool {
        switch progress {
        case .saved, .pledged, .restoring, .restored: true
        case .idle, .returned, nil: false
        }
    }

    /// Holders pause for a standby, so its beats call it hung long before the watchdog does.
    private var reportedHealth: ProgramHealth.State? {
        isPulseOverdue && grant.isStandby && progress != nil && !isHung ? .hung(seconds: 1) : health
    }

    private var news: News {
        News(
            health: reportedHealth, isStandby: grant.isStandby, isReady: hasGate && loadingGuilds == 0,
            wantsMoreRest: wantsMoreRest)
    }

    /// Whether the program reports, and is not connected.
    var isOffline: Bool { health.map { $0 != .connected } ?? false }

    var isHung: Bool { if case .hung = health { true } else { false } }

    var isGivenBack: Bool { phase == .givenBack }

    /// Call it before anything else is decided at this time.
    mutating func expire(at now: Instant) {
        if end - now <= patience + .milliseconds(500) { isLost = true }
    }

    mutating func giveUp() { isLost = true }

    mutating func dismiss() { (isDismissed, isLost) = (true, isLost || !hasProgram) }

    /// The program handles no events from this time on. That is final.
    mutating func switchOver(from time: UInt64, at now: Instant) {
        (switched, phase, isLost) = ((time, now), .switchIsDue(now), true)
    }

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
        case .switchIsDue(let due) where due <= now:
            phase = .switching(outbox.ask(.switchOver(session: grant.session, from: switched?.from ?? 0)))
        case .switchIsDue, .switching, .reporting, .disconnecting, .givenBack: break
        }
    }

    /// Takes an answer, if it is to this shard's open request.
    mutating func take(_ answer: NodeAnswer, to id: RequestID, at now: Instant, _ outbox: inout RunnerOutbox)
    {
        switch phase {
        case .beating(id, let sent, let sentAt) where !isLost:
            let isAccepted = takeBeat(answer, &outbox)
            let isHurried =
                isShort || grant.hold > .zero || grant.isStandby || order != nil
                || sent.health.map { $0 != .connected } ?? false
            var pause = isAccepted && !isHurried ? Self.beatPeriod : Self.retryPeriod
            // Its events wait from the switch until it hears of that.
            if grant.isStandby, sent.isReady { pause = Self.beatGapMin }
            if pause > (end - now) / 3 {
                pause = end - now > .seconds(3) ? Self.retryPeriod : Self.beatGapMin
            }
            if isInStep { pause = Self.stepPeriod }
            if case .step(.pace(let period)) = order, end - now > .seconds(3) {
                pause = .milliseconds(period)
            }
            phase = .resting(sent: sent, at: sentAt, next: sentAt.nextMultiple(of: pause))
        case .switching(id):
            let isOver = answer == .done || now - (switched?.at ?? .zero) > Self.switchPatience
            phase = isOver ? .givenBack : .switchIsDue(now + Self.beatGapMin)
        case .reporting(id): phase = .disconnectIsDue
        case .disconnecting(id): phase = .givenBack
        default: break
        }
    }

    private mutating func beatIfDue(at now: Instant, _ outbox: inout RunnerOutbox) {
        if case .beating = phase { return }
        if case .resting(let sent, let sentAt, let next) = phase,
            now < (news == sent ? next : sentAt + Self.beatGapMin),
            !wantsMoreRest && !isAwaited || now < sentAt + Self.retryPeriod
        {
            return
        }
        var gate = GateReport()
        (gate.hasGate, gate.loadingGuilds, gate.progress) = (hasGate, loadingGuilds, progress)
        gate.standby = grant.isStandby ? .init(shards: grant.shards, place: place) : nil
        let beat = NodeRequest.beat(
            session: grant.session, reportedHealth, within: min(Self.beatTimeout, end - now), gate)
        phase = .beating(outbox.ask(beat), sent: news, at: now)
    }

    /// - Returns: whether the beat was accepted.
    private mutating func takeBeat(_ answer: NodeAnswer, _ outbox: inout RunnerOutbox) -> Bool {
        // A program that has saved waits for the next coordinator.
        order = isInStep ? .step(.wait) : nil
        switch answer {
        case .renewed(let until, let isAskedToLeave, _, let order):
            (grant.end, self.order) = (until, nil)
            switch order {
            case .at(let time) where grant.isStandby: (grant.isStandby, beginsAt) = (false, time)
            case .now where grant.isStandby: grant.isStandby = false
            default: self.order = order
            }
            outbox.endTrouble()
            if isAskedToLeave, !isDismissed {
                outbox.log(.notice, "An operator has asked for shard \(grant.shard) back.")
                dismiss()
            }
            return true
        case .refused(let refusal):
            if refusal.status == 404, grant.isStandby {
                let text = "The standby for shard \(grant.shard) is no longer wanted."
                if !isDismissed { outbox.log(.notice, text) }
            } else if refusal.status == 404, isOffline {
                outbox.log(.warning, "Shard \(grant.shard) was taken away while it was not connected.")
            } else {
                outbox.note(refusal)
            }
            isLost = refusal.status == 401 || refusal.status == 404
            return false
        case .granted, .claimed, .done, .inLine: return false
        }
    }
}

extension [HeldShard] {
    /// Until when a program may run on all of them.
    var end: Instant { map(\.end).min() ?? .zero }

    /// Whether the program has to end. It knows only one list of shards, so one lost shard is enough.
    var isLost: Bool { contains { $0.isLost } }

    var isDismissed: Bool { contains { $0.isDismissed } }

    /// Such as `shards 0, 1 of 4`.
    var names: String {
        let all = map(\.grant.shard).sorted()
        let isRange = count > 8 && all[count - 1] - all[0] == count - 1
        let numbers = isRange ? "\(all[0]) to \(all[count - 1])" : all.map { "\($0)" }.joined(separator: ", ")
        return "shard\(count == 1 ? "" : "s") \(numbers) of \(first?.grant.shards ?? 0)"
    }
}

extension Instant {
    /// Periodic requests are due at these times, so that all those of a host leave together.
    func nextMultiple(of period: Span) -> Instant {
        Instant(nanoseconds: (nanoseconds / UInt64(period.nanoseconds) + 1) * UInt64(period.nanoseconds))
    }
}
