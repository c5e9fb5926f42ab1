/// The two clocks of one call: the monotonic one for timers, the wall clock for people and stamps.
package struct Moment: Sendable {
    package var now: Instant
    package var wall: WallTime

    package init(now: Instant, wall: WallTime) {
        self.now = now
        self.wall = wall
    }
}

/// Notices steps of the wall clock, by comparing it with the monotonic one.
package struct ClockWatch: Sendable {
    /// The wall time at which the monotonic clock was zero, in milliseconds. It changes only with a step.
    package private(set) var origin: Int64?

    private static let toleranceMilliseconds = 1_000

    package init() {}

    /// - Returns: the milliseconds by which the wall clock has stepped since the last call; nil if it has not.
    @discardableResult
    package mutating func step(at moment: Moment) -> Int64? {
        let present = Int64(clamping: moment.wall.milliseconds) - Int64(moment.now.nanoseconds / 1_000_000)
        let step = origin.map { present &- $0 }
        guard step?.magnitude ?? .max > Self.toleranceMilliseconds else { return nil }
        origin = present
        return step
    }
}
