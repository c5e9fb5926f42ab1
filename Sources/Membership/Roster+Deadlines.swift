import GossipCore
import Sharding

// Wakes the parts whose deadlines have passed.
extension Roster {
    /// Has each part do what is due.
    mutating func wake(at moment: Moment, into outbox: inout RosterOutbox) {
        let now = moment.now
        clusters.wake(at: moment, into: &effects)
        clusters.sweepIfDue(at: moment.now, node.commonTime, into: &effects)
        registrations.wake(at: now, into: &effects)
        reviewStop(at: now)
        if let due = stops.nextDeadline, due <= now { stops.wake(at: now, into: &effects) }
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
    mutating func follow(for span: Instant.Span, at now: Instant) {
        let end = now + span
        poolBoard.follow(until: end, shards, otherVoters, at: now, into: &effects)
        if !node.isAlone { witnesses.follow(until: end, at: now) }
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
}
