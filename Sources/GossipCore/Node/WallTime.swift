/// A wall-clock time, in milliseconds since 1970-01-01 UTC. It is for people, for stamps, and
/// for the choice of the member to probe, never for timers. It may be wrong, because clocks drift, jump and differ
/// between hosts.
@usableFromInline
package struct WallTime: Hashable, Comparable, Sendable {
    @usableFromInline package var milliseconds: UInt64

    @inlinable
    package init(milliseconds: UInt64) { self.milliseconds = milliseconds }

    @inlinable
    package static func < (left: WallTime, right: WallTime) -> Bool {
        left.milliseconds < right.milliseconds
    }
}
