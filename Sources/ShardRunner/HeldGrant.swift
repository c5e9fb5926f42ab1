import GossipCore
import Sharding

/// A grant of `exec`: a cluster, or one shard without `--processes`. One beat keeps it until it is lost, and it is given back
/// once no program handles its events. On the wire, each of its requests has a part for every shard.
struct HeldGrant: Sendable {
    enum Standing {
        case held
        /// Its program is to be stopped. Beats keep it until that has ended.
        case dismissed
        /// It has ended as planned.
        case left
        /// It was taken away, or no beat was accepted for too long.
        case lost
        /// It had lapsed, and has gone to another process.
        case superseded
        /// It came when the program could not use it.
        case surplus
    }

    /// What the beats say of the program.
    struct Program: Sendable {
        /// Whether it holds its events by itself when the lease ends, and can switch.
        var hasGate = false
        var loadingGuilds: UInt32 = 0
        /// `ProgramHealth.isPulseOverdue`.
        var isPulseOverdue = false
        /// Whether it waits for something that only a beat can bring, such as a larger share of Discord's global limit.
        var isWaiting = false
        var failedCommands = 0
    }

    /// The part of a beat whose change cannot wait for the next one.
    private struct News: Equatable {
        var health: [ProgramHealth.State?]
        var standbys: Int
        var isReady: Bool
        var isWaiting: Bool
        /// A soak can be as short as the period of beats.
        var failedCommands: Int
    }

    private enum Phase {
        case beatIsDue
        /// The next beat follows at `next`, or sooner if the program's state is no longer `sent`.
        case resting(sent: News, at: Instant, next: Instant)
        case beating(sent: News, at: Instant)
        /// A last beat carries the close codes.
        case reporting
        /// `due` is nil while the request is under way.
        case switching(from: [UInt64], since: Instant, due: Instant?)
        case disconnectIsDue
        case disconnecting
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

    var shards: [HeldShard]
    private(set) var standing: Standing
    var warrant: Warrant
    /// nil until one was started on it.
    var program: Program?
    /// `SessionReport.hasSigns`.
    var hasSigns = false
    /// Whether its sessions were given back earlier. That request may still arrive, so no renewal is safe.
    var wasReturned = false
    /// Whether its program was a canary, and has left it to the old process.
    var isRejected = false
    private let place: Int
    private let isShort: Bool
    private var phase = Phase.beatIsDue
    /// The parts of the request that is under way.
    private var parts: [(id: RequestID, answer: NodeAnswer?)] = []

    init(_ grants: [ShardGrant], place: Int = 0, isShort: Bool = false, _ standing: Standing = .held) {
        precondition(Set(grants.map(\.shards)).count == 1, "a grant has shards of exactly one count")
        (shards, self.place, self.isShort, self.standing) = (
            grants.map(HeldShard.init), place, isShort, standing
        )
        warrant = Warrant(leaseEnd: grants.map(\.end).min() ?? .zero)
    }

    /// What all its shards have in common.
    var terms: ShardGrant { shards[0].grant }
    /// This is final, because the guard may have told the program already.
    var isLost: Bool { standing != .held && standing != .dismissed }
    var isDismissed: Bool { standing == .dismissed || standing == .left }
    var isGivenBack: Bool { if case .givenBack = phase { true } else { false } }
    var hasGate: Bool { program?.hasGate == true }
    /// Whether one of its shards is still another program's.
    var standsBy: Bool { shards.contains(where: \.isStandby) }
    var isOffline: Bool { shards.contains(where: \.isOffline) }
    var isHung: Bool { shards.contains(where: \.isHung) }

    /// How long the program has to end after SIGTERM.
    var patience: Instant.Span { min(.seconds(5), terms.span / 4) }

    /// Until when the program may run.
    var end: Instant {
        max(
            warrant.exclusiveUntil + (hasGate || shards.allSatisfy(\.isStandby) ? terms.hold : .zero),
            warrant.aloneUntil > .zero ? warrant.aloneUntil + ShortLease.lapse : .zero)
    }

    var mayRunAlone: Bool {
        (warrant.mandate?.kind == .run || warrant.mandate?.kind == .witness && hasSigns) && !standsBy
    }

    var isBeatAnswered: Bool { if case .resting = phase { true } else { false } }

    /// The program has seen another one answer on this shard.
    mutating func giveWay(on number: Int, at now: Instant, _ outbox: inout RunnerOutbox) {
        guard warrant.isAlone(at: now), standing == .held,
            let index = shards.firstIndex(where: { $0.number == number }),
            !exchange(&shards[index].hasGivenWay, with: true)
        else { return }
        outbox.log(.notice, "Another process answers on shard \(number), so the program has given way there.")
        if shards.allSatisfy(\.hasGivenWay) { (standing, warrant.mandate) = (.superseded, nil) }
    }

