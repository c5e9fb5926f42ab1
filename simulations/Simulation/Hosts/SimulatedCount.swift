import GossipCore
import ShardRunner

/// `session_start_limit` of the simulated Discord. Times are true milliseconds.
struct SimulatedCount {
    /// How late it shows an identify.
    var lag: UInt64 = 0
    /// It shows none from this time on.
    var stuckAt = UInt64.max
    var resetAt = day
    /// Whether the route allows only two requests in 5 s, for all hosts together.
    var isLimited = false
    var identifies: [UInt64] = []
    private var window = (endsAt: 0 as UInt64, left: 0)

    private static let day: UInt64 = 86_400_000

    mutating func read(at now: UInt64, clock: Instant) -> CountReading {
        if now >= window.endsAt { window = (now + 5_000, 2) }
        let rest = Instant.Span.milliseconds(Int(window.endsAt - now))
        guard window.left > 0 || !isLimited else { return .limited(rest) }
        window.left -= 1
        if now >= resetAt {
            (identifies, resetAt) = (identifies.filter { $0 >= resetAt }, resetAt + Self.day)
        }
        let used = identifies.count { $0 + lag <= now && $0 < stuckAt }
        let count = CountReading.Count(
            left: UInt64(max(1_000 - used, 0)), total: 1_000,
            resetAt: clock + .milliseconds(Int(resetAt - now)))
        return .count(count, pause: isLimited ? rest / (window.left + 1) : .zero)
    }
}
