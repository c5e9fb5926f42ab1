import GossipCore
import Sharding

/// One run of the program: moves its deadline with the leases, passes its state to the beats, and stops it when a shard is
/// lost or there are more for it.
struct ProgramRun: Sendable {
    /// Indexes in `ProgramShards.held`.
    let shards: [Int]
    let startedAt: Instant
    /// nil until the program has started.
    var health: ProgramHealth?
    /// For the next run, on more shards.
    var next: IdentifyPermit?
    var turns: ProgramTurns
    private var gate: ProgramGate
    private var handover: Handover
    /// Whether it was stopped because of its shards.
    private(set) var isStopped = false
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
        on shards: [Int], of all: inout ProgramShards, _ settings: Runner.Settings,
        awaiting permit: IdentifyPermit? = nil,
        at now: Instant,
        _ outbox: inout RunnerOutbox
    ) {
        turns = ProgramTurns(awaiting: permit, at: now)
        gate = ProgramGate(all[shards])
        handover = Handover(of: shards, finishTimeout: settings.finishTimeout)
        for index in shards {
            (all.held[index].hasProgram, all.held[index].hasGate, all.held[index].loadingGuilds) = (
                true, false, 0
            )
        }
        self.shards = shards
        startedAt = now
        patience = all[shards].first?.patience ?? .zero
        end = all[shards].end
        outbox.actions.append(.start(all[shards].map(\.grant), patience: patience, until: end))
    }

    var hasSwitched: Bool { handover.lastMoment != nil }

    /// Whether it has been told to close its gate. It is not the leader from then on.
    var isSwitching: Bool { handover.state != .open }

    mutating func take(
        _ message: ChannelMessage, _ all: inout ProgramShards, at now: Instant, _ outbox: inout RunnerOutbox
    ) {
        health?.take(message)
        gate.take(message, shards, of: &all, at: now)
        handover.take(message, &all, at: now, &outbox)
        switch message {
        case .hello: (isLeader, restShare) = (false, nil)
        case .identify(let shard) where all[shards].contains { $0.grant.shard == shard }: turns.want(shard)
        case .rest(let demand, _): restDemand = demand
        case .restart where !isEnding && !all[shards].isLost && !all[shards].isDismissed:
            outbox.log(.notice, "The program has asked to be started again.")
            for index in shards { all.held[index].dismiss() }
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
        if !isStopped,
            let trouble = gate.trouble(hasNotified: health?.hasNotified == true) ?? handover.trouble(at: now)
        {
            outbox.log(.error, trouble)
            for index in shards { all.held[index].giveUp() }
        }
        isStopped = isStopped || hasSwitched
        if !isStopped { stopIfDue(all, at: now, &outbox) }
        let news = handover.advance(&all, mayBegin: !isStopped && !mustEnd, at: now, &outbox)
        let mustStop = !isEnding && (mustEnd || isStopped && now >= handover.lastMoment ?? now)
        if mustStop { stop = ProgramStop(all[shards], timeout: settings.stopTimeout, at: now) }
        let finishEnd = handover.lastMoment.map { $0 + settings.stopTimeout + patience }
        let needsLease = !hasSwitched
        let new = stop?.end(all[shards], needsLease: needsLease, at: now) ?? finishEnd ?? all[shards].end
        // Its gate closes on all shards, so beats must not call the others connected.
        for index in shards where stop?.gateEnd != nil { all.held[index].giveUp() }
        // An adapter leads for as long as its gate is open, so it has to resign first.
        if shards.contains(where: { all.held[$0].witnessedUntil > .zero }) { lead(all[shards], &outbox) }
        gate.advance(shards, of: &all, until: stop?.gateEnd, at: now, &outbox)
        lead(all[shards], &outbox)
        if let news { outbox.actions.append(.tell(news)) }
        if !isEnding, !hasSwitched { turns.poll(all[shards], at: now, &outbox) }
        if exchange(&end, with: new) != new { outbox.actions.append(.allow(until: new)) }
        if mustStop { outbox.actions.append(.terminate) }
    }

    /// The program on shard 0 leads until it is stopped or told to switch. No other program has a shard 0 before this one has
    /// ended or switched (INV-3).
    private mutating func lead(_ held: [HeldShard], _ outbox: inout RunnerOutbox) {
        guard let wasLeader = isLeader else { return }
        let leads =
            !isEnding && !isSwitching
            && held.contains { $0.grant.shard == 0 && !$0.grant.isStandby && $0.witnessedUntil == .zero }
        isLeader = leads
        if leads != wasLeader { outbox.actions.append(.tell(.leader(leads))) }
    }

    /// Passes the state of the program to its shards.
    mutating func report(to all: inout ProgramShards, _ outbox: inout RunnerOutbox) {
        if let first = shards.first, let restDemand, let restShare {
            all.held[first].wantsMoreRest = Double(restDemand) > restShare
        }
        guard let health else { return }
        // A lost shard keeps the state in which it was lost, whatever the program says while it shuts down.
        for index in shards where !all.held[index].isLost {
            all.held[index].isPulseOverdue = health.isPulseOverdue
            let number = all.held[index].grant.shard
            let state = health.state(of: number)
            guard state != all.held[index].health else { continue }
            switch (exchange(&all.held[index].health, with: state), state) {
            case (_, nil), (_, .starting), (.hung, .hung): break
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

    private mutating func stopIfDue(_ all: ProgramShards, at now: Instant, _ outbox: inout RunnerOutbox) {
        if all[shards].isLost || all[shards].isDismissed {
            isStopped = true
            // If the node has said why, that is in the log already.
            if !all[shards].isLost || outbox.isOfCluster && all[shards].end - now > patience * 2 {
                return outbox.log(.info, "Stopping the program")
            }
            return outbox.log(
                .warning, "Stopping the program: it has lost a shard, or no beat was accepted for too long")
        }
        if next.map({ all[$0.shards].isLost }) == true { next = nil }
        if next == nil, !isSwitching, let more = all.settled(at: now), more.count > shards.count {
            next = IdentifyPermit(
                for: more, of: all, startsAfter: Int(patience.seconds.rounded(.up)), at: now)
        }
        switch next?.poll(at: now, &outbox) {
        case .valid:
            isStopped = true
            outbox.log(.warning, "Restarting the program: there is another shard for it")
        case .expired: next = nil
        case .waiting, nil: break
        }
    }
}
