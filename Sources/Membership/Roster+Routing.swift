package import GossipCore
import Sharding

// The traffic between the parts of a roster. All of it is in this file, except some messages about group keys
// (`Roster+GroupKeys.swift`).
//
// **Parts.** Each part owns its state. It may read a part that it is handed, but changes only itself. (There
// is one exception: `PoolBoard.read` takes the list of changed shards out of `shards`.)
//
// | part | knows |
// | --- | --- |
// | `clusters` | registrations, numbers, which clusters are up, when heartbeats are overdue |
// | `registrations` | requests to register that wait for this node's disk |
// | `numbers` | numbers that clusters of this node still need, and as a voter the numbers of all |
// | `reports` | the metrics of clusters, and which voters get them |
// | `subscription` | what this node asks a voter for while somebody looks at metrics |
// | `shards`, `poolBoard` | who runs which shard, and the tables that the view shows |
// | `noticeBoard` | what nodes say about themselves |
// | `failures`, `outputs` | how the programs of clusters have failed, and their last lines |
// | `witnesses` | since when things have been wrong, as the voters say |
// | `groupKeys` | the group keys of this node, and how they change |
// | `meshLevel` | the feature level of the mesh, and when to raise it |
// | `retention` | which entries of the map are obsolete |
// | `plannedStop` | a `leave` or `drain` that waits for the voters |
// | `painter` | the fleets as the last picture showed them |
//
// **Traffic.** An input goes to one part. The part changes its own state, and appends an `Effect` for
// everything that somebody else has to do. `route` carries the effects out one by one: it writes and sends
// through the node, and hands the rest to the other parts, which may append more. This file has all of it.
//
// **Order.** The node's events come before waiting effects. So when a part appends a `put` and then a
// `report`, all parts know the new entry when the report is made. After the input come the deadlines, part by
// part.
//
// **Between two effects** the world may change. A cluster can move to another home after its number was
// wanted, and a full map refuses a `put`. So most effects only name a cluster, and `route` looks its state up
// when it carries them out. Effects keep their order: after `wantNumber` and then `dropNumber`, nothing is
// wanted. Promises to clients are safe all the same, since `registrations` answers only what is on the disk.
extension Roster {
    /// Takes one input. Datagrams and persist requests leave in `outbox.gossip`, answers in `outbox.answers`.
    /// - Parameters:
    ///   - now: monotonic; never earlier than the last one.
    ///   - wall: the driver's wall clock.
    package mutating func handle(
        _ input: RosterInput, at now: Instant, wall: WallTime, into outbox: inout RosterOutbox
    ) {
        let moment = Moment(now: now, wall: wall)
        watchClock(at: moment)
        if startedAt == nil {
            startedAt = moment
            start(at: moment)
            route(at: moment, into: &outbox)
        }
        take(input, at: moment, into: &outbox)
        route(at: moment, into: &outbox)
        wake(at: moment, into: &outbox)
    }

    private mutating func start(at moment: Moment) {
        noticeBoard.write(into: &effects)
        tellShardsOfVoters(at: moment.now)
        for member in node.members { tellShards(member.record, at: moment.now) }
        clusters.start(into: &effects)
    }

    /// The node went over to another mesh, with an empty map. So all parts start again.
    private mutating func startOver(at moment: Moment) {
        let (began, findings, host) = (startedAt, findings, noticeBoard.host)
        // The same start, but nothing of it may be used twice.
        var boot = node.configuration.boot
        boot.high &+= moment.now.nanoseconds
        painter.touch()
        self = Roster(
            settings: settings, node: node, restored: Restored(), boot: boot,
            painter: FleetPainter(version: painter.version + 1), now: moment.now)
        (startedAt, self.findings) = (began, findings)
        effects.append(.tell(.startedOver))
        noticeBoard.report(into: &effects) { $0 = host }
        start(at: moment)
    }

