import GossipCore

/// The sessions of this node's bots that a coordinator confirmed since the node started. With
/// `--without-majority run` the node renews their leases itself when no coordinator answers.
struct ConfirmedSessions: Sendable {
    /// The last promise to each bot.
    private var promises: [SessionID: (span: Instant.Span, end: Instant)] = [:]

    /// A coordinator has just renewed or granted this session.
    mutating func confirm(_ session: SessionID, for promise: Instant.Span, at now: Instant) {
        if promises[session] == nil { promises = promises.filter { now < $0.value.end } }
        promises[session] = (promise, now + promise)
    }

    mutating func forget(_ session: SessionID) { promises[session] = nil }

    /// - Returns: the new promise to its bot; nil if the last one is over, or no coordinator confirmed it.
    mutating func renew(_ session: SessionID, at now: Instant) -> Instant.Span? {
        guard let (promise, end) = promises[session], now < end else { return nil }
        promises[session]?.end = now + promise
        return promise
    }
}
