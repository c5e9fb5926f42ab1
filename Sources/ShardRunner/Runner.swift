package import GossipCore

/// `member-agent exec` without input or output (docs/exec.md). It runs a program on the shards that it gets, again and again,
/// until the program ends in good order or a signal comes.
package struct Runner: Sendable {
    package struct Settings: Sendable {
        /// How many shards the program gets, if so many are free.
        var shardsMax: Int
        var wantsShortLease: Bool
        var watchdog: Instant.Span
        var hasHealthCheck: Bool
        /// Whether it is one of several places. Then the first failure in a row has no pause.
        package var hasNeighbours = false
        /// Whether a program that ends with 0 is started again too.
        package var restartsAlways = false

        package init(shardsMax: Int, wantsShortLease: Bool, watchdog: Instant.Span, hasHealthCheck: Bool) {
            self.shardsMax = shardsMax
            self.wantsShortLease = wantsShortLease
            self.watchdog = watchdog
            self.hasHealthCheck = hasHealthCheck
        }
    }

    /// A round goes through these in order. It may skip to `givingBack`, and go back from `running` to take more shards.
    private enum Phase {
        case gathering
        case awaitingTurn(IdentifyPermit)
        case running(ProgramRun)
        case givingBack(Outcome)
        case pausing(until: Instant, hasFailed: Bool)
        case ended
    }

    private enum Outcome {
        case exited(Int32, after: Instant.Span)
        /// A shard was lost, or a signal came before the program ran.
        case lost
        /// A shard was lost while the program was not connected on it.
        case lostOffline
    }

    package static let tickPeriod = Instant.Span.milliseconds(50)
    /// `exec` gives up after this many failures in a row, each within a minute of the start.
    private static let failuresMax = 10
    private static let minute = Instant.Span.seconds(60)
    /// The exit code if there is no such program.
    private static let notFound: Int32 = 127
    /// The pause after a shard was lost while it was not connected, so that a spare gets it.
    private static let spareHeadStart = Instant.Span.seconds(5)

    /// During a resize the answer takes seconds, in which the other places are needed.
    private static let returnSpan = Instant.Span.milliseconds(500)

    /// Whether the last run of the program failed or hung. Every request says so, because the node takes a bot that
    /// gives its shards back, or waits as a spare, for one that may stop.
    package private(set) var hasCrashed = false
    /// How it asks while it has no shard.
    package var offer = HostShare.Offer()
    /// Whether the program is known to ask for each turn on its channel. Then it needs no turn to start.
    package var mayStartEarly = false
    /// False while other places run the same program well, so that one shard does not end them all.
    package var mayGiveUp = true
    private let settings: Settings
    /// Set from the end of a pause until the node has answered, or has had time to.
    private var returnsUntil: Instant?
    private var phase = Phase.gathering
    private var shards: ProgramShards
    private var outbox = RunnerOutbox()
    /// Of the program; 0 if it never ran.
    private var exitCode: Int32 = 0
    private var failures = 0
    /// If the previous run notified, a run that hangs before its first notification is detected too.
    private var didNotify = false
    private var mustEnd = false
    private var signalsPassedOn: Set<Int32> = []

    package init(_ settings: Settings) {
        self.settings = settings
        shards = ProgramShards(settings, hasFailed: false)
        outbox.hasNeighbours = settings.hasNeighbours
        outbox.actions = [.status("Waiting for a shard")]
    }

    package var activity: Activity {
        switch phase {
        case .gathering where !shards.held.isEmpty, .awaitingTurn, .running: .busy
        case .gathering: returnsUntil != nil ? .returning(hasFailed: shards.hasFailed) : .free
        case .givingBack: .returning(hasFailed: false)
        case .pausing(_, let hasFailed): .returning(hasFailed: hasFailed)
        case .ended: .ended
        }
    }

    /// The shards on which the program is connected.
    package var connected: [Int] {
        guard case .running(let run) = phase else { return [] }
        return shards[run.shards].filter { $0.health == .connected }.map(\.grant.shard).filter {
            !idle.contains($0)
        }
    }

    /// The shards that the program has loaded, and whose events another one handles.
    package var idle: [Int] {
        guard case .running(let run) = phase else { return [] }
        return shards[run.shards].filter { $0.grant.isStandby || run.hasSwitched }.map(\.grant.shard)
    }

    /// How many requests a second the program wants to send to Discord; nil unless it says so.
    package var restDemand: Int? {
        guard case .running(let run) = phase else { return nil }
        return run.restDemand
    }

    /// - Parameter now: of the clock that the guard reads, too.
    /// - Returns: what the driver has to do, in order.
    package mutating func handle(_ input: Input, at now: Instant) -> [Action] {
        shards.expire(at: now)
        take(input, at: now)
        // A grant or a renewal may have come too late to be of use.
        shards.expire(at: now)
        while let next = step(at: now) { phase = next }
        if shards.wasAnswered || returnsUntil.map({ $0 <= now }) == true { returnsUntil = nil }
        shards.advance(mayAsk: !mustEnd, offer, at: now, &outbox)
        return exchange(&outbox.actions, with: [])
    }

    private mutating func take(_ input: Input, at now: Instant) {
        if case .end = input { mustEnd = true }
        if case .answer(let id, let answer) = input { shards.take(answer, to: id, at: now, &outbox) }
        switch (phase, input) {
        case (.awaitingTurn(var permit), .answer(let id, let answer)):
            permit.take(answer, to: id, at: now)
            phase = .awaitingTurn(permit)
        case (.running(var run), _):
            take(input, in: &run, at: now)
            if case .exited(let code) = input {
                phase = phase(after: run, code, at: now)
            } else {
                phase = .running(run)
            }
        default: break
        }
    }

    private mutating func take(_ input: Input, in run: inout ProgramRun, at now: Instant) {
        run.health?.advance(to: now)
        switch input {
        case .started(let canNotify):
            hasCrashed = false
            let held = shards[run.shards]
            run.health = ProgramHealth(
                shards: held.map(\.grant.shard), watchdog: settings.watchdog,
                hasCheck: settings.hasHealthCheck,
                expectsNotifications: canNotify && didNotify, at: now)
            outbox.log(
                .info, "Started the program \(shards.standsBy ? "as a standby for" : "on") \(held.names)")
            outbox.actions.append(.status("Runs \(held.names)"))
        case .notification(let text): run.health?.onNotification(text)
        case .messages(let messages):
            for message in messages { run.take(message, &shards, at: now, &outbox) }
        case .channelEnded: run.health?.onChannelEnd()
        case .checked(let result): run.health?.onCheck(result)
        case .answer(let id, let answer):
            if case .renewed(_, _, let share?, _) = answer { run.take(restShare: share, &outbox) }
            run.next?.take(answer, to: id, at: now)
            run.turns.take(answer, to: id, at: now, &outbox)
        case .signal(let number):
            signalsPassedOn.insert(number)
            outbox.actions.append(.signal(number))
        case .tick, .exited, .end: break
        }
        run.report(to: &shards, &outbox)
    }

    /// - Returns: the next phase; nil to stay in this one.
    private mutating func step(at now: Instant) -> Phase? {
        switch phase {
        case .gathering:
            guard let settled = shards.settled(at: now) else {
                return shards.held.filter { !$0.isSurplus }.isLost || mustEnd ? giveBack(.lost) : nil
            }
            if mayStartEarly || shards.standsBy {
                return .running(ProgramRun(on: settled, of: &shards, at: now, &outbox))
            }
            outbox.log(
                .info, "Got \(shards[settled].names). The program starts when it may identify with Discord.")
            return .awaitingTurn(IdentifyPermit(for: settled, of: shards, at: now))
        case .awaitingTurn(var permit):
            if shards[permit.shards].isLost || mustEnd { return giveBack(.lost) }
            switch permit.poll(at: now, &outbox) {
            case .valid: return .running(ProgramRun(on: permit.shards, of: &shards, at: now, &outbox))
            case .expired: return .awaitingTurn(IdentifyPermit(for: permit.shards, of: shards, at: now))
            case .waiting where mayStartEarly:
                return .running(
                    ProgramRun(on: permit.shards, of: &shards, awaiting: permit, at: now, &outbox))
            case .waiting: phase = .awaitingTurn(permit)
            }
        case .running(var run):
            run.advance(&shards, mustEnd: mustEnd, at: now, &outbox)
            phase = .running(run)
        case .givingBack(let outcome) where shards.areGivenBack:
            outbox.actions.append(.cutLifelines)
            return phase(after: outcome, at: now)
        case .pausing where mustEnd: return exit()
        case .pausing(let until, let hasFailed) where until <= now:
            (shards, returnsUntil) = (ProgramShards(settings, hasFailed: hasFailed), now + Self.returnSpan)
            return .gathering
        case .givingBack, .pausing, .ended: break
        }
        return nil
    }

    private mutating func phase(after run: ProgramRun, _ code: Int32, at now: Instant) -> Phase {
        outbox.actions.append(.status("Waiting for a shard"))
        didNotify = run.health?.hasNotified ?? didNotify
        let held = shards[run.shards]
        // No shard was harmed. Whoever has asked for the standby reports its failure.
        if run.hasSwitched || held.allSatisfy(\.grant.isStandby) {
            if !run.isStopped, !mustEnd {
                outbox.log(.error, "The standby ended with \(code) before it took over.")
            }
            return giveBack(.lost)
        }
        hasCrashed =
            held.isLost ? held.contains { $0.isLost && $0.isHung } : !run.isStopped && isFailure(code)
        if held.contains(where: { $0.isLost && $0.isOffline }) { return giveBack(.lostOffline) }
        if held.isLost { return giveBack(.lost) }
        guard run.isStopped, let permit = run.next, !mustEnd else {
            return giveBack(.exited(code, after: now - run.startedAt))
        }
        for index in run.shards { shards.held[index].health = nil }
        return .awaitingTurn(permit)
    }

    /// A program that a signal for `exec` has ended, as when its terminal is closed, has not failed.
    private func isFailure(_ code: Int32) -> Bool {
        code != 0 && !mustEnd && !signalsPassedOn.contains(code - 128)
    }

    private mutating func giveBack(_ outcome: Outcome) -> Phase {
        shards.isClosed = true
        return .givingBack(outcome)
    }

    private mutating func phase(after outcome: Outcome, at now: Instant) -> Phase {
        exitCode = 0
        switch outcome {
        case .lost:
            // In a pause, the reserve of another host would get the shard, and a rolling restart would undo the spread.
            let isPrompt = settings.hasNeighbours && shards.held.contains(where: \.hasProgram)
            return .pausing(until: now + .seconds(isPrompt ? 0 : 1), hasFailed: false)
        case .lostOffline: return .pausing(until: now + Self.spareHeadStart, hasFailed: true)
        case .exited(let code, let span):
            exitCode = code
            let isWanted = code == 0 && settings.restartsAlways && !mustEnd
            guard isWanted || isFailure(code) && (code != Self.notFound || !mayGiveUp) else { return exit() }
            failures = span > Self.minute ? 1 : failures + 1
            guard failures < Self.failuresMax || isWanted || !mayGiveUp else {
                outbox.log(
                    .error,
                    "The program failed \(failures) times in a row, each time within a minute of its start. Repair it, then start it again."
                )
                return exit()
            }
            let seconds = settings.hasNeighbours && failures == 1 ? 0 : min(1 << min(failures, 6), 60)
            outbox.log(
                .warning,
                "The program ended with \(code). It starts again\(seconds == 0 ? "" : " in \(seconds) s").")
            return .pausing(until: now + .seconds(seconds), hasFailed: span <= Self.minute)
        }
    }

    private mutating func exit() -> Phase {
        outbox.actions.append(.exit(exitCode))
        return .ended
    }
}
