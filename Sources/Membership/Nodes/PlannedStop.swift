import GossipCore
import Sharding

/// An operator's `leave` or `drain`, until the voters can go on without this node (docs/internals/voting.md, Shrinking).
struct PlannedStop: Sendable {
    var requests: [RequestID]
    var isForGood: Bool
    let startedAt: Instant
    var dueAt: Instant

    static let period = Instant.Span.milliseconds(100)
    /// On fast disks. It covers three calls to a silent candidate.
    static let patience = Instant.Span.seconds(8)
}

extension Roster {
    /// A node that stops for good gives up its vote. One that will return does so only if the majority depends on it.
    mutating func prepareStop(_ id: RequestID, isForGood: Bool, at now: Instant) {
        plannedStop = PlannedStop(
            requests: (plannedStop?.requests ?? []) + [id],
            isForGood: isForGood || plannedStop?.isForGood == true,
            startedAt: now, dueAt: now)
        node.prepare(
            plannedStop?.isForGood == true || node.dispensability == .needed ? .handsOver : .standsAside)
    }

    /// Makes this node a candidate again, as a restart does. The simulator saves itself thousands of those.
    package mutating func stay() { node.prepare(nil) }

    /// Undoes a drain. A `leave` that is under way goes on.
    mutating func cancelStop() {
        guard plannedStop?.isForGood != true else { return }
        for id in plannedStop.take()?.requests ?? [] { effects.append(.answer(id, .mayStop(false))) }
        stay()
    }

    mutating func reviewStop(at now: Instant) {
        guard let stop = plannedStop, stop.dueAt <= now else { return }
        let standing = node.dispensability
        let voters = node.voting.voters
        // Without other nodes, or without a majority, there is nothing to keep running.
        let isMoot = node.isAlone || voters.count(where: clusters.homes.isHere) * 2 <= voters.count
        let isDone = standing == .free || standing == .spare && !stop.isForGood
        guard isDone || isMoot || now - stop.startedAt >= PlannedStop.patience + node.decisionTime * 6 else {
            plannedStop?.dueAt = now + PlannedStop.period
            return
        }
        let isSafe = standing != .needed || isMoot
        plannedStop = nil
        node.prepare(isSafe || shards.isDraining ? .standsAside : nil)
        for id in stop.requests { effects.append(.answer(id, .mayStop(isSafe))) }
    }
}
