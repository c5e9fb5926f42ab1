package import GossipCore

/// Limits log messages to one per subject and period, so that a repeated problem does not flood the log.
package struct LogThrottle {
    private let period: Instant.Span
    private let subjectsMax: Int
    private var last: [String: Instant] = [:]

    package init(period: Instant.Span = .seconds(60), subjectsMax: Int = 1_024) {
        self.period = period
        self.subjectsMax = subjectsMax
    }

    package mutating func allows(_ subject: String, at now: Instant) -> Bool {
        if let last = last[subject], now - last < period { return false }
        if last.count >= subjectsMax { last.removeAll(keepingCapacity: true) }
        last[subject] = now
        return true
    }
}
