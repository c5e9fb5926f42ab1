import GossipCore
import Membership
import Sharding

/// The clusters of an `exec` with `--processes`: it claims them while it has room, and runs a process for each.
struct HostClusters: Sendable {
    enum Phase: Equatable {
        case running
        case ending(code: Int32)
        case ended
    }

    /// The `ProcessID` of the requests that belong to no process.
    static let own = 0
    /// A node notices within this time that it has lost its majority.
    private static let doubtSpan = Instant.Span.seconds(15)

    let settings: Host.Settings
    /// `ClusterClaim.host`.
    var host: UInt64
    var fallbacks: Fallbacks
    var phase = Phase.running
    var processes: [ClusterProcess] = []
    /// Those that are not `isSteady`.
    var restless: Set<Host.ProcessID> = []
    /// Those that have switched or got SIGTERM, and still run.
    var ending: Set<Host.ProcessID> = []
    var lastID = own
    var share: HostShare
    private(set) var gauge = HostGauge()
    private var intake = ClusterIntake()
    var line = TurnLine()
    var restarts: ClusterRestarts
    var proof: ProgramProof
    var silentStarts = SilentStarts()
    var failures: FailureReports
    var deploys: DeployMemory
    private(set) var stop: HostStop
    var facts: HostFacts?
    var fleet: String?
    private var factsDueAt = Instant.zero
    private var hasToldName = false
    /// `ClusterClaim.otherVersion`.
    private var version: UInt32?
    /// The indexes whose programs have ended with 0. Each costs the room for one process.
    var finished: Set<Int> = []
    /// The sessions of ended programs that no coordinator has taken back yet.
    private var unreturned: [(session: String, dueAt: Instant)] = []
    /// Those that one has just taken back. If it loses its majority now, their slots may still name them.
    private var returned: [(session: String, at: Instant)] = []
    /// Whether any program of the pool has said hello.
    var hasAdapter = false
    /// Of the last hello on this host.
    var hasSigns: Bool?
    /// Whether any program of this host has reported at all.
    var hasReports = false
    private var status: [Int] = []

    init(_ settings: Host.Settings, _ limit: HostShare.Limit, run: UInt64) {
        (self.settings, fleet, fallbacks) = (settings, settings.fleet, Fallbacks(settings))
        host = ClusterClaim.host(instance: settings.instance, run: run)
        (failures, proof) = (FailureReports(run: run), ProgramProof(isNeeded: settings.isProbed))
        share = HostShare(limit, shardsEach: settings.runner.shardsMax, filesAllow: settings.filesAllow)
        stop = HostStop(stored: fallbacks.memory.former.stops)
        deploys = DeployMemory(stored: settings.lastDeploy)
        restarts = ClusterRestarts(restartsAlways: settings.runner.restartsAlways)
    }

    var isLoading: Bool {
        processes.indices.contains { processes[$0].program.metrics?.gauge.load.freshMemory == 0 }
    }
    var hostLoad: HostLoad? {
        var load = gauge.load
        load?.failingHosts = restarts.hasOnlyFailed || needsTrial && proof.hasFailed ? 1 : 0
        return load
    }

    var isCalm: Bool { restless.isEmpty }

    var readiness: HostReadiness {
        guard phase == .running else { return .stopping }
        // The new code has to be rolled out during a stop.
        if stop.isStopped { return .ready }
        guard share.isHeard else { return .unheard }
        if restarts.hasOnlyFailed { return .failing }
        if processes.contains(where: \.isDown) { return .connecting }
        guard needsTrial, !processes.contains(where: \.holdsCluster) else { return .ready }
        return proof.hasFailed ? .failing : .untried
    }

    /// Only a program with an adapter can run beside the holder of its shard.
    private var needsTrial: Bool {
        !proof.isProven && facts.map { $0.hasAdapter && $0.grantsClusters && !$0.isDrained } == true
    }

