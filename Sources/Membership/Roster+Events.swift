import GossipCore
import Sharding

// Gives each event of the node to the parts that it concerns.
extension Roster {
    mutating func take(_ event: Event, at moment: Moment) {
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
        case .entry(let entry) where entry.key.space == DeployLog.space:
            painter.touch()
            deploys.onEntry(entry, at: moment.wall, into: &effects)
        case .entry(let entry) where entry.key.space == StopBoard.space:
            painter.touch()
            stops.onEntry(entry, wall: moment.wall, at: moment.now)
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
        case .persisted(let token):
            stops.onPersisted(token)
            registrations.persisted(token, into: &effects)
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

    /// The voters, or whether they are here, may be others than before.
    mutating func tellVoters(at now: Instant) {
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
