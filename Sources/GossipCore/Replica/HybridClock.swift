/// A hybrid logical clock (Kulkarni et al. 2014). It follows the wall clock while that moves forward, and
/// counts otherwise. It never falls, whatever the wall clock does, and saturates instead of wrapping.
///
/// The upper 48 bits of the ticks are milliseconds, the lower 16 are a count. A count that overflows carries
/// into the milliseconds. That keeps the order, but makes the clock a millisecond fast.
struct HybridClock: Sendable {
    /// How far a foreign stamp may be ahead of our wall clock and still move this clock: one day, which is
    /// more than any wrong time zone. So a host whose clock says 2038 does not drag the others along. Its
    /// entries can still be overwritten, because `tick` exceeds the stamp of the former entry.
    static let driftMaxMilliseconds: UInt64 = 86_400_000

    let writer: NodeID
    /// The last reading.
    private(set) var ticks: UInt64

    init(writer: NodeID, ticks: UInt64 = 0) {
        self.writer = writer
        self.ticks = ticks
    }

    /// Gives a new reading. It is greater than all before it and than `former`, unless the clock is
    /// saturated.
    /// - Parameter former: the stamp of the entry that will be overwritten, if there is one.
    mutating func tick(wall: WallTime, above former: Stamp? = nil) -> Stamp {
        let floor = max(ticks, former?.ticks ?? 0)
        let now = Self.ticks(at: wall)
        if now > floor {
            ticks = now
        } else {
            ticks = floor == .max ? .max : floor + 1
        }
        return Stamp(ticks: ticks, writer: writer)
    }

    /// Moves this clock up to a stamp from a peer or the store, so that later writes get later stamps.
    /// - Returns: false if the stamp is too far ahead to be believed. Then the clock does not change.
    @discardableResult
    mutating func observe(_ stamp: Stamp, wall: WallTime) -> Bool {
        guard stamp.ticks > ticks else { return true }
        let (limit, overflow) = wall.milliseconds.addingReportingOverflow(Self.driftMaxMilliseconds)
        guard overflow || stamp.ticks >> 16 <= limit else { return false }
        ticks = stamp.ticks
        return true
    }

    /// Moves this clock up, however far that is.
    mutating func raise(to floor: UInt64) { ticks = max(ticks, floor) }

    /// A wall clock beyond 48 bits (the year 10889) gives their maximum.
    private static func ticks(at wall: WallTime) -> UInt64 { min(wall.milliseconds, (1 << 48) - 1) << 16 }
}