    mutating func handle(_ event: Host.Event, at now: Instant, _ outbox: inout HostOutbox) {
        guard phase != .ended else { return }
        fallbacks.memory.start(at: now)
        switch event {
        case .tick: for place in processes.indices { hand(.tick, to: place, at: now, &outbox) }
        case .end: end(code: 0, at: now, &outbox)
        case .leave: end(code: 0, by: .leave, at: now, &outbox)
        case .signal(let number):
            for place in processes.indices { hand(.signal(number), to: place, at: now, &outbox) }
        case .program(let id, let input):
            if let place = place(of: id) { hand(input, to: place, at: now, &outbox) }
            if case .messages = input, outbox.turns?.isEmpty ?? true { return }
        case .launched(let id, let version, let bot):
            if let place = place(of: id) { processes[place].program.spec = (version, bot) }
            return
        case .lastLines(let id, let text):
            guard let place = place(of: id) else { return }
            processes[place].lastLines = text
            if exchange(&processes[place].program.runner.held.isRejected, with: false) {
                failures.add(.rejected, of: processes[place], code: 0, at: now)
            }
            return
        case .usage(let id, let usage):
            if let place = place(of: id) { processes[place].program.measure(usage, at: now, &outbox) }
            return
        case .installed(let label):
            // In a scheduler's rollout, the hosts with the other version are those that stay.
            return version = label.isEmpty || settings.isProbed ? nil : Shards.tag(label)
        case .machine(let reading):
            return gauge.take(
                reading, processes.compactMap(\.program.metrics?.gauge),
                processesMax: share.capacityMax - finished.count, at: now)
        case .replies(let replies, let news):
            let peer = outbox.peer
            fallbacks.memory.take(replies, news, isEnding: phase != .running, at: now)
            fallbacks.take(replies, news, running: running, at: now, &outbox)
            for place in processes.indices where peer != nil && outbox.peer == nil {
                processes[place].program.runner.held.beatNow()
            }
            if let news {
                take(news, &outbox)
                followStop(news, at: now)
                deploys.onFacts(news.facts, at: now, &outbox)
            }
            if phase == .running, lastID == Self.own, let text = objection(toBot: settings.bot) {
                outbox.effects.append(.log(.error, text))
                end(code: 1, at: now, &outbox)
            }
            for reply in replies { take(reply, at: now, &outbox) }
        }
        advance(at: now, &outbox)
    }

    private func place(of id: Host.ProcessID) -> Int? {
        processes.indices.first { processes[$0].program.id == id }
    }

    var running: Int { processes.indices.count { processes[$0].takesRoom } }
    var room: Int { share.capacity(running: running + finished.count) - running - finished.count }

    // MARK: The node

    private mutating func take(_ news: NodeNews, _ outbox: inout HostOutbox) {
        let facts = news.facts
        // A later boot of this host has the same name, and so may replace the leases of this one.
        if news.origin == .own, settings.instance == nil, host != fallbacks.memory.former.host,
            let boot = settings.boot
        {
            host = ClusterClaim.host(
                instance: "\(facts.machine)/\(settings.hardware)/\(settings.name)", run: boot)
        }
        if self.facts == nil { intake.hurry() }
        if facts.isRestarting && self.facts?.isRestarting == false
            || facts.generation ?? 0 > self.facts?.generation ?? .max
        {
            restarts.onRepair()
            if running == 0 { hasSigns = nil }
        }
        for place in processes.indices where facts.isRestarting {
            processes[place].program.runner.onRestart()
        }
        (self.facts, fleet) = (facts, fleet ?? (facts.fleet.isEmpty ? nil : facts.fleet))
        for place in processes.indices where processes[place].program.fleet == nil {
            processes[place].program.fleet = fleet
        }
        intake.grantsClusters = facts.grantsClusters
        if facts.grantsClusters { outbox.turns = outbox.turns ?? [] }
        hasAdapter = hasAdapter || facts.hasAdapter
        if facts.identifiesLeft > 0 || facts.hasMajority { outbox.facts = facts }
        share.take(facts)
        if let text = share.newShortage() { outbox.effects.append(.log(.warning, text)) }
        silentStarts.take(facts)
        failures.take(news)
        restarts.policy.isProven = restarts.policy.isProven || facts.hasProof
        if facts.isConnected { restarts.onPoolConnected() }
        guard !exchange(&hasToldName, with: true) else { return }
        (outbox.pending.message.startedAs, outbox.wantsFacts) = (settings.name, true)
    }