    private mutating func take(
        _ input: RosterInput, at moment: Moment, into outbox: inout RosterOutbox
    ) {
        let now = moment.now
        switch input {
        case .gossip(let input): node.handle(input, at: now, wall: moment.wall, into: &outbox.gossip)
        case .register(let id, let registration, let secret):
            if let answer = skipUnusedNumbers(before: registration, at: now) {
                return effects.append(.answer(id, .register(answer)))
            }
            clusters.register(id, registration, secret, at: moment, into: &effects)
        case .heartbeat(let id, let heartbeat):
            clusters.heartbeat(id, heartbeat, at: moment, into: &effects)
        case .host(let application, let message):
            clusters.take(message, of: application, in: node.own.incarnation, at: moment, into: &effects)
            failures.record(message.failures, as: node.own.id, at: moment.wall, into: &effects)
            for failure in message.failures { outputs.keep(failure, at: moment) }
            // Only until the host has the size. If all hosts kept following, the cost would be hosts times shards.
            if message.looks {
                poolBoard.follow(until: now + .seconds(2), shards, otherVoters, at: now, into: &effects)
            }
            if !message.turnsBegun.isEmpty {
                withShards(.turnsBegun(application, message.turnsBegun), at: now)
            }
        case .output(let id, let failure): outputs.fetch(failure, for: id, at: now, into: &effects)
        case .shard(let id, let request, let fresh): askShards([(id, request, fresh)], at: now)
        case .shards(let requests): askShards(requests, at: now)
        case .discord(let application, let word?): withShards(.discord(application, word), at: now)
        case .discord(_, nil): break
        case .scraped(let values): distribute(scraped: values, at: now)
        case .prometheus(let status): noticeBoard.change(\.prometheus, to: status, into: &effects)
        case .tokenRefused(let application): withShards(.tokenRefused(application), at: now)
        case .look(let id, let subject):
            follow(for: ReportSubscription.lookSpan, at: now)
            poolBoard.extras.onLook(until: now + ReportSubscription.lookSpan)
            subscription.look(
                id, at: subject, isFirstHand: hearsHomes, otherVoters, at: now, into: &effects)
        case .drain:
            withShards(.drain, at: now)
            noticeBoard.change(\.isDrained, to: true, into: &effects)
        case .undrain:
            withShards(.undrain, at: now)
            noticeBoard.change(\.isDrained, to: false, into: &effects)
            cancelStop()
        case .leadRestart(let application, let state):
            noticeBoard.lead(application, state, at: moment.wall, into: &effects)
        case .ticket(let ticket): noticeBoard.change(\.ticket, to: ticket, into: &effects)
        case .actionEnded(let result): noticeBoard.change(\.lastAction, to: result, into: &effects)
        case .clusterIdle(let identity, let isIdle):
            if meshLevel.level >= Feature.extensibleFormats.level {
                clusters.mark(identity, isIdle: isIdle, into: &effects)
            }
        case .history(let target, let message): effects.append(.send(to: target, message))
        case .prepareStop(let id, let isForGood): prepareStop(id, isForGood: isForGood, at: now)
        case .refusals(let refusals): findings.refusals = refusals
        case .weakSecrets(let secrets): findings.weakSecrets = secrets
        case .diskError(let error): noticeBoard.report(into: &effects) { $0.diskError = error }
        case .diskDelay(let delay): noticeBoard.report(into: &effects) { $0.note(delay) }
        case .uncalled(let nodes): noticeBoard.report(into: &effects) { $0.uncalled = nodes }
        case .certificate(let validity): noticeBoard.report(into: &effects) { $0.certificate = validity }
        case .advertise(let gossip, let http):
            command(.advertise(gossip, http: http), at: moment, into: &outbox)
            painter.touch()
        case .webhookFailures(let failures, let hasOther):
            noticeBoard.report(into: &effects) {
                ($0.webhookFailures, $0.hasOtherWebhook) = (failures, hasOther)
            }
        case .keyring(let keyring):
            command(.keyring(keyring), at: moment, into: &outbox)
            noticeBoard.change(\.keys, to: keyring.keys.map(\.hint), into: &effects)
            groupKeys.use(keyring, at: now)
        case .rotateKey(let id, let key, let names): rotateKey(id, to: key, without: names, at: now)
        case .admit(let id, let names): admit(id, names)
        case .beAdmitted(let id, let proof): beAdmitted(id, proof)
        case .forget(let id, let name):
            let (members, answer) = node.forgettable(name)
            for member in members { command(.forget(member), at: moment, into: &outbox) }
            effects.append(.answer(id, .forget(answer)))
        case .forgetCluster(let id, let identity): clusters.forget(id, cluster: identity, into: &effects)
        case .leave:
            withShards(.resign, at: now)
            // The last messages of the shards leave before the goodbye.
            route(at: moment, into: &outbox)
            command(.leave, at: moment, into: &outbox)
        }
    }

