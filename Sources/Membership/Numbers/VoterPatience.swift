import GossipCore

/// Chooses the voter that this home asks for numbers. A voter that does not answer is passed over for a
/// while, because it may be dead before the failure detector knows, or cut off from the other voters.
struct VoterPatience: Sendable {
    /// A proposer that is still deciding answers the second request (`NumberAuthority.retryMin`), after a
    /// round trip. Where it is busy, a second proposer would only delay both.
    static let patience = Instant.Span.seconds(1)
    static let patienceWhileBusy = Instant.Span.seconds(4)
    static let avoidance = Instant.Span.seconds(5)

    /// For each voter, when the first and the last request since its last answer were sent.
    private var unanswered: [NodeID: (first: Instant, last: Instant)] = [:]
    private var avoidedUntil: [NodeID: Instant] = [:]

    mutating func asked(_ voter: NodeID, at now: Instant) {
        let former = unanswered[voter]
        // A single request without an answer proves nothing.
        let isFresh = former.map { now - $0.last < Self.avoidance } ?? false
        unanswered[voter] = (isFresh ? former?.first ?? now : now, now)
    }

    /// Its answer showed that it can decide.
    mutating func answered(_ voter: NodeID) {
        unanswered[voter] = nil
        avoidedUntil[voter] = nil
    }

    mutating func reset() {
        unanswered = [:]
        avoidedUntil = [:]
    }

    /// The first of `order` that is not passed over. If all are, the one whose time ends first.
    mutating func choose(among order: [NodeID], isBusy: Bool = false, at now: Instant) -> NodeID? {
        for voter in order {
            if let (first, last) = unanswered[voter],
                now - first >= (isBusy ? Self.patienceWhileBusy : Self.patience),
                now - last < Self.avoidance
            {
                unanswered[voter] = nil
                avoidedUntil[voter] = now + Self.avoidance
            }
        }
        return order.first { avoidedUntil[$0].map { $0 <= now } ?? true }
            ?? order.min { (avoidedUntil[$0] ?? .zero) < (avoidedUntil[$1] ?? .zero) }
    }
}
