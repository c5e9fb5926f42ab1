package import GossipCore
import Membership

/// Runs a program on its shards, for a `Host`. A cluster's runner is given its shards, and ends with the program. Without
/// `--processes`, the one runner gets shards itself, again and again, until the program ends in good order or a signal comes.
package struct Runner: Sendable {
    package struct Settings: Sendable {
        /// How many shards the program gets, if so many are free.
        package var shardsMax: Int
        var wantsShortLease: Bool
        var watchdog: Instant.Span
        var hasHealthCheck: Bool
        /// Whether a program that ends with 0 is started again too.
        package var restartsAlways = false
        /// How long a program has to end at a planned stop.
        package var stopTimeout = Instant.Span.seconds(30)
        /// How long its running handlers have after a standby has taken over.
        package var finishTimeout = Instant.Span.seconds(60)
        /// `--max-memory` in MiB; zero for none.
        package var memoryLimit = 0

        package init(shardsMax: Int, wantsShortLease: Bool, watchdog: Instant.Span, hasHealthCheck: Bool) {
            self.shardsMax = shardsMax
            self.wantsShortLease = wantsShortLease
            self.watchdog = watchdog
            self.hasHealthCheck = hasHealthCheck
        }
    }

    enum Outcome {
        /// It is wanted again.
        case exited(Int32, after: Instant.Span)
        case finished(Int32)
        /// A shard was lost, or a signal came before the program ran.
        case lost
        /// A shard was lost while the program was not connected on it.
        case lostOffline
    }

    package static let tickPeriod = Instant.Span.milliseconds(50)
    static let minute = Instant.Span.seconds(60)

    /// Whether the last run of the program failed or hung. Every request says so, because the node takes a bot that
    /// gives its shards back, or waits as a spare, for one that may stop.
    package private(set) var hasCrashed = false
    /// Whether the program is known to ask for each turn on its channel. Then it needs no turn to start.
    package var mayStartEarly = false
    /// Whether such a program lets another one load first (`HostClusters.waitsToLoad`).
    var waitsToLoad = false
    /// A cluster in back-off does not start before this.
    var notBefore = Instant.zero
    /// Nor does a standby before this, unless it gets a shard meanwhile.
    var standsByFrom = Instant.zero
    /// Whether its host can start the program again without a coordinator.
    var isKept = false
    private let settings: Settings
    /// nil unless the program runs.
    private(set) var run: ProgramRun?
    private var shards: ProgramShards
    private var outbox = RunnerOutbox()
    /// Of the program; 0 if it never ran.
    private var exitCode: Int32 = 0
    /// Of the last round; nil during the first.
    private(set) var outcome: Outcome?
    private var backoff = RestartPolicy.Backoff()
    /// Why the last program has ended; nil if that was planned.
    private(set) var failure: (cause: ProgramFailure.Cause, at: Instant, wasStandby: Bool)?
    /// Whether its program has got SIGTERM, and still runs.
    var isStopping: Bool { run?.isEnding == true }
    /// Whether a program has been connected, or has lasted without reporting.
    private(set) var hasRun = false
    /// If the previous run notified, a run that hangs before its first notification is detected too.
    private var didNotify = false
    private var mustEnd = false
    /// Until when a standby may take over, once `exec` has got SIGTERM.
    private(set) var leavesBy: Instant?
    private var signalsPassedOn: Set<Int32> = []

    package init(_ settings: Settings) {
        self.settings = settings
        shards = ProgramShards(settings, hasFailed: false)
        outbox.actions = [.status("Waiting for a shard")]
    }

    /// - Parameter expectsReports: whether the shards count as starting while the program is silent.
    init(_ settings: Settings, cluster grants: [ShardGrant], of host: UInt64, expectsReports: Bool) {
        (self.settings, didNotify) = (settings, expectsReports)
        shards = ProgramShards(cluster: grants, of: host, settings)
        outbox.isOfCluster = true
        if expectsReports { shards.updateShards(of: [0]) { $0.health = .starting } }
    }

    /// Of a cluster's runner.
    var held: HeldGrant {
        get { shards.held[0] }
        set { shards.held[0] = newValue }
    }

    private(set) var state: ClusterState {
        get { shards.state }
        set { shards.state = newValue }
    }

    var asksForTurns: Bool {
        get { outbox.asksForTurns }
        set { outbox.asksForTurns = newValue }
    }

    /// As in `Input.ownTurn`.
    var wantedTurns: [Int?] {
        if case .awaitingTurn = state { return [nil] }
        return isStopping || state.hasSwitched ? [] : run?.turns.wanted ?? []
    }

    var hasEnded: Bool { if case .ended = state { true } else { false } }

    var isLosingOffline: Bool { outcome == nil && held.isLost && held.isOffline && !state.hasSwitched }

    var isUndecided: Bool { if case .undecided = state { true } else { false } }

    /// Starts the ended program again on the same leases, or else gives them back.
    mutating func decide(restartAt time: Instant?) {
        guard case .undecided(let outcome) = state else { return }
        guard let time else { return state = giveBack(outcome) }
        (state, self.outcome, notBefore) = (.gathering, nil, time)
    }

    /// An operator is replacing the programs.
    mutating func onRestart() { if state.hasSwitched { shards.isOutdated = true } }

    /// The shards on which the program is connected.
    package var connected: [Int] {
        guard let run else { return [] }
        return shards[run.grants].shards.filter {
            $0.health == .connected && !$0.grant.isStandby && !state.hasSwitched
        }.map(\.grant.shard)
    }

    /// Whether the program has all its guilds. One that does not report is given a minute.
    func hasLoaded(at now: Instant) -> Bool {
        guard let run else { return false }
        return shards[run.grants].allSatisfy {
            $0.program?.loadingGuilds == 0
                && $0.shards.allSatisfy {
                    $0.health == .connected || $0.health == nil && now - run.startedAt > Self.minute
                }
        }
    }

    /// The shards that the program has loaded, and whose events another one handles.
    package var idle: [Int] {
        guard let run else { return [] }
        return shards[run.grants].shards.filter { $0.grant.isStandby || state.hasSwitched }.map(\.grant.shard)
    }

    /// How many requests a second the program wants to send to Discord; nil unless it says so.
    package var restDemand: Int? {
        guard let run else { return nil }
        return run.restDemand
    }

    /// - Parameter now: of the clock that the guard reads, too.
    /// - Returns: what the driver has to do, in order.
    package mutating func handle(_ input: Input, at now: Instant) -> [Action] {
        shards.expire(at: now)
        take(input, at: now)
        // A grant or a renewal may have come too late to be of use.
        shards.expire(at: now)
        if leavesBy != nil, case .reserve(let reserve) = state { state = reserve.dismiss(&held, at: now) }
        if let leavesBy, !mustEnd, now >= leavesBy || !awaitsStandby {
            mustEnd = true
            if now >= leavesBy, run?.isEnding == false {
                outbox.log(
                    .warning, "The handover has not ended within --stop-timeout, so the program stops now.")
            }
        }
        while let next = step(at: now) { state = next }
        shards.advance(mayAsk: !mustEnd, at: now, &outbox)
        return exchange(&outbox.actions, with: [])
    }

    /// Whether its program had left its shards before `exec` got SIGTERM.
    var isLeftover: Bool {
        guard let leavesBy, let since = state.departure?.since else { return false }
        return since + settings.stopTimeout < leavesBy
    }

    private var awaitsStandby: Bool {
        guard run != nil, !held.shards.allSatisfy(\.hasGivenWay) else { return false }
        return state.isSwitching
            || held.hasGate && held.shards.allSatisfy { !$0.isStandby && $0.order != nil }
                && held.shards.contains { $0.health == .connected }
    }

    private mutating func take(_ input: Input, at now: Instant) {
        if case .end = input { mustEnd = true }
        if case .leave = input, leavesBy == nil {
            leavesBy = now + settings.stopTimeout
            onRestart()
            for (index, shard) in held.shards.enumerated() where state.isOpen {
                held.report(shard.progress, of: index)
            }
        }
        if case .answer(let id, let answer) = input { shards.take(answer, to: id, at: now, &outbox) }
        if case .awaitingTurn(var permit) = state, case .answer(let id, let answer) = input {
            permit.take(answer, to: id, at: now)
            state = .awaitingTurn(permit)
        }
        if case .awaitingTurn(var permit) = state, case .ownTurn = input {
            permit.onOwnTurn(at: now)
            state = .awaitingTurn(permit)
        }
        guard var run = run.take() else { return }
        take(input, in: &run, at: now)
        if case .exited(let code) = input { state = state(after: run, code, at: now) } else { self.run = run }
    }

    private mutating func take(_ input: Input, in run: inout ProgramRun, at now: Instant) {
        run.health?.advance(to: now)
        switch input {
        case .started(let canNotify):
            hasCrashed = false
            let held = shards[run.grants].shards
            run.health = ProgramHealth(
                shards: held.map(\.grant.shard), watchdog: settings.watchdog,
                hasCheck: settings.hasHealthCheck,
                expectsNotifications: canNotify && didNotify, at: now)
            let role = held.contains(where: \.grant.isTrial) ? "as a trial on" : "as a standby for"
            outbox.log(.info, "Started the program \(shards.standsBy ? role : "on") \(held.names)")
            outbox.actions.append(.status("Runs \(held.names)"))
        case .notification(let text): run.health?.onNotification(text)
        case .messages(let messages):
            for message in messages { run.take(message, &shards, at: now, &outbox) }
        case .channelOpened: run.health?.isAttached = true
        case .channelEnded: run.health?.onChannelEnd()
        case .checked(let result): run.health?.onCheck(result)
        case .answer(let id, let answer):
            if case .renewed(_, _, let share?, _, _) = answer { run.take(restShare: share, &outbox) }
            run.next?.take(answer, to: id, at: now)
            if !run.isEnding { run.turns.take(answer, to: id, at: now, &outbox) }
        case .signal(let number):
            signalsPassedOn.insert(number)
            outbox.actions.append(.signal(number))
        case .ownTurn(let shard?): run.turns.give(to: shard, &outbox)
        case .tick, .exited, .end, .leave, .ownTurn: break
        }
        run.report(to: &shards, &outbox)
    }

    /// - Returns: the next state; nil to stay in this one.
    private mutating func step(at now: Instant) -> ClusterState? {
        switch state {
        case .gathering:
            guard let settled = shards.settled(at: now) else {
                return shards.held.filter { $0.standing != .surplus }.isLost || mustEnd
                    ? giveBack(.lost) : nil
            }
            if mustEnd { return giveBack(.lost) }
            guard now >= notBefore, now >= standsByFrom || !shards.held.shards.allSatisfy(\.grant.isStandby)
            else {
                return nil
            }
            if mayStartEarly || shards.standsBy {
                return waitsToLoad ? nil : start(on: settled, at: now)
            }
            outbox.log(
                .info, "Got \(shards[settled].names). The program starts when it may identify with Discord.")
            return .awaitingTurn(IdentifyPermit(for: settled, of: shards, at: now))
        case .awaitingTurn(var permit):
            if shards[permit.grants].isLost || mustEnd { return giveBack(.lost) }
            switch permit.poll(at: now, &outbox) {
            case .valid:
                return start(on: permit.grants, at: now)
            case .expired: return .awaitingTurn(IdentifyPermit(for: permit.grants, of: shards, at: now))
            case .waiting where mayStartEarly && !waitsToLoad:
                return start(on: permit.grants, awaiting: permit, at: now)
            case .waiting: state = .awaitingTurn(permit)
            }
        case .open, .saving, .saved, .pledged, .switching, .withdrawing, .aside, .reserve, .finishing:
            guard var run = run.take() else { preconditionFailure("these states have a program") }
            run.advance(&shards, mustEnd: mustEnd, settings, at: now, &outbox)
            hasRun =
                hasRun
                || shards.held.shards.contains {
                    $0.health == .connected || $0.health == nil && now - run.startedAt > Self.minute
                }
            self.run = run
        case .givingBack(let outcome) where shards.areGivenBack:
            outbox.actions.append(.cutLifelines)
            return outbox.isOfCluster ? .ended : state(after: outcome, at: now)
        case .undecided(let outcome) where mustEnd || !isKept || shards.held.isLost: return giveBack(outcome)
        case .pausing where mustEnd: return exit()
        case .pausing(let until, let hasFailed) where until <= now:
            shards = ProgramShards(settings, hasFailed: hasFailed)
            return .gathering
        case .undecided, .givingBack, .pausing, .ended: break
        }
        return nil
    }

    private mutating func start(on grants: [Int], awaiting permit: IdentifyPermit? = nil, at now: Instant)
        -> ClusterState
    {
        run = ProgramRun(on: grants, of: &shards, settings, awaiting: permit, at: now, &outbox)
        return .open
    }

    private mutating func state(after run: ProgramRun, _ code: Int32, at now: Instant) -> ClusterState {
        outbox.actions.append(.status("Waiting for a shard"))
        didNotify = run.health?.hasNotified ?? didNotify
        let held = shards[run.grants]
        let broken = held.first { $0.isLost && $0.isOffline && !$0.isDismissed }
        let (isOwnEnd, wasStandby) = (
            !run.isEnding && !state.hasSwitched, held.shards.allSatisfy(\.isStandby)
        )
        // A standby that is called off has not failed.
        failure =
            isOwnEnd
                || broken != nil
                    && (!wasStandby || held.shards.contains { $0.isHung || $0.health?.closeCode != nil })
            ? (
                isOwnEnd ? .exit : broken?.isHung == true ? .hang : .offline, state.departure?.since ?? now,
                wasStandby
            )
            : nil
        // No shard was harmed. Whoever has asked for the standby reports its failure.
        if state.hasSwitched || wasStandby {
            if isOwnEnd, !mustEnd {
                outbox.log(
                    .error,
                    held[0].terms.isTrial
                        ? "The trial has failed: the program ended with \(code)."
                        : "The standby ended with \(code) before it took over.")
            }
            return giveBack(.lost)
        }
        hasCrashed =
            held.isLost || held.isDismissed
            ? held.contains { ($0.isLost || $0.isDismissed) && $0.isHung } : !run.isEnding && isFailure(code)
        if held.contains(where: { $0.isLost && $0.isOffline }) { return giveBack(.lostOffline) }
        if held.isLost || held.isDismissed { return giveBack(.lost) }
        guard run.isEnding, let permit = run.next, !mustEnd else {
            let outcome =
                restarts(after: code) ? Outcome.exited(code, after: now - run.startedAt) : .finished(code)
            guard isKept, state.isOpen else { return giveBack(outcome) }
            shards.updateShards(of: run.grants) {
                if $0.health != nil, $0.health?.closeCode == nil { $0.health = .starting }
            }
            self.held.beatNow()
            self.outcome = outcome
            return .undecided(outcome)
        }
        shards.updateShards(of: run.grants) { $0.health = nil }
        return .awaitingTurn(permit)
    }

    /// A program that a signal for `exec` has ended has not failed.
    private func isFailure(_ code: Int32) -> Bool {
        code != 0 && !mustEnd && !signalsPassedOn.contains(code - 128)
    }

    /// Whether a program that has ended with this code is wanted again.
    private func restarts(after code: Int32) -> Bool {
        isFailure(code) || settings.restartsAlways && !mustEnd
    }

    private mutating func giveBack(_ outcome: Outcome) -> ClusterState {
        self.outcome = outcome
        return .givingBack(outcome)
    }

    private mutating func state(after outcome: Outcome, at now: Instant) -> ClusterState {
        var hasFailed = if case .lostOffline = outcome { true } else { false }
        exitCode = 0
        if case .exited(let code, let span) = outcome {
            (exitCode, hasFailed) = (code, span <= Self.minute)
            if mustEnd { return exit() }
            if !hasFailed { backoff.failures = 0 }
        }
        let policy = RestartPolicy(isAlways: settings.restartsAlways, hasRun: hasRun, firstPause: .seconds(2))
        guard let code = policy.onEnd(outcome, &backoff, mayGiveUp: true, at: now, &outbox) else {
            return .pausing(until: max(backoff.notBefore, now + .seconds(1)), hasFailed: hasFailed)
        }
        exitCode = code
        return exit()
    }

    private mutating func exit() -> ClusterState {
        outbox.actions.append(.exit(exitCode))
        return .ended
    }
}