    /// The answer to an earlier beat is not waited for.
    mutating func beatNow() {
        switch phase {
        case .resting, .beating: phase = .beatIsDue
        default: break
        }
    }

    /// Beats at once, and waits for the answer to that beat.
    mutating func report(_ progress: SwitchProgress?, of index: Int) {
        (shards[index].progress, shards[index].order) = (progress, .step(.wait))
        beatNow()
    }

    /// Call it before anything else is decided at this time.
    mutating func expire(at now: Instant) {
        if end - now <= patience + .milliseconds(500) { giveUp() }
    }

    mutating func giveUp() { if !isLost { standing = isDismissed ? .left : .lost } }

    mutating func dismiss() { if !isLost { standing = program == nil ? .left : .dismissed } }

    /// Gives it back while the program runs on.
    /// - Parameter times: for each shard, the time from which it handles no events; nil if it has not chosen one.
    mutating func surrender(from times: [UInt64]?, at now: Instant) {
        precondition(times?.count ?? shards.count == shards.count)
        giveUp()
        phase = times.map { .switching(from: $0, since: now, due: now) } ?? .disconnectIsDue
        (parts, warrant.mandate) = ([], nil)
    }

    // MARK: Requests

    /// Sends what is due.
    /// - Parameter isUnwanted: whether the program has ended, and needs no shard any more.
    mutating func advance(isUnwanted: Bool, at now: Instant, _ outbox: inout RunnerOutbox) {
        if isUnwanted { giveUp() }
        switch phase {
        case .beatIsDue, .resting, .beating:
            if !isLost { return beatIfDue(at: now, &outbox) }
            // The program may still be ending.
            guard isUnwanted || program == nil else { return }
            // It may have exited before a beat carried its close code.
            let closed = shards.filter { $0.health?.closeCode != nil }
            if closed.isEmpty { fallthrough }
            ask(
                closed.map { .beat(session: $0.grant.session, $0.health, within: .seconds(2)) }, .reporting,
                &outbox)
        case .disconnectIsDue:
            ask(shards.map { .disconnect(session: $0.grant.session) }, .disconnecting, &outbox)
        case .switching(let times, let since, let due?) where due <= now:
            let requests = zip(shards, times).map {
                NodeRequest.switchOver(session: $0.grant.session, from: $1)
            }
            ask(requests, .switching(from: times, since: since, due: nil), &outbox)
        case .switching, .reporting, .disconnecting, .givenBack: break
        }
    }

    private mutating func ask(_ requests: [NodeRequest], _ next: Phase, _ outbox: inout RunnerOutbox) {
        (parts, phase) = (requests.map { (outbox.ask($0), nil) }, next)
    }

    /// Takes an answer, if it is to a part of the open request.
    mutating func take(_ answer: NodeAnswer, to id: RequestID, at now: Instant, _ outbox: inout RunnerOutbox)
    {
        guard let part = parts.firstIndex(where: { $0.id == id }) else { return }
        parts[part].answer = answer
        guard parts.allSatisfy({ $0.answer != nil }) else { return }
        let answers = exchange(&parts, with: []).compactMap(\.answer)
        switch phase {
        case .beating(let sent, let sentAt) where !isLost:
            let isAccepted = takeBeat(answers, sentAt: sentAt, at: now, &outbox)
            let pause = shards.map { self.pause(for: $0, sent, isAccepted: isAccepted, at: now) }.min()
            phase = .resting(sent: sent, at: sentAt, next: sentAt.nextMultiple(of: pause ?? Self.beatPeriod))
        case .switching(let times, let since, _):
            let isOver = answers.allSatisfy { $0 == .done } || now - since > Self.switchPatience
            phase = isOver ? .givenBack : .switching(from: times, since: since, due: now + Self.beatGapMin)
        case .reporting: phase = .disconnectIsDue
        case .disconnecting: phase = .givenBack
        default: break
        }
    }

    private func pause(for shard: HeldShard, _ sent: News, isAccepted: Bool, at now: Instant) -> Instant.Span
    {
        let left = end - now
        if case .step(.pace(let period)) = shard.order, left > .seconds(3) { return .milliseconds(period) }
        if shard.isInStep { return Self.stepPeriod }
        // A standby's events wait from the switch until it hears of that.
        if shard.isStandby && sent.isReady || left < .seconds(3) { return Self.beatGapMin }
        let isHurried =
            isShort || terms.hold > .zero || shard.isStandby || shard.order != nil || shard.isOffline
        return isAccepted && !isHurried && left >= Self.beatPeriod * 3 ? Self.beatPeriod : Self.retryPeriod
    }

    private var news: News {
        // Holders pause for a standby, so its beats call it hung long before the watchdog does.
        let health = shards.map {
            program?.isPulseOverdue == true && $0.isStandby && $0.progress != nil && !$0.isHung
                ? .hung(seconds: 1) : $0.health
        }
        return News(
            health: health, standbys: shards.count(where: \.isStandby),
            isReady: hasGate && program?.loadingGuilds == 0,
            isWaiting: program?.isWaiting == true, failedCommands: program?.failedCommands ?? 0)
    }

