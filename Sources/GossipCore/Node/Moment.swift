/// The two clocks of one call: the monotonic one for timers, the wall clock for people and stamps.
package struct Moment: Sendable {
    package var now: Instant
    package var wall: WallTime

    package init(now: Instant, wall: WallTime) {
        self.now = now
        self.wall = wall
    }
}
