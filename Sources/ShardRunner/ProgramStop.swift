import GossipCore

/// The time from a program's SIGTERM to its SIGKILL (docs/reference/exec.md, Stopping).
struct ProgramStop: Sendable {
    private var deadline: Instant
    /// When the program has to stop handling events, because it has lost a shard.
    private(set) var gateEnd: Instant?

    init(_ held: [HeldGrant], timeout: Instant.Span, at now: Instant) {
        let isBroken = held.contains { $0.isHung || $0.isLost && $0.isOffline }
        deadline = now + (isBroken ? min(held[0].patience, timeout) : timeout)
    }

    /// - Parameter needsLease: false once the program has left its events to a standby.
    /// - Returns: until when the program may run.
    mutating func end(_ held: [HeldGrant], needsLease: Bool, at now: Instant) -> Instant {
        guard needsLease else { return deadline }
        if gateEnd == nil, held.isLost {
            gateEnd = now + held[0].patience
            // A bot with the same instance may have the shard soon, and only its end stops a program without a gate.
            if !held.contains(where: { $0.hasGate || $0.isDismissed }) {
                deadline = min(deadline, now + held[0].patience)
            }
        }
        return min(deadline, held.end)
    }
}
