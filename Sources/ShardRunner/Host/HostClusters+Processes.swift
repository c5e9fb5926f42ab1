import GossipCore
import Membership
import Sharding

/// Follows each process from its grant to its end.
extension HostClusters {
    /// A program that is silent for so long counts as having no adapter. On a host that has shown one, a slow start is likelier.
    private var silenceMax: Instant.Span {
        .seconds(hasSigns == true || !fallbacks.memory.former.clusters.isEmpty ? 660 : 210)
    }

    mutating func begin(
        _ grants: [ShardGrant], remembered: Holdings.Cluster? = nil, at now: Instant,
        _ outbox: inout HostOutbox
    ) {
        let (shards, first) = (grants.map(\.shard), grants[0])
        let size = settings.runner.shardsMax
        let block = first.shard / size * size..<min((first.shard / size + 1) * size, first.shards)
        let identity =
            remembered?.identity
            ?? ShardBlock.identity(
                of: first.isTrial ? Array(block) : shards, size: size, count: first.shards,
                application: facts?.application ?? ShardApplication.defaultName)
        let (record, isWanted) = (restarts[identity], phase == .running && room > 0 && !stop.isStopped)
        let expectsReports = (hasReports || hasAdapter || facts?.hasProof == true) && record?.isMute != true
        var runner = Runner(
            settings.runner, cluster: grants, of: host, expectsReports: expectsReports
        )
        if let remembered {
            runner.held.warrant = Warrant(
                remembered.mandate, unservedSince: fallbacks.memory.servedAt, at: now)
            (runner.held.warrant.ownTurns, runner.held.wasReturned) = (
                remembered.ownTurns, remembered.wasReturned
            )
        }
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

    mutating func hand(
        _ input: Runner.Input, to place: Int, at now: Instant, _ outbox: inout HostOutbox
    ) {
        let (tookRoom, wasUndecided) = (
            processes[place].takesRoom, processes[place].program.runner.isUndecided
        )
        let (hadHello, age) = (
            processes[place].program.hasSaidHello, now - (processes[place].program.metrics?.startedAt ?? now)
        )
        let hadRun = processes[place].program.runner.hasRun
        if !hadHello {
            let isBare =
                processes[place].program.runner.run?.health?.hasNotified == true
                || restarts[processes[place].identity]?.isMute == true
            processes[place].program.runner.held.hasSigns = (hasSigns ?? hasAdapter) && !isBare
        }
        if tookRoom, processes[place].program.metrics == nil {
            let record = restarts[processes[place].identity]
            processes[place].program.common.deploy?.generation = deploys.generation
            // An adapter asks for each turn, so its program needs none to start. A new version may lack the adapter.
            processes[place].program.runner.mayStartEarly =
                hasAdapter && (record?.wasSilent != true || record?.isMute != true && silentStarts.areAllowed)
            processes[place].program.runner.waitsToLoad = waitsToLoad(processes[place], at: now)
        }
        processes[place].program.common.isRoomComing = !ending.isEmpty
        processes[place].program.common.hostLoad = hostLoad
        processes[place].program.common.deploy?.hasMissedDeploy = deploys.hasMissedDeploy
        let wasRejected = processes[place].program.runner.held.isRejected
        fallbacks.prepare(&processes[place].program)
        processes[place].program.handle(input, at: now, &outbox)
        if !wasRejected, processes[place].program.runner.held.isRejected {
            outbox.effects.append(.readLines(processes[place].program.id))
        }
        proof.observe(&processes[place].program, at: now, &outbox)
        if processes[place].program.runner.hasRun {
            restarts.policy.hasRun = true
        } else if tookRoom {
            checkBot(of: place, at: now, &outbox)
        }
        if case .exited(let code) = input {
            failures.onExit(of: processes[place], code: code, at: now)
            if processes[place].program.runner.mayStartEarly, !processes[place].program.hasSaidHello {
                silentStarts.onSilentEnd(shards: processes[place].shards.count, after: age)
            }
        }
        if !hadHello, processes[place].program.hasSaidHello {
            (hasAdapter, hasSigns) = (true, processes[place].program.runner.held.hasSigns)
            silentStarts.onHello(after: age)
            if hasSigns == false { rejectIfUnsigned(place, at: now, &outbox) }
        } else if !hadHello, !hadRun, !processes[place].program.runner.connected.isEmpty,
            processes[place].program.runner.run?.health?.hasNotified == true
        {
            rejectIfUnsigned(place, at: now, &outbox)
        } else if processes[place].isMute, !processes[place].isAttached, age > silenceMax,
            facts?.needsSigns == true
        {
            rejectIfUnsigned(place, at: now, &outbox)
            // Each further try could double for as long.
            hasSigns = false
        }
        hasReports = hasReports || processes[place].program.runner.run?.health?.hasNotified == true
        processes[place].report(
            figuresEvery: facts?.figurePeriod ?? HeldGrant.beatPeriod, at: now,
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
        let isDecided = decide(place)
        if tookRoom || wasUndecided, !processes[place].takesRoom,
            !processes[place].program.runner.isUndecided,
            !finished.contains(processes[place].program.index)
        {
            fallbacks.memory.onReturn(
                of: processes[place],
                dueAt: max(restarts[processes[place].identity]?.backoff.notBefore ?? now, now), at: now)
        }
        if isDecided { hand(.tick, to: place, at: now, &outbox) }
    }

    /// Why this bot may not have the pool's shards; nil if it may.
    func objection(toBot bot: UInt64) -> String? {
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
        if let text = objection(toBot: bot) { reject(place, for: .otherBot, text, at: now, &outbox) }
    }

    /// The program has shown that it gives no signs.
    private mutating func rejectIfUnsigned(_ place: Int, at now: Instant, _ outbox: inout HostOutbox) {
        guard facts?.needsSigns == true else { return }
        let text = """
            The adapter is missing or older than 0.7.0, so a host that is out of reach would keep answering beside this program. Upgrade \
            the adapter, or run `member-agent forget` for a node that is gone for good.
            """
        // The next start may find a newer one.
        hasSigns = nil
        reject(place, for: .noSigns, text, at: now, &outbox)
    }

    private mutating func reject(
        _ place: Int, for objection: ClusterProcess.Objection, _ text: String, at now: Instant,
        _ outbox: inout HostOutbox
    ) {
        guard processes[place].objection == nil else { return }
        processes[place].objection = objection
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
        let code =
            stop.isStopped || processes[place].wasStopped
            ? nil : restarts.onEnd(of: processes[place], mayGiveUp: mayGiveUp, at: now, &log)
        if code == 0 {
            finished.insert(processes[place].program.index)
            log.log(
                .notice,
                "The program ended with 0, so this host runs one process less. `--restart always` starts it again."
            )
        }
        processes[place].program.carryOut(log.actions, at: now, &outbox)
        proof.onEnd(of: processes[place].program, at: now)
        fallbacks.turns.onEnd(of: processes[place].program.id, at: now)
        line.forget(processes[place].program.id)
        if code != nil { processes[place].program.runner.decide(restartAt: nil) }
        if let code, code != 0 { end(code: code, at: now, &outbox) }
    }

    /// An ended program starts again on its former leases only if no coordinator could grant new ones.
    /// - Returns: whether that is decided now.
    private mutating func decide(_ place: Int) -> Bool {
        guard processes[place].program.runner.isUndecided else { return false }
        let held = processes[place].program.runner.held
        guard held.warrant.unservedSince != nil || held.isBeatAnswered else { return false }
        let time =
            held.warrant.unservedSince == nil ? nil : restarts[processes[place].identity]?.backoff.notBefore
        processes[place].program.runner.decide(restartAt: time)
        processes[place].hasRunWell = false
        return true
    }

    /// Once a cluster has stopped without a handover, it may be dark until the next `exec`. That must not wait for the processes
    /// that an earlier deploy has replaced.
    mutating func dismissLeftovers(at now: Instant, _ outbox: inout HostOutbox) {
        let runners = processes.map(\.program.runner)
        guard runners.contains(where: { $0.isStopping && !$0.state.hasSwitched && !$0.held.standsBy }) else {
            return
        }
        for place in runners.indices where runners[place].isLeftover && !runners[place].isStopping {
            hand(.end, to: place, at: now, &outbox)
        }
    }

    mutating func end(
        code: Int32, by input: Runner.Input = .end, at now: Instant, _ outbox: inout HostOutbox
    ) {
        if phase == .running {
            phase = .ending(code: code)
            if running > 0 { outbox.effects.append(.log(.info, "Stopping all programs")) }
        }
        for place in processes.indices { hand(input, to: place, at: now, &outbox) }
    }
}
