import GossipCore
import Sharding

// Gives each input of the driver to its part.
extension Roster {
    mutating func take(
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
            stops.onMessage(message, of: application, at: now)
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
        case .leadDeploy(let application, let news):
            deploys.lead(application, news, as: node.own.id, at: node.commonTime, into: &effects)
        case .stop(let application, let isStopped):
            stops.onOrder(for: application, isStopped: isStopped, into: &effects)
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
}
