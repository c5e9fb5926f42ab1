import GossipCore

/// Why a program may handle the events of a grant, and until when (docs/fail-open.md).
struct Warrant: Sendable {
    enum Reason {
        /// A coordinator has promised it.
        case lease
        /// The only voter runs on this host, and grants nothing at present.
        case onlyVoter
        /// Discord shows no takeover.
        case witness
    }

    var leaseEnd: Instant
    /// These two are zero while the lease suffices.
    var keptUntil = Instant.zero
    var witnessedUntil = Instant.zero

    /// Until when no other process can get the shards.
    var exclusiveUntil: Instant { max(leaseEnd, keptUntil) }
    var end: Instant { max(exclusiveUntil, witnessedUntil) }

    /// - Returns: nil if it has to hold its events.
    func reason(at now: Instant) -> Reason? {
        now < leaseEnd ? .lease : now < keptUntil ? .onlyVoter : now < witnessedUntil ? .witness : nil
    }

    func isExclusive(at now: Instant) -> Bool { reason(at: now) ?? .witness != .witness }
}
