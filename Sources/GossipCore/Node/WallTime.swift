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

extension WallTime {
    /// Milliseconds since a former time; 0 for a later one.
    package func age(of former: WallTime) -> UInt64 { milliseconds - min(milliseconds, former.milliseconds) }

    /// Follows a step of the clock. Zero stays zero, since it stands for "never".
    package mutating func shift(by step: Int64) {
        if milliseconds > 0 { self = shifted(by: step) }
    }

    /// In milliseconds; below zero if this is the earlier time.
    package func distance(from other: WallTime) -> Int64 {
        Int64(clamping: milliseconds) - Int64(clamping: other.milliseconds)
    }

    /// Saturates at both ends.
    package func shifted(by step: Int64) -> WallTime {
        step < 0
            ? earlier(by: step.magnitude)
            : WallTime(milliseconds: min(milliseconds, .max - step.magnitude) + step.magnitude)
    }

    /// This time less so many milliseconds, and 1970 at the earliest.
    package func earlier(by span: UInt64) -> WallTime {
        WallTime(milliseconds: milliseconds - min(milliseconds, span))
    }
}
