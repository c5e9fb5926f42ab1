import GossipCore
import Membership
import Sharding

/// The clusters of an `exec` with `--processes`: it claims them while it has room, and runs a process for each.
struct HostClusters: Sendable {
    private enum Phase: Equatable {
        case running
        case ending(code: Int32)
        case ended
    }

    /// The `ProcessID` of the requests that belong to no process.
    private static let own = 0
    /// A node notices within this time that it has lost its majority.
    private static let doubtSpan = Instant.Span.seconds(15)

    private let settings: Host.Settings
    /// `ClusterClaim.host`.
    private var host: UInt64
    private var fallbacks: Fallbacks
    private var phase = Phase.running
    private var processes: [ClusterProcess] = []
    /// Those that are not `isSteady`.
    private var restless: Set<Host.ProcessID> = []
    /// Those that have switched or got SIGTERM, and still run.
    private var ending: Set<Host.ProcessID> = []
    private var lastID = own
    private var share: HostShare
    private var intake = ClusterIntake()
    private var line = TurnLine()
    private var restarts: ClusterRestarts
    private var proof: ProgramProof
    private var silentStarts = SilentStarts()
    private var failures: FailureReports
    private var facts: HostFacts?
    private var fleet: String?
    private var factsDueAt = Instant.zero
    private var hasToldName = false
    /// The indexes whose programs have ended with 0. Each costs the room for one process.
    private var finished: Set<Int> = []
    /// The sessions of ended programs that no coordinator has taken back yet.
    private var unreturned: [(session: String, dueAt: Instant)] = []
    /// Those that one has just taken back. If it loses its majority now, their slots may still name them.
    private var returned: [(session: String, at: Instant)] = []
    /// Whether any program of the pool has said hello.
    private var hasAdapter = false
    /// Whether any program of this host has reported at all.
    private var hasReports = false
    private var status: [Int] = []

    init(_ settings: Host.Settings, _ limit: HostShare.Limit, run: UInt64) {
        (self.settings, fleet, fallbacks) = (settings, settings.fleet, Fallbacks(settings))
        host = ClusterClaim.host(instance: settings.instance, run: run)
        (failures, proof) = (FailureReports(run: run), ProgramProof(isNeeded: settings.isProbed))
        share = HostShare(limit, shardsEach: settings.runner.shardsMax, filesAllow: settings.filesAllow)
        restarts = ClusterRestarts(restartsAlways: settings.runner.restartsAlways)
    }

    var isCalm: Bool { restless.isEmpty }