    private mutating func beatIfDue(at now: Instant, _ outbox: inout RunnerOutbox) {
        if case .beating = phase { return }
        let news = news
        if case .resting(let sent, let sentAt, let next) = phase,
            now < (news == sent ? next : sentAt + Self.beatGapMin),
            !news.isWaiting || now < sentAt + Self.retryPeriod
        {
            return
        }
        let requests = zip(shards, news.health).map { shard, health in
            var gate = GateReport()
            (gate.hasGate, gate.loadingGuilds, gate.progress) = (
                hasGate, program?.loadingGuilds ?? 0, shard.progress
            )
            gate.standby = shard.isStandby ? .init(shards: terms.shards, place: place) : nil
            return NodeRequest.beat(
                session: shard.grant.session, health, within: min(Self.beatTimeout, end - now), gate)
        }
        ask(requests, .beating(sent: news, at: now), &outbox)
    }

    /// The lease needs the word for every shard, because a coordinator may have found only some of the slots.
    /// - Returns: whether the warrant was extended.
    private mutating func takeBeat(
        _ answers: [NodeAnswer], sentAt: Instant, at now: Instant, _ outbox: inout RunnerOutbox
    )
        -> Bool
    {
        let isKept = warrant.keptUntil >= sentAt + terms.span
        var (refusals, mandate) = ([ShardRefusal](), Mandate?.none)
        for case .renewed(_, let isAskedToLeave, _, _, let given) in answers {
            if wasReturned {
                lose(by: ShardRefusal(status: 404, text: ""), at: now, &outbox)
                return false
            }
            if !isAskedToLeave { mandate = mandate ?? given }
        }
        for (index, answer) in answers.enumerated() {
            // A program that has saved waits for the next coordinator.
            shards[index].order = shards[index].isInStep && !isKept ? .step(.wait) : nil
            if case .refused(let refusal) = answer { refusals.append(refusal) }
            guard case .renewed(let until, let isAskedToLeave, _, let order, _) = answer else { continue }
            shards[index].renew(until: until, order)
            guard isAskedToLeave, !isDismissed else { continue }
            outbox.log(.notice, "An operator has asked for shard \(shards[index].number) back.")
            dismiss()
        }
        warrant.leaseEnd = shards.map(\.grant.end).min() ?? .zero
        if let refusal = refusals.first(where: { $0.status == 401 || $0.status == 404 }) {
            lose(by: refusal, at: now, &outbox)
            return false
        }
        if let refusal = refusals.first, !isKept { outbox.note(refusal) } else { outbox.endTrouble() }
        if refusals.isEmpty, mandate?.kind != .unchanged {
            warrant.onRenewal(with: mandate)
            for index in shards.indices { shards[index].hasGivenWay = false }
        } else if isKept || mayRunAlone && refusals.allSatisfy(\.isOfNode) {
            warrant.onSilence(sentAt: sentAt, runsAlone: !isKept && !refusals.isEmpty, at: now)
        }
        return refusals.isEmpty || isKept
    }

    private mutating func lose(by refusal: ShardRefusal, at now: Instant, _ outbox: inout RunnerOutbox) {
        if refusal.status == 404, let shard = shards.first(where: \.isStandby) {
            if !isDismissed, !terms.isOfReserve {
                outbox.log(.notice, "The standby for shard \(shard.number) is no longer wanted.")
            }
        } else if refusal.status == 404, let shard = shards.first(where: \.isOffline) {
            outbox.log(.warning, "Shard \(shard.number) was taken away while it was not connected.")
        } else if !wasReturned {
            outbox.note(refusal)
        }
        warrant.mandate = nil
        // Under `run`, its own node has renewed the lease.
        if standing == .held, !warrant.isExclusive(at: now) || warrant.unservedSince != nil {
            standing = .superseded
        } else {
            giveUp()
        }
    }
}

extension [HeldGrant] {
    var shards: [HeldShard] { count == 1 ? self[0].shards : flatMap(\.shards) }
    /// Until when a program may run on all of them.
    var end: Instant { lazy.map(\.end).min() ?? .zero }
    /// Whether the program has to end. It knows only one list of shards, so one lost grant is enough.
    var isLost: Bool { contains { $0.isLost } }
    var isDismissed: Bool { contains { $0.isDismissed } }
    var names: String { shards.names }
}

extension Instant {
    /// Periodic requests are due at these times, so that all those of a host leave together.
    func nextMultiple(of period: Span) -> Instant {
        Instant(nanoseconds: (nanoseconds / UInt64(period.nanoseconds) + 1) * UInt64(period.nanoseconds))
    }
}
