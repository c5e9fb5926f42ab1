package import GossipCore

/// The outcome of `GET /gateway/bot`.
package enum CountReading: Sendable {
    /// `session_start_limit`.
    package struct Count: Sendable {
        var left: UInt64
        var isFull: Bool
        var resetAt: Instant

        package init(left: UInt64, total: UInt64, resetAt: Instant) {
            (self.left, isFull, self.resetAt) = (left, left >= total, resetAt)
        }

        /// A day begins with its first identify.
        func isOfSameDay(asEarlier former: Count) -> Bool {
            former.isFull || !isFull && abs((resetAt - former.resetAt).seconds) < 60
        }
    }

    /// `pause` is the time between two requests that the route's rate limit allows.
    case count(Count, pause: Instant.Span)
    case limited(Instant.Span)
    case tokenRefused
    case silent
}
