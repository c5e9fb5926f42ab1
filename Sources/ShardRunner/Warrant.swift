import GossipCore
import Sharding

/// Why a program may handle the events of a grant, and until when (docs/internals/fail-open.md).
struct Warrant: Sendable {
    enum Reason {
        /// A coordinator has promised it.
        case lease
        /// The only voter runs on this host, and grants nothing at present.
        case onlyVoter
        /// No coordinator answers, and the last one has allowed it to run on.
        case alone
    }

    /// Each failed beat allows this much. It covers two timeouts, and ends in a pause that is long enough for a takeover.
    private static let aloneSpan = Instant.Span.seconds(12)
    /// The leader resigns this long before the lease ends.
    private static let lead = Instant.Span.milliseconds(1_500)
    /// After a pause of the host, its node finds the mesh again within this time.
    static let wakeSpan = Instant.Span.seconds(8)

    var leaseEnd: Instant
    /// These two are zero while the lease suffices.
    var keptUntil = Instant.zero
    private(set) var aloneUntil = Instant.zero
    /// nil under `stop`, and once the cluster is given up.
    var mandate: Mandate?
    /// The mandate of its last renewal, which a program that stands aside may fall back on.
    private(set) var lastMandate: Mandate?
    /// Since when it runs on although its beats reach no coordinator.
    private(set) var unservedSince: Instant?
    /// The turns that its host has given it in that time.
    var ownTurns = 0
    private var wokeAt: Instant?

    init(leaseEnd: Instant) { self.leaseEnd = leaseEnd }

    /// For a cluster that starts without a coordinator.
    init(_ mandate: Mandate, unservedSince: Instant, at now: Instant) {
        (leaseEnd, aloneUntil, self.mandate, self.unservedSince) = (
            now, now + Self.aloneSpan, mandate, unservedSince
        )
        lastMandate = mandate
    }

    /// Until when no other process can get the shards.
    var exclusiveUntil: Instant { max(leaseEnd, keptUntil) }

    /// - Returns: nil if it has to hold its events.
    func reason(at now: Instant) -> Reason? {
        now < leaseEnd ? .lease : now < keptUntil ? .onlyVoter : now < aloneUntil ? .alone : nil
    }

    func isExclusive(at now: Instant) -> Bool { now < exclusiveUntil }

    /// Whether the program has to expect a successor.
    func isAlone(at now: Instant) -> Bool { aloneUntil > exclusiveUntil && !isExclusive(at: now + Self.lead) }

    func gateEnd(at now: Instant) -> Instant { isAlone(at: now) ? aloneUntil : exclusiveUntil }

    mutating func onRenewal(with mandate: Mandate?) {
        (self.mandate, aloneUntil, unservedSince, ownTurns, wokeAt) = (mandate, .zero, nil, 0, nil)
        lastMandate = mandate
    }

    /// A beat has reached no coordinator.
    /// - Parameter runsAlone: false if its lease was renewed in another way.
    mutating func onSilence(sentAt: Instant, runsAlone: Bool, at now: Instant) {
        if reason(at: now) == nil {
            wokeAt = wokeAt ?? now
            guard now - (wokeAt ?? now) >= Self.wakeSpan else { return }
        }
        (unservedSince, wokeAt) = (unservedSince ?? sentAt, nil)
        if runsAlone { aloneUntil = sentAt + Self.aloneSpan }
        if now - (unservedSince ?? now) > .seconds(86_400) { (unservedSince, ownTurns) = (sentAt, 0) }
    }
}