    var readiness: HostReadiness {
        guard phase == .running else { return .stopping }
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
        switch event {
        case .counted(let reading):
            fallbacks.witness.take(reading, at: now)
            silentStarts.take(reading)
            fallthrough
        case .tick: for place in processes.indices { hand(.tick, to: place, at: now, &outbox) }
        case .end: end(code: 0, at: now, &outbox)
        case .leave: end(code: 0, by: .leave, at: now, &outbox)
        case .signal(let number):
            for place in processes.indices { hand(.signal(number), to: place, at: now, &outbox) }
        case .program(let id, let input):
            if case .messages(let messages) = input, messages.contains(.doubled) {
                fallbacks.witness.onDoubled(at: now)
            }
            if let place = place(of: id) { hand(input, to: place, at: now, &outbox) }
            if case .messages = input, !fallbacks.keeper.isAlone, outbox.turns?.isEmpty ?? true { return }
        case .launched(let id, let version, let bot):
            if let place = place(of: id) { processes[place].program.spec = (version, bot) }
            return
        case .lastLines(let id, let text):
            if let place = place(of: id) { processes[place].lastLines = text }
            return
        case .usage(let id, let usage):
            if let place = place(of: id) { processes[place].program.metrics?.measure(usage, at: now) }
            return
        case .replies(let replies, let news):
            let peer = outbox.peer
            fallbacks.take(replies, news, running: running, at: now, &outbox)
            for place in processes.indices where peer != nil && outbox.peer == nil {
                processes[place].program.runner.held.beatNow()
            }
            if let news { take(news, &outbox) }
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

    private var running: Int { processes.indices.count { processes[$0].takesRoom } }
    private var room: Int { share.capacity(running: running + finished.count) - running - finished.count }

    // MARK: The node

    private mutating func take(_ news: NodeNews, _ outbox: inout HostOutbox) {
        let facts = news.facts
        // A later boot of this host has the same name, and so may replace the leases of this one.
        if news.origin == .own, settings.instance == nil, let boot = settings.boot {
            host = ClusterClaim.host(
                instance: "\(facts.machine)/\(settings.hardware)/\(settings.name)", run: boot)
        }
        if self.facts == nil { intake.hurry() }
        if facts.isRestarting, self.facts?.isRestarting == false { restarts.onRepair() }
        for place in processes.indices where facts.isRestarting {
            processes[place].program.runner.onRestart()
        }
        (self.facts, fleet) = (facts, fleet ?? (facts.fleet.isEmpty ? nil : facts.fleet))
        for place in processes.indices where processes[place].program.fleet == nil {
            processes[place].program.fleet = fleet
        }
        intake.grantsClusters = facts.grantsClusters
        if facts.grantsClusters, !fallbacks.keeper.isAlone { outbox.turns = outbox.turns ?? [] }
        hasAdapter = hasAdapter || facts.hasAdapter
        outbox.facts = facts
        share.take(facts)
        if let text = share.newShortage() { outbox.effects.append(.log(.warning, text)) }
        silentStarts.take(facts)
        failures.take(news)
        restarts.policy.isProven = restarts.policy.isProven || facts.hasProof
        if facts.isConnected { restarts.onPoolConnected() }
        guard !exchange(&hasToldName, with: true) else { return }
        (outbox.pending.message.startedAs, outbox.wantsFacts) = (settings.name, true)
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
            if fallbacks.take(reply, for: &processes[place].program, at: now, &outbox) { decide(place) }
            hand(
                .answer(id.request, fallbacks.turns.answer(reply.answer, to: reply.call, at: now)), to: place,
                at: now, &outbox)
        } else if id.process == Self.own, let cluster = intake.take(reply.answer, to: id.request, at: now) {
            outbox.effects.append(.tie(lastID + 1, lifelines: reply.lifelines))
            begin(cluster, at: now, &outbox)
        }
    }

    private mutating func advance(at now: Instant, _ outbox: inout HostOutbox) {
        while let cluster = intake.gathered(size: settings.runner.shardsMax, at: now) {
            begin(cluster, at: now, &outbox)
        }
        if facts?.grantsClusters != true || fallbacks.keeper.isAlone {
            for call in outbox.turns.take() ?? [] { outbox.ask(call) }
        }
        // A program that leaves the line asks again at once, and that request must not go to a node that gives no turns.
        hand(line.advance(processes, at: now, &outbox), at: now, &outbox)
        hand(fallbacks.advance(at: now, &outbox), at: now, &outbox)
        fallbacks.witness.advance(processes, at: now, &outbox)
        for place in processes.indices.reversed() where processes[place].program.runner.hasEnded {
            restless.remove(processes[place].program.id)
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
        failures.send(at: now, &outbox)
        outbox.pending.message.looks = share.doubtsSize
        if now >= factsDueAt, share.doubtsSize || !intake.grantsClusters {
            (outbox.wantsFacts, factsDueAt) = (true, now.nextMultiple(of: .seconds(1)))
        }
        if exchange(&status, with: [running, max(room, 0)]) != status {
            outbox.effects.append(.status("Processes: \(status[0]). Room for \(status[1]) more."))
        }
        if case .ending(let code) = phase, processes.isEmpty, intake.isIdle {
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
            if processes[place].holdsCluster, !processes[place].program.runner.isStopping {
                (holding, load) = (holding + 1, load + processes[place].shards.count)
            }
        }
        guard phase == .running, room > 0,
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
        claim.hasFailedTrial = needsTrial && proof.hasFailed
        claim.hasAdapter = hasAdapter
        claim.abilities = [
            .succeed, .shortLease, isElastic ? .multiply : [],
            share.isFull(running: holding) ? .lastResort : [],
            share.mayAsk(running: holding, at: now) ? [] : .returning,
        ]
        return claim
    }

    // MARK: Processes

    private mutating func begin(_ grants: [ShardGrant], at now: Instant, _ outbox: inout HostOutbox) {
        let (shards, first) = (grants.map(\.shard), grants[0])
        let size = settings.runner.shardsMax
        let block = first.shard / size * size..<min((first.shard / size + 1) * size, first.shards)
        let identity = ShardBlock.identity(
            of: first.isTrial ? Array(block) : shards, size: size, count: first.shards,
            application: facts?.application ?? ShardApplication.defaultName)
        let (record, isWanted) = (restarts[identity], phase == .running && room > 0)
        let expectsReports = (hasReports || hasAdapter || facts?.hasProof == true) && record?.isMute != true
        var runner = Runner(
            settings.runner, cluster: grants, of: host, expectsReports: expectsReports
        )
        if let record, !first.isStandby { runner.notBefore = record.backoff.notBefore }
        if first.isStandby { runner.standsByFrom = standbyStart(of: shards, at: now) }
        let taken = finished.union(processes.filter(\.takesRoom).map(\.program.index))
        let index = ([record?.index ?? 0] + (0...taken.count)).first { !taken.contains($0) } ?? 0
        lastID += 1
        var program = HostedProgram(
            lastID, runner, cluster: identity, index: index, crashes: record?.crashes ?? 0, settings,
            host: host
        )
        program.fleet = fleet
        processes.append(ClusterProcess(identity, shards: shards, program))
        hand(isWanted ? .tick : .end, to: processes.count - 1, at: now, &outbox)
    }

    /// Standbys that share a bucket identify one after the other anyway. Loading all at once would only slow the running bots.
    private func standbyStart(of shards: [Int], at now: Instant) -> Instant {
        guard let count = share.buckets else { return now }
        let buckets = Set(shards.map { $0 % count })
        return processes.filter {
            $0.takesRoom && $0.shards.contains { buckets.contains($0 % count) }
        }
        .reduce(now) { max($0, $1.program.runner.standsByFrom + .seconds(5)) }
    }

    private mutating func hand(
        _ input: Runner.Input, to place: Int, at now: Instant, _ outbox: inout HostOutbox
    ) {
        let tookRoom = processes[place].takesRoom
        if tookRoom, processes[place].program.metrics == nil {
            let record = restarts[processes[place].identity]
            // An adapter asks for each turn, so its program needs none to start. A new version may lack the adapter.
            processes[place].program.runner.mayStartEarly =
                hasAdapter && (record?.wasSilent != true || record?.isMute != true && silentStarts.areAllowed)
        }
        processes[place].program.common.isRoomComing = !ending.isEmpty
        fallbacks.prepare(&processes[place].program, at: now)
        processes[place].program.handle(input, at: now, &outbox)
        proof.observe(&processes[place].program, at: now, &outbox)
        if processes[place].program.runner.hasRun {
            restarts.policy.hasRun = true
        } else if tookRoom {
            checkBot(of: place, at: now, &outbox)
        }
        if case .exited(let code) = input {
            failures.onExit(of: processes[place], code: code, at: now)
            if processes[place].program.runner.mayStartEarly, !processes[place].program.hasSaidHello {
                silentStarts.onSilentEnd(shards: processes[place].shards.count)
                fallbacks.witness.isAsked = true
            }
        }
        hasAdapter = hasAdapter || processes[place].program.hasSaidHello
        hasReports = hasReports || processes[place].program.runner.run?.health?.hasNotified == true
        processes[place].report(
            figuresEvery: facts?.figurePeriod ?? HeldGrant.beatPeriod, fallbacks.witness.proof, at: now,
            &outbox)
        if processes[place].isSteady {
            restless.remove(processes[place].program.id)
            ending.remove(processes[place].program.id)
        } else {
            restless.insert(processes[place].program.id)
            let (id, run) = (processes[place].program.id, processes[place].program.runner.run)
            if processes[place].program.runner.state.hasSwitched || run?.isEnding == true {
                ending.insert(id)
            } else {
                ending.remove(id)
            }
        }
        if tookRoom, !processes[place].takesRoom, phase == .running { onEnd(of: place, at: now, &outbox) }
    }

    /// Why this bot may not have the pool's shards; nil if it may.
    private func objection(toBot bot: UInt64) -> String? {
        guard let owner = facts?.bot, owner != 0, bot != 0, bot != owner else { return nil }
        return """
            The token is that of bot \(bot), but these shards belong to bot \(owner). Check the token, or give this bot an \
            application of its own on the nodes. To replace the other bot, stop it, and run `member-agent forget-cluster` for its clusters.
            """
    }

    private mutating func checkBot(of place: Int, at now: Instant, _ outbox: inout HostOutbox) {
        // A program may take its token from elsewhere than its environment.
        let bot =
            hasAdapter || processes[place].program.hasSaidHello
            ? processes[place].program.loginID : processes[place].program.spec.bot
        guard !processes[place].isOtherBot, let text = objection(toBot: bot) else {
            return
        }
        processes[place].isOtherBot = true
        processes[place].program.carryOut([.log(.error, text)], at: now, &outbox)
        processes[place].program.runner.held.dismiss()
        processes[place].program.handle(.tick, at: now, &outbox)
    }

    private mutating func onEnd(of place: Int, at now: Instant, _ outbox: inout HostOutbox) {
        var log = RunnerOutbox()
        // Another cluster runs well, or has not failed yet.
        let mayGiveUp = !processes.contains {
            now - ($0.program.metrics?.startedAt ?? now) > Runner.minute
                || $0.program.metrics != nil && $0.program.crashes == 0
        }
        let code = restarts.onEnd(of: processes[place], mayGiveUp: mayGiveUp, at: now, &log)
        if code == 0 {
            finished.insert(processes[place].program.index)
            log.log(
                .notice,
                "The program ended with 0, so this host runs one process less. `--restart always` starts it again."
            )
        }
        processes[place].program.carryOut(log.actions, at: now, &outbox)
        proof.onEnd(of: processes[place].program, at: now)
        fallbacks.turns.forget(processes[place].program.id)
        line.forget(processes[place].program.id)
        if code != nil { processes[place].program.runner.decide(restartAt: nil) }
        if fallbacks.keeper.isAlone { decide(place) }
        if let code, code != 0 { end(code: code, at: now, &outbox) }
    }

    /// An ended program starts again on its former leases only if no coordinator could grant new ones.
    private mutating func decide(_ place: Int) {
        guard processes[place].program.runner.isUndecided else { return }
        let time = fallbacks.keeper.isAlone ? restarts[processes[place].identity]?.backoff.notBefore : nil
        processes[place].program.runner.decide(restartAt: time)
        processes[place].hasRunWell = false
    }

    private mutating func end(
        code: Int32, by input: Runner.Input = .end, at now: Instant, _ outbox: inout HostOutbox
    ) {
        if phase == .running {
            phase = .ending(code: code)
            if running > 0 { outbox.effects.append(.log(.info, "Stopping all programs")) }
        }
        for place in processes.indices { hand(input, to: place, at: now, &outbox) }
    }
}