    /// - Returns: nil once the registration can go ahead. Until then the client asks again.
    private mutating func skipUnusedNumbers(
        before registration: Registration, at now: Instant
    ) -> Answer.Register? {
        guard let unused = registration.unused, let fleet = FleetName(registration.fleet) else { return nil }
        switch unused.progress(in: fleet, clusters.numbers) {
        case .done: return nil
        case .conflict: return .leasedToAnother
        case .needs(let requests):
            // Placeholders must not fill the map, nor pile up while the voters decide nothing.
            guard node.entryCount < 2 * UnusedNumbers.totalMax else { return .capReached }
            if numbers.wantCount < UnusedNumbers.countMax {
                withNumbers { numbers, view, outbox in
                    for request in requests { numbers.want(request, at: now, view, into: &outbox) }
                }
            }
            return .pending(lease: "")
        }
    }

    /// Has each part do what is due.
    private mutating func wake(at moment: Moment, into outbox: inout RosterOutbox) {
        let now = moment.now
        clusters.wake(at: moment, into: &effects)
        clusters.sweepIfDue(at: moment.now, node.commonTime, into: &effects)
        registrations.wake(at: now, into: &effects)
        reviewStop(at: now)
        if retention.nextDeadline <= now {
            retention.review(
                node, clusters, numbers.ledgers, failures: mayPruneFailures ? failures.stamps : [],
                mayWrite: mayPrune, at: now, into: &effects)
        }
        route(at: moment, into: &outbox)
        if let due = numbers.nextDeadline, due <= now {
            withNumbers { $0.wake(at: now, $1, into: &$2) }
            route(at: moment, into: &outbox)
        }
        if let due = shards.nextDeadline, due <= now {
            readRegisters(at: now)
            withShards(.conditions(poolConditions(at: now)), at: now)
            withShards(.wake, at: now)
            route(at: moment, into: &outbox)
        }
        if poolBoard.isDue(at: now) {
            // Also while nobody looks: voters witness what begins, and any node with a webhook may have to tell it.
            // The span is short, because every node is alone at its start, and so hears homes for a moment.
            if noticeBoard.notifies || hearsHomes {
                follow(for: Follower.liveSpan, at: now)
            } else {
                poolBoard.follow(until: now, shards, otherVoters, at: now, into: &effects)
            }
            let (faults, isResigned) = (node.networkFaults, node.voting.isResigned)
            noticeBoard.report(into: &effects) {
                ($0.isUnreachable, $0.isResigned) = (faults.isUnreachable, isResigned)
                $0.cutRegion = faults.cutRegion
            }
            poolBoard.read(&shards, at: moment, into: &effects)
            if shards.coordinatesAny(at: now) {
                clusters.retireReplaced(in: poolBoard, at: moment.wall, into: &effects)
            }
        }
        if let due = groupKeys.nextDeadline, due <= now {
            let peers = peerKeys
            withGroupKeys { $0.wake(peers, at: now, into: &$1) }
        }
        if let due = meshLevel.nextDeadline, due <= now { reviewLevels(at: moment) }
        if let due = reports.nextDeadline, due <= now { reports.wake(clusters, at: now, into: &effects) }
        if let due = subscription.nextDeadline, due <= now {
            subscription.wake(otherVoters, at: now, into: &effects)
        }
        if let due = poolBoard.nextDeadline, due <= now {
            poolBoard.wake(shards, otherVoters, at: now, into: &effects)
        }
        if let due = witnesses.nextDeadline, due <= now {
            witnesses.wake(witnessingVoters, at: now, into: &effects)
        }
        outputs.wake(at: now, into: &effects)
        poolBoard.fetchExtras(at: now, into: &effects)
        if subscription.isAwaited {
            let isLive =
                freshness(at: now).isLive && poolBoard.areLive(shards, at: now)
                && !poolBoard.extras.isFetching
                && (witnesses.hasAnswer(at: now) || hearsHomes || witnessingVoters.isEmpty)
            subscription.answerLooks(isLive: isLive, at: now, into: &effects)
        }
        route(at: moment, into: &outbox)
    }

    /// Keeps up with the pools and the onsets of problems.
    private mutating func follow(for span: Instant.Span, at now: Instant) {
        let end = now + span
        poolBoard.follow(until: end, shards, otherVoters, at: now, into: &effects)
        if !node.isAlone { witnesses.follow(until: end, at: now) }
    }
}

