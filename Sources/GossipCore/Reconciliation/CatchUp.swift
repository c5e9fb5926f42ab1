/// Whether this node knows what the others know, and when it asks them next.
struct CatchUp: Sendable {
    /// Whether this node found no difference between its map and a peer's, or knows of no peer to ask. It is
    /// false at first after a start with seeds or known members, and while all others are out of reach.
    private(set) var isSynchronised: Bool
    /// Whether the map was complete at some time since this node started, or started over.
    private(set) var wasSynchronised = false
    /// Whether the last peer had another map, while no news was under way that would explain it.
    private var isBehind = false
    private(set) var matchedAt: Instant?
    private var reconciledAt: Instant?
    /// Dials since this node began to catch up.
    private var dials = 0

    init(isSynchronised: Bool) { self.isSynchronised = isSynchronised }

    var isNeeded: Bool { isBehind || !isSynchronised }

    /// Others may know something that this node does not.
    mutating func mayMissSomething() { isSynchronised = false }

    /// This node has emptied its map.
    mutating func startOver() {
        isSynchronised = false
        wasSynchronised = false
    }

    /// No other member is here.
    /// - Parameter knowsOfPeers: whether there may be one all the same.
    mutating func foundNoMember(knowsOfPeers: Bool) {
        if isSynchronised { wasSynchronised = true }
        isSynchronised = !knowsOfPeers
    }

    /// All others have another lineage, so there is nobody to compare the map with.
    mutating func foundOnlyForeigners() { isSynchronised = true }

    /// A peer has the same map.
    mutating func foundNoDifference(at now: Instant) {
        matchedAt = now
        isSynchronised = true
        wasSynchronised = true
        isBehind = false
    }

    /// A reconciliation begins.
    mutating func reconcile(at now: Instant) { reconciledAt = now }

    /// A peer still has another map after the tombstones were checked.
    mutating func foundDifference(hasNews: Bool) { isBehind = !hasNews }

    /// Whether a reconciliation may begin. That is once a period at most. While news is under way,
    /// differences are normal, and it is a quarter as often.
    func mayReconcile(every period: Instant.Span, hasNews: Bool, at now: Instant) -> Bool {
        guard let reconciledAt else { return true }
        // Probes are a period apart, too. The wait is a little shorter, so that not every second probe comes
        // too early.
        return now - reconciledAt >= (isSynchronised && hasNews ? period * 4 : period * 3 / 4)
    }

    mutating func begin() { dials = 0 }

    /// How long to wait after this dial: 5 gossip periods at first, up to 40 later.
    mutating func nextWait(_ gossipPeriod: Instant.Span) -> Instant.Span {
        defer { dials += 1 }
        return gossipPeriod * (5 << min(dials / 4, 3))
    }
}
