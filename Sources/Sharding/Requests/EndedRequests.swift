import DequeModule

/// Requests to connect whose sessions have ended. A late repetition of such a request must not bring its
/// session back.
struct EndedRequests: Sendable {
    /// Twice as many as a pool can have shards.
    private static let countMax = 2 * PoolSize.shardsMax
    private var requests: Set<SessionID> = []
    private var order: Deque<SessionID> = []

    func contains(_ request: SessionID) -> Bool { requests.contains(request) }

    mutating func insert(_ request: SessionID) {
        guard requests.insert(request).inserted else { return }
        order.append(request)
        if order.count > Self.countMax { requests.remove(order.removeFirst()) }
    }
}