// The one queue.
extension Roster {
    /// Hands on events and effects until there are none.
    private mutating func route(at moment: Moment, into outbox: inout RosterOutbox) {
        while true {
            if !outbox.gossip.events.isEmpty {
                for event in outbox.gossip.takeEvents() { take(event, at: moment) }
            } else if let effect = effects.popFirst() {
                carryOut(effect, at: moment, into: &outbox)
            } else if retention.isStale, mayPrune {
                retention.isStale = false
                node.prune(
                    by: retention.rule(
                        clusters.numbers.retired, groupKeys.current, prunesFailures: mayPruneFailures),
                    into: &outbox.gossip)
            } else if areVotersStale {
                areVotersStale = false
                meshLevel.onChange(node.voting, at: moment.now)
                tellVoters(at: moment.now)
            } else {
                return
            }
        }
    }

    private mutating func carryOut(
        _ effect: Effect, at moment: Moment, into outbox: inout RosterOutbox
    ) {
        let now = moment.now
        switch effect {
        case .put(let key, let payload, let token):
            command(.put(key, payload: payload, token: token), at: moment, into: &outbox)
            if let token, node.entry(key) == nil { registrations.refused(token, into: &effects) }
        case .send(let target, let message):
            command(.send(to: target, message), at: moment, into: &outbox)
        case .sendUnder(let key, let address, let message):
            command(.sendUnder(key, to: address, message), at: moment, into: &outbox)
        case .decide(let register, let change, let span):
            command(.decide(register, change, within: span), at: moment, into: &outbox)

        case .answer(let request, let answer): outbox.answers.append((request, answer))
        case .tell(let change): outbox.changes.append(change)

        case .register(let id, let identity, let entry, let lease):
            registrations.add(
                id, identity, entry, lease: lease, hasMajority: node.voting.hasMajority, at: now,
                into: &effects)
        case .numbered(let identity, let key):
            let entry = key.flatMap { node.entry($0.entryKey) }
            registrations.numbered(identity, key, entry, into: &effects)
        case .store(let number):
            registrations.store(number.key, number.identity, number.payload, into: &effects)

        case .wantNumber(let request): withNumbers { $0.want(request, at: now, $1, into: &$2) }
        case .dropNumber(let request): numbers.unwant(request)

        case .report(let identity, let digest, let isUrgent):
            guard let claim = clusters.claim(of: identity) else { return }
            reports.report(identity, claim, digest, isUrgent: isUrgent, at: moment, into: &effects)
        case .reportRegistration(let identity):
            guard let claim = clusters.claim(of: identity) else { return }
            reports.reportRegistration(of: identity, claim, at: moment.wall, into: &effects)
        case .stopReports(let identity): reports.stop(identity)
        case .dropReports(let identity): reports.drop(identity)

        case .reported(let identity):
            guard shards.coordinatesAny(at: now), let report = reports.report(of: identity) else { return }
            let states = report.shards.compactMap { shard in Int(shard.id).map { ($0, shard.isUp) } }
            withShards(.snapshot(cluster: Shards.hash(identity.text), states), at: now)
        case .repaint(let identity):
            if let index = clusters.index(of: identity) { painter.change(index, clusters[index]) }
        case .readWish(let application) where !mayTakePart(in: application): return
        case .readWish(let application):
            let homes = clusters.homes
            var wish = noticeBoard.notices.wish(for: application) { !homes.isGone($0) }
            wish.inherited = ShardRegisters.inheritedSize(of: application, at: node)
            withShards(.pool(application, wish), at: now)
        }
    }

    private mutating func reviewLevels(at moment: Moment) {
        let progress = UpgradeProgress(
            meshLevel: meshLevel.level, members: node.members, voters: node.voting.voters,
            notices: noticeBoard.notices)
        let unable = noticeBoard.notices.hostReports(of: node.members.map(\.record)).filter(
            \.host.hasFailedDisk)
        node.avoidAsVoters(Set(progress.outdated.map(\.id)), unable: Set(unable.map(\.member.id)))
        node.preferForVoters(region: noticeBoard.notices.mainRegion)
        guard let key = meshLevel.review(progress, node.voting, at: moment.now), let attestor = node.attestor
        else { return }
        effects.append(.put(key, payload: attestor.attest(key, []), token: nil))
    }

