import GossipCore

/// The clocks of one host: a monotonic one with its own origin and drift, and a wall clock that may be wrong and may
/// step. The world counts true time.
struct VirtualClock {
    /// The reading of the monotonic clock when the run begins.
    private var origin: UInt64
    /// The nanoseconds that the clock gains in a true millisecond.
    private var driftPerMillisecond: Int64
    /// The error of the wall clock in milliseconds.
    var wallOffset: Int64 = 0

    /// The date on which all runs begin, 2026-11-21, in milliseconds since 1970.
    static let wallOrigin: Int64 = 1_795_219_200_000

    /// - Parameter driftPartsPerMillion: positive for a clock that runs fast.
    init(origin: UInt64, driftPartsPerMillion: Int64) {
        self.origin = origin
        self.driftPerMillisecond = driftPartsPerMillion
    }

    /// Lets idle time pass in an instant.
    mutating func skip(_ span: Instant.Span) {
        origin += UInt64(span.nanoseconds)
        wallOffset += span.nanoseconds / 1_000_000
    }

    func monotonic(at time: UInt64) -> Instant {
        let gained = Int64(time / 1_000_000) * driftPerMillisecond
        return Instant(nanoseconds: UInt64(Int64(origin + time) + gained))
    }

    func wall(at time: UInt64) -> WallTime {
        WallTime(milliseconds: UInt64(max(0, Self.wallOrigin + Int64(time / 1_000_000) + wallOffset)))
    }

    /// The first true time at which the monotonic clock has reached `deadline`.
    func trueTime(of deadline: Instant, after now: UInt64) -> UInt64 {
        if deadline.nanoseconds == .max { return .max }
        let distance = deadline - monotonic(at: now)
        guard distance > .zero else { return now }
        let correction = distance.nanoseconds / 1_000_000 * driftPerMillisecond
        var time = now &+ UInt64(max(0, distance.nanoseconds - correction))
        // Drift moves in steps of a millisecond, so the estimate can be off by a step or two.
        while monotonic(at: time) < deadline {
            time += UInt64(1 + (deadline - monotonic(at: time)).nanoseconds)
        }
        return time
    }
}
