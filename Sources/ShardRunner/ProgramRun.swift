import GossipCore
import Sharding

/// One run of the program: moves its deadline with the leases, passes its state to the beats, and stops it when a shard is
/// lost or there are more for it.
struct ProgramRun: Sendable {
    /// Indexes in `ProgramShards.held`.
    let grants: [Int]
    let startedAt: Instant
    /// nil until the program has started.
    var health: ProgramHealth?
    /// For the next run, on more shards.
    var next: IdentifyPermit?
    var turns: ProgramTurns
    private(set) var gate: ProgramGate
    private var handover: Handover
    /// Requests a second; nil until the program has said how many it wants.
    private(set) var restDemand: Int?
    private var restShare: Double?
    /// What the process that has the channel was told; nil while none has it.
    private var isLeader: Bool?
    private let patience: Instant.Span
    private var end: Instant
    private var stop: ProgramStop?
    /// Whether it has got SIGTERM.
    var isEnding: Bool { stop != nil }

    /// Starts the program.
    /// - Parameter permit: its turn, if that has not come yet.
    init(
        on grants: [Int], of all: inout ProgramShards, _ settings: Runner.Settings,
        awaiting permit: IdentifyPermit? = nil,
        at now: Instant,
        _ outbox: inout RunnerOutbox
    ) {
        turns = ProgramTurns(awaiting: permit, at: now)
        gate = ProgramGate(all[grants].shards, watchdog: settings.watchdog)
        handover = Handover(of: grants, finishTimeout: settings.finishTimeout)
        for index in grants { all.held[index].program = HeldGrant.Program() }
        all.updateShards(of: grants) { $0.hasGivenWay = false }
        self.grants = grants
        startedAt = now
        patience = all[grants].first?.patience ?? .zero
        end = all[grants].end
        outbox.actions.append(.start(all[grants].shards.map(\.grant), patience: patience, until: end))
    }

    mutating func take(
        _ message: ChannelMessage, _ all: inout ProgramShards, at now: Instant, _ outbox: inout RunnerOutbox
    ) {
        health?.take(message)
        gate.take(message, grants, of: &all, at: now)
        handover.take(message, &all, at: now, &outbox)
        switch message {
        case .hello: (isLeader, restShare) = (false, nil)
        case .identify(let shard) where all[grants].shards.contains { $0.number == shard }: turns.want(shard)
        case .doubled(let shard): all.held[0].giveWay(on: shard, at: now, &outbox)
        // The first hundred are enough for any verdict.
        case .outcomes(let tally): all.held[grants[0]].program?.failedCommands = min(tally.failed, 100)
        case .rest(let demand, _): restDemand = demand
        case .restart where !isEnding && !all[grants].isLost && !all[grants].isDismissed:
            outbox.log(.notice, "The program has asked to be started again.")
            for index in grants { all.held[index].dismiss() }
        default: break
        }
    }

    mutating func take(restShare share: Double, _ outbox: inout RunnerOutbox) {
        if exchange(&restShare, with: share) != share { outbox.actions.append(.tell(.restShare(share))) }
    }

    /// - Parameter mustEnd: whether somebody wants `exec` to end.
    mutating func advance(
        _ all: inout ProgramShards, mustEnd: Bool, _ settings: Runner.Settings, at now: Instant,
        _ outbox: inout RunnerOutbox
    ) {
        if !isEnding, !all.state.hasSwitched,
            let trouble = gate.trouble(hasNotified: health?.hasNotified == true)
                ?? handover.trouble(all, at: now)
        {
            outbox.log(.error, trouble)
            for index in grants { all.held[index].giveUp() }
        }
        if !isEnding { handover.yield(&all, &gate, at: now, &outbox) }
        let mustStop =
            !isEnding
            && (all.state.departure.map { now >= $0.until } ?? isStopDue(all, at: now, &outbox) || mustEnd)
        let wasAside = gate.isAside
        let news = handover.advance(&all, &gate, health, mayBegin: !isEnding && !mustStop, at: now, &outbox)
        if wasAside { report(to: &all, &outbox) }
        if mustStop, case .aside = all.state {
            outbox.log(.info, "Stopping the program, which has stood aside")
        }
        if mustStop { stop = ProgramStop(all[grants], timeout: settings.stopTimeout, at: now) }
        let finishEnd = all.state.departure.map { $0.until + settings.stopTimeout + patience }
        let needsLease = !all.state.hasSwitched
        let new = stop?.end(all[grants], needsLease: needsLease, at: now) ?? finishEnd ?? all[grants].end
        // Its gate closes on all shards, so beats must not call the others connected.
        for index in grants where stop?.gateEnd != nil { all.held[index].giveUp() }
        // An adapter leads for as long as its gate is open, so it has to resign first.
        if gate.isAside || all.held[grants[0]].warrant.isAlone(at: now) {
            lead(all, at: now, &outbox)
        }
        gate.advance(grants, of: &all, until: stop?.gateEnd, at: now, &outbox)
        lead(all, at: now, &outbox)
        if let news { outbox.actions.append(.tell(news)) }
        if !isEnding, !all.state.hasSwitched { turns.poll(all[grants].shards, at: now, &outbox) }
        if exchange(&end, with: new) != new { outbox.actions.append(.allow(until: new)) }
        if mustStop { outbox.actions.append(.terminate) }
    }