    private mutating func command(
        _ command: Command, at moment: Moment, into outbox: inout RosterOutbox
    ) {
        node.handle(.command(command), at: moment.now, wall: moment.wall, into: &outbox.gossip)
    }
}

// The events of the node.
extension Roster {
    private mutating func take(_ event: Event, at moment: Moment) {
        switch event {
        case .member(let member, let previous):
            effects.append(.tell(.member(member, previous: previous)))
            painter.touch()
            poolBoard.take(member, previous: previous, at: moment.wall)
            areVotersStale = true
            clusters.take(member, at: moment, into: &effects)
            tellShards(member, at: moment.now)
            noticeBoard.take(member, into: &effects)
        case .entry(let entry) where entry.key.space == RegistrationEntry.space:
            if entry.stamp.writer != node.own.id || !registrations.isPending(entry.key),
                clusters.forgetIfRevived(entry, horizon: retention.settledHorizon(node), into: &effects)
            {
                return
            }
            clusters.take(registration: entry, at: moment, into: &effects)
            // Only a slow clock writes below the horizon.
            if entry.stamp.writer == node.own.id, entry.stamp.ticks <= retention.horizon {
                retention.isStale = true
            }
        case .entry(let entry) where entry.key.space == NumberKey.space:
            clusters.take(number: entry, into: &effects)
        case .entry(let entry) where entry.key.space == .notices:
            painter.touch()
            noticeBoard.take(entry, at: moment.wall, into: &effects)
            if node.voting.voters.contains(entry.stamp.writer) { tellShardsOfLevels(at: moment.now) }
            meshLevel.onChange(node.voting, at: moment.now)
        case .entry(let entry) where entry.key.space == .levels:
            painter.touch()
            meshLevel.onEntry(entry)
            retention.isStale = true
            tellShardsOfLevels(at: moment.now)
            meshLevel.onChange(node.voting, at: moment.now)
        case .entry(let entry) where entry.key.space == KeyRotation.space:
            let members = node.members
            withGroupKeys { $0.take(entry, members: members, at: moment.now, into: &$1) }
            retention.isStale = true
        case .entry(let entry) where entry.key.space == RetiredNumbers.space:
            clusters.take(retired: entry)
            retention.isStale = true
        case .entry(let entry) where entry.key.space == Retention.horizonSpace:
            retention.take(horizon: entry, node, at: moment.now)
        case .entry(let entry) where entry.key.space == FailureLog.space:
            painter.touch()
            failures.take(entry)
            if entry.stamp.ticks <= retention.horizon { retention.isStale = true }
        case .entryRemoved(let key) where key.space == FailureLog.space:
            painter.touch()
            failures.remove(key)
        case .entryRemoved(let key): clusters.remove(key, into: &effects)
        case .memberDropped(let id):
            clusters.drop(home: id)
            noticeBoard.drop(id)
            withShards(.member(id, isDead: false), at: moment.now)
        case .entry: break  // The node itself reads it, or it is of a later version.
        // Messages about group keys have proofs of their own, because they also go to nodes that are no members yet.
        case .message(let sender, let bytes, let isProven)
        where isProven || MessageKind(of: bytes) == .groupKeys:
            dispatch(bytes, from: sender, at: moment)
        case .message: break
        case .otherKey(let key, let sender, let address, let message):
            heard(key, from: sender, at: address, message, now: moment.now)
        case .persisted(let token): registrations.persisted(token, into: &effects)
        case .decided(let register, let outcome) where ShardRegisters.owns(register):
            withShards(.decided(register, outcome), at: moment.now)
        case .decided(let register, let outcome) where KeyRotation.owns(register):
            guard case .decided(let value?) = outcome, let attestor = node.attestor,
                let rotation = KeyRotation(generation: register.index, content: value)
            else { return }
            effects.append(.put(rotation.entryKey, payload: rotation.payload(by: attestor), token: nil))
        case .decided(let register, let outcome):
            withNumbers { $0.decided(register, outcome, at: moment.now, $1, into: &$2) }
        case .votersChanged:
            painter.touch()
            areVotersStale = true
            effects.append(.tell(.votersChanged(node.voting)))
            tellShardsOfVoters(at: moment.now)
        case .startedOver: startOver(at: moment)
        case .resolveSeeds: effects.append(.tell(.resolveSeeds))
        case .cloned(let address, let isLater):
            clone = (address, moment.now)
            effects.append(.tell(.cloned(at: address, isLater: isLater)))
        case .nameConflict(let one, let other): effects.append(.tell(.nameConflict(one, other)))
        case .left: effects.append(.tell(.left))
        }
    }