    private mutating func followStop(_ news: NodeNews, at now: Instant) {
        let former = stop.count
        stop.onNews(news, at: now)
        guard stop.count != former else { return }
        fallbacks.memory.onStopOrResume(stop.count, at: now)
        guard former.isStopped else { return }
        restarts.onRepair()
        share.onResume(at: now)
        intake.hurry()
    }

    private mutating func take(_ reply: NodeReply, at now: Instant, _ outbox: inout HostOutbox) {
        guard reply.call.ticket == 0 || line.take(reply, at: now, &outbox) else { return }
        let id = reply.call.id
        share.take(reply.answer, at: now)

        if case .disconnect(let session) = reply.call.request {
            if case .refused(let refusal) = reply.answer, refusal.isOfNode {
                unreturned.append((session, now.nextMultiple(of: .seconds(1))))
            } else {
                if reply.answer == .done { returned.append((session, now)) }
                intake.hurry()
            }
        }
        if let place = place(of: id.process) {
            if !reply.lifelines.isEmpty, processes[place].takesRoom {
                outbox.effects.append(.tie(id.process, lifelines: reply.lifelines))
            }
            fallbacks.take(reply, for: &processes[place].program, at: now, &outbox)
            hand(.answer(id.request, reply.answer), to: place, at: now, &outbox)
        } else if id.process == Self.own, let cluster = intake.take(reply.answer, to: id.request, at: now) {
            outbox.effects.append(.tie(lastID + 1, lifelines: reply.lifelines))
            begin(cluster, at: now, &outbox)
        }
    }

    private mutating func advance(at now: Instant, _ outbox: inout HostOutbox) {
        while let cluster = intake.gathered(size: settings.runner.shardsMax, at: now) {
            begin(cluster, at: now, &outbox)
        }
        if facts?.grantsClusters != true {
            for call in outbox.turns.take() ?? [] { outbox.ask(call) }
        }
        if phase != .running { dismissLeftovers(at: now, &outbox) }
        if stop.mustEndPrograms(at: now) {
            for place in processes.indices where !exchange(&processes[place].wasStopped, with: true) {
                hand(.end, to: place, at: now, &outbox)
            }
        }
        advanceAlone(at: now, &outbox)
        if fallbacks.turns.allowsQuestions(at: now) {
            hand(line.advance(processes, at: now, &outbox), at: now, &outbox)
        }
        for place in processes.indices.reversed() where processes[place].program.runner.hasEnded {
            restless.remove(processes[place].program.id)
            intake.ownTurns += processes[place].program.runner.held.warrant.ownTurns
            fallbacks.forget(processes.remove(at: place).program.id)
        }
        outbox.greets = facts == nil && settings.learnsNodes
        if phase == .running, running == 0, room <= 0 { end(code: 0, at: now, &outbox) }
        if let claim = claim(at: now) { intake.ask(claim, at: now) }
        returned.removeAll { now - $0.at > Self.doubtSpan }
        if facts?.hasMajority == false {
            unreturned += exchange(&returned, with: []).map { ($0.session, now + .seconds(1)) }
        }
        for (session, dueAt) in unreturned where dueAt <= now {
            _ = intake.outbox.ask(.disconnect(session: session))
        }
        unreturned.removeAll { $0.dueAt <= now }
        for action in exchange(&intake.outbox.actions, with: []) {
            if case .log(let severity, let text) = action { outbox.effects.append(.log(severity, text)) }
            guard case .ask(let id, let request) = action else { continue }
            outbox.ask(
                NodeCall(
                    id: .init(process: Self.own, request: id), request: request, sender: sender, madeAt: now))
        }
        let mayStartAlone = phase == .running && !stop.isStopped && fallbacks.memory.hasOrphans
        stop.report(
            hasPrograms: running > 0 || mayStartAlone, isEnding: phase != .running, settings, at: now, &outbox
        )
        failures.send(at: now, &outbox)
        outbox.pending.message.looks = share.doubtsSize
        if now >= factsDueAt, share.doubtsSize || !intake.grantsClusters {
            (outbox.wantsFacts, factsDueAt) = (true, now.nextMultiple(of: .seconds(1)))
        }
        if exchange(&status, with: [running, stop.isStopped ? -1 : max(room, 0)]) != status {
            let rest = stop.isStopped ? "Stopped until `member-agent resume`." : "Room for \(status[1]) more."
            outbox.effects.append(.status("Processes: \(status[0]). \(rest)"))
        }
        if case .ending(let code) = phase, processes.isEmpty, intake.isIdle {
            fallbacks.memory.review([], host: host, fleet: fleet, isLast: true, at: now, &outbox)
            phase = .ended
            outbox.effects.append(.exit(code))
        }
    }

