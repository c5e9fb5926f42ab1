import GossipCore
import Sharding

/// A program that has left its cluster to a canary. It finishes its work as after any switch, but stays connected, and beats
/// under a standby's session until the coordinator calls it back or dismisses it (docs/internals/deploys.md).
struct Reserve: Sendable {
    let since: Instant
    /// When it gets SIGTERM unless `exec` moves this.
    private(set) var until: Instant
    /// When it would have got SIGTERM after an ordinary switch.
    var finishesAt: Instant
    /// False while it gives its former grant back.
    private var hasSession = false

    init(finishesAt: Instant, at now: Instant) {
        (since, until, self.finishesAt) = (now, now + Runner.minute, finishesAt)
    }

    /// - Returns: the next state of its cluster.
    mutating func advance(
        _ all: inout ProgramShards, _ gate: inout ProgramGate, at now: Instant, _ outbox: inout RunnerOutbox
    ) -> ClusterState {
        until = now.nextMultiple(of: HeldGrant.beatPeriod) + Runner.minute
        guard hasSession else {
            hasSession = all.held[0].isGivenBack
            if hasSession { all.enterReserve(at: now) }
            return .reserve(self)
        }
        let held = all.held[0]
        if held.isLost || held.isDismissed { return dismiss(&all.held[0], at: now) }
        let isPromoted = !held.shards.allSatisfy(\.isStandby)
        // Late messages from before its own switch are still its own.
        let isRecalled = held.shards[0].order == .step(.standBy) && now - since >= ProgramGate.lateSpan
        guard isPromoted || isRecalled else { return .reserve(self) }
        outbox.log(.notice, "The new version has failed, so this program takes \(all.held.names) back.")
        gate.standByAgain(&all.held[0], &outbox)
        all.isOutdated = false
        return .open
    }

    func dismiss(_ held: inout HeldGrant, at now: Instant) -> ClusterState {
        if hasSession {
            held.dismiss()
            held.surrender(from: nil, at: now)
        }
        return .finishing(since: since, until: max(finishesAt, now))
    }
}