    /// Gives a message of another node to the part that it is for, as the first byte tells.
    private mutating func dispatch(_ message: [UInt8], from sender: NodeID, at moment: Moment) {
        let now = moment.now
        switch MessageKind(of: message) {
        case .numbers:
            let messages = NumberMessage.unpacked(message).filter { message in
                guard case .told(let number) = message else { return true }
                return node.isAttested(number.key.entryKey, number.payload)
                    && !clusters.numbers.retired.contains(number.key)
            }
            if !messages.isEmpty {
                withNumbers { $0.receive(messages, from: sender, at: now, $1, into: &$2) }
            }
        case .shards:
            withShards(.message(from: sender, message), at: now)
        case .reports:
            switch ReportMessage(decoding: message) {
            // A home reports only its own clusters.
            case .reports(let rows):
                reports.take(rows.filter { $0.version.claim.writer == sender }, into: &effects)
            case .scraped(let rows):
                guard let member = node.member(sender),
                    noticeBoard.notices.notice(of: member.record)?.prometheus != nil
                else { return }
                reports.take(scraped: rows, clusters, at: now)
            case .history(let subject): reports.sendHistory(of: subject, to: sender, into: &effects)
            case .part(let part):
                guard let points = subscription.take(part, from: sender) else { return }
                reports.learn(points, step: part.step, of: part.subject, into: &effects)
            case nil: break
            }
        case .groupKeys:
            guard let message = KeyMessage(decoding: message),
                let address = node.member(sender)?.record.gossip
            else { return }
            dispatch(message, from: sender, at: address, now: now)
        case .history:
            effects.append(.tell(.history(from: sender, message)))
        case .onsets:
            let isVoter = node.voting.voters.contains(sender)
            witnesses.take(message, from: sender, isVoter: isVoter, at: now, into: &effects)
        case .extras where FailureOutputs.owns(message):
            outputs.receive(message, from: sender, at: now, into: &effects)
        case .extras:
            guard let message = ExtraMessage(decoding: message) else { return }
            poolBoard.take(message, from: sender, at: now, into: &effects)
        case .following:
            if let message = FollowMessage(decoding: message) { dispatch(message, from: sender, at: moment) }
        case nil: break
        }
    }

    private mutating func dispatch(_ message: FollowMessage, from sender: NodeID, at moment: Moment) {
        let now = moment.now
        switch message {
        case .follow(.reports, let run, let after):
            guard hearsHomes else {
                return effects.append(.send(to: sender, FollowMessage.full(.reports).encoded))
            }
            reports.answer(sender, run: run, after: after, at: now, into: &effects)
        case .changes(.reports, let changes):
            let rows = subscription.take(changes, from: sender, otherVoters, at: moment, into: &effects)
            reports.take(rows, into: &effects)
        case .full(.reports): subscription.refused(by: sender, otherVoters, at: now, into: &effects)
        case .follow(.pool(let application), let run, let after):
            poolBoard.answer(
                sender, application, run: run, after: after, isPacked: noticeBoard.notices.readsPacks(sender),
                shards, at: moment, into: &effects)
        case .changes(.pool(let application), _), .full(.pool(let application)):
            poolBoard.take(
                message, of: application, from: sender, shards, otherVoters, at: moment, into: &effects)
        }
    }
}

// Pools of other nodes.
extension Roster {
    /// How many applications this node helps to serve that its operator did not configure. Without a limit, a hostile member
    /// could invent so many that the voters have no registers left for numbers. These places are freed only at a restart.
    private static let foreignApplicationsMax = 4

    private func mayTakePart(in application: ApplicationID) -> Bool {
        let own = Set(settings.applications.map(\.id))
        let foreign = shards.applications.filter { !own.contains($0) }
        return own.contains(application) || foreign.contains(application)
            || foreign.count < Self.foreignApplicationsMax
    }
}

// The parts that collect what they want of one step.
extension Roster {
    private mutating func withShards(_ input: ShardInput, at now: Instant) {
        var wants = ShardOutbox()
        shards.handle(input, at: now, into: &wants)
        wants.move(to: &effects, levels: noticeBoard.notices)
    }