    /// The program on shard 0 leads until it is stopped or told to switch. No other program has a shard 0 before this one has
    /// ended or switched (INV-3).
    private mutating func lead(_ all: ProgramShards, at now: Instant, _ outbox: inout RunnerOutbox) {
        guard let wasLeader = isLeader else { return }
        let held = all[grants]
        let leads =
            !isEnding && !all.state.isSwitching
            && held.shards.contains { $0.number == 0 && !$0.isStandby }
            && !held[0].warrant.isAlone(at: now)
        isLeader = leads
        if leads != wasLeader { outbox.actions.append(.tell(.leader(leads))) }
    }

    /// Passes the state of the program to its shards.
    mutating func report(to all: inout ProgramShards, _ outbox: inout RunnerOutbox) {
        guard let health else { return }
        let wantsMoreRest = Double(restDemand ?? 0) > restShare ?? .infinity
        let isAsked = grants.count > 1 && all[grants].shards.contains(where: \.isAskedToSwitch)
        // A lost shard keeps the state in which it was lost, whatever the program says while it shuts down.
        let kept = grants.filter { !all.held[$0].isLost }
        for index in kept {
            all.held[index].program?.isPulseOverdue = health.isPulseOverdue
            all.held[index].program?.isWaiting = isAsked || wantsMoreRest && index == grants[0]
        }
        all.updateShards(of: kept) { shard in
            let (number, state) = (shard.number, health.state(of: shard.number))
            guard state != shard.health else { return }
            switch (exchange(&shard.health, with: state), state) {
            case (_, nil), (_, .starting), (.hung, .hung): break
            case (_, .disconnected) where isEnding: break
            case (_, .connected): outbox.log(.info, "Shard \(number) is connected")
            case (_, .disconnected(CloseCode.banned)):
                outbox.log(.warning, "Shard \(number) cannot answer: Discord's REST API has banned this host")
            case (_, .disconnected(let code)):
                outbox.log(
                    .warning, "Shard \(number) is disconnected\(code.map { " with close code \($0)" } ?? "")")
            case (_, .hung(let seconds)):
                outbox.log(
                    .warning, "Shard \(number) hangs: the program has shown no sign of life for \(seconds) s")
            }
        }
    }

    private mutating func isStopDue(_ all: ProgramShards, at now: Instant, _ outbox: inout RunnerOutbox)
        -> Bool
    {
        if all[grants].isLost || all[grants].isDismissed {
            // If the node has said why, that is in the log already.
            if !all[grants].isLost || outbox.isOfCluster && all[grants].end - now > patience * 2 {
                outbox.log(.info, "Stopping the program")
            } else {
                outbox.log(
                    .warning,
                    "Stopping the program: it has lost a shard, or no beat was accepted for too long")
            }
            return true
        }
        if next.map({ all[$0.grants].isLost }) == true { next = nil }
        if next == nil, !all.state.isSwitching, let more = all.settled(at: now), more.count > grants.count {
            next = IdentifyPermit(
                for: more, of: all, startsAfter: Int(patience.seconds.rounded(.up)), at: now)
        }
        switch next?.poll(at: now, &outbox) {
        case .valid:
            outbox.log(.warning, "Restarting the program: there is another shard for it")
            return true
        case .expired: next = nil
        case .waiting, nil: break
        }
        return false
    }
}