    private mutating func hand(_ replies: [NodeReply], at now: Instant, _ outbox: inout HostOutbox) {
        for reply in replies {
            guard let place = place(of: reply.call.id.process) else { continue }
            hand(.answer(reply.call.id.request, reply.answer), to: place, at: now, &outbox)
        }
    }

    private var isElastic: Bool { if case .automatic = share.limit { true } else { false } }

    private var sender: NodeCall.Sender {
        var sender = NodeCall.Sender()
        let name = String(host, radix: 36)
        (sender.cluster, sender.process, sender.wantsShortLease, sender.isElastic) = (
            name, name, true, isElastic
        )
        return sender
    }

    private func claim(at now: Instant) -> ClusterClaim? {
        var (holding, load) = (0, 0)
        for place in processes.indices where processes[place].takesRoom {
            // A claim would take the lapsed lease from the process that is about to renew it.
            let held = processes[place].program.runner.held
            if !held.isLost, !held.warrant.isExclusive(at: now) { return nil }
            // Nor may it overtake the first offer of a process that stands aside.
            if held.standing == .superseded,
                let since = processes[place].program.runner.state.departure?.since, now - since < .seconds(2)
            {
                return nil
            }
            if processes[place].holdsCluster, !processes[place].program.runner.isStopping {
                (holding, load) = (holding + 1, load + processes[place].shards.count)
            }
        }
        guard phase == .running, room > 0, !stop.isStopped,
            fallbacks.mayClaim(running: running)
        else { return nil }
        // A claim that is under way when such a program ends would bring its cluster straight back.
        let failing = processes.indices.flatMap {
            processes[$0].program.runner.isLosingOffline ? processes[$0].shards : []
        }
        var claim = ClusterClaim(host: host, size: settings.runner.shardsMax, room: room)
        (claim.load, claim.avoided) = (load, restarts.avoided(at: now) + failing)
        claim.laterRoom = max(share.capacityMax - running - finished.count - room, 0) + ending.count
        claim.wantsTrial = needsTrial && processes.isEmpty && proof.wantsTrial(at: now)
        (claim.hasFailedTrial, claim.ownTurns) = (needsTrial && proof.hasFailed, intake.ownTurns)
        (claim.hasAdapter, claim.hasSigns) = (hasAdapter, hasSigns ?? hasAdapter)
        (claim.hostLoad, claim.otherVersion, claim.generation) = (hostLoad, version, deploys.generation)
        claim.abilities = [
            .succeed, .shortLease, isElastic ? .multiply : [],
            share.isFull(running: holding) ? .lastResort : [],
            share.mayAsk(running: holding, at: now) ? [] : .returning,
        ]
        return claim
    }
}