    private mutating func askShards(_ requests: [ShardInput.Request], at now: Instant) {
        let hold = Instant.Span.milliseconds(Int(clamping: settings.shardTerms.holdMilliseconds))
        let compact = requests.map { id, request, fresh in
            switch request {
            case .connect, .claim, .beat: findings.isAskedForShards = true
            case .disconnect, .identify, .resize, .release, .succeed, .switchOver: break
            }
            return (id, poolBoard.extras.keep(from: request, until: now + hold), fresh)
        }
        withShards(.requests(compact), at: now)
    }

    private mutating func withNumbers(
        _ act: (inout NumberAuthority, NumberView, inout NumberOutbox) -> Void
    ) {
        var wants = NumberOutbox()
        act(&numbers, numberView, &wants)
        wants.move(to: &effects)
    }

    private mutating func tellShardsOfVoters(at now: Instant) {
        let voting = node.voting
        withShards(.voters(voting.voters, isVoter: voting.isVoter), at: now)
        withShards(.yields(voting.isYielding), at: now)
        tellShardsOfLevels(at: now)
    }

    private mutating func tellShardsOfLevels(at now: Instant) {
        let old = node.voting.voters.filter {
            noticeBoard.notices.level(of: $0) ?? meshLevel.level < Feature.shardStates.level
        }
        withShards(.oldVoters(Set(old)), at: now)
    }

    private func poolConditions(at now: Instant) -> PoolConditions {
        var conditions = PoolConditions()
        conditions.time = node.commonTime
        conditions.isLevelSettling = meshLevel.isSettling(at: now)
        conditions.moveAfter = settings.moveAfter
        conditions.isBusy = node.isBusy
        conditions.absentKeepers = shards.keepers.filter {
            $0 != node.configuration.id && ![nil, .alive, .forgotten].contains(node.member($0)?.record.state)
        }
        conditions.decisionTime = node.decisionTime
        conditions.mayGrow = settings.growHours?.contains(conditions.time) ?? true
        conditions.allowsStandbys = meshLevel.level >= Feature.standbys.level
        conditions.allowsAges = meshLevel.level >= Feature.eventAges.level
        conditions.allowsJointSwitch = meshLevel.level >= Feature.clusters.level
        conditions.mayExtendRegisters =
            meshLevel.level >= Feature.extensibleFormats.level && shards.oldVoters.isEmpty
        return conditions
    }

    /// Tells the shards whether a member is here.
    private mutating func tellShards(_ member: MemberRecord, at now: Instant) {
        guard member.id != node.configuration.id else { return }
        withShards(.member(member.id, isDead: member.state.isGone), at: now)
    }

    /// Shows the shards this voter's copies of the pools' registers.
    private mutating func readRegisters(at now: Instant) {
        // By then all shards are free that the former version promised, or voters that are lost.
        let lostEnd =
            Instant.Span.milliseconds(Int(clamping: settings.shardTerms.holdMilliseconds)) + .seconds(60)
        let isNew = startedAt.map { now - $0.now < lostEnd } ?? true
        for application in shards.applications {
            let value = node.copy(of: ShardRegisters.pool(application))
            let mayHaveLostGrants =
                isNew && value == nil && shards.isWanted(application)
                && (node.copy(of: ShardRegisters.recovery) != nil
                    || node.holdsRegisters(in: ShardRegisters.formerSpaces))
            withShards(.copy(application, value, mayHaveLostGrants: mayHaveLostGrants), at: now)
        }
    }

    /// The voters, or whether they are here, may be others than before.
    private mutating func tellVoters(at now: Instant) {
        let own = node.configuration.id
        let voters = node.voting.voters
        let records = voters.filter { $0 != own }.compactMap { node.member($0)?.record }
        reports.address(to: records, from: own, at: now)
        let (fleets, clusters) = (painter.fleets, clusters)
        subscription.votersChanged(
            voters, otherVoters,
            subjects: {
                [.all] + fleets.map { .fleet($0) }
                    + clusters.all.filter { !clusters[$0].entry.isForgotten }
                    .map { .cluster(clusters[$0].identity) }
            }, at: now, into: &effects)
        var isNews = false
        withNumbers { isNews = $0.changed(at: now, $1, into: &$2) }
        if isNews, node.voting.isVoter { withNumbers { $0.tend(fleets, at: now, $1, into: &$2) } }
    }
}
