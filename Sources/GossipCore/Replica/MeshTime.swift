/// The time by which tombstones are stamped and expire: the median of this node's wall clock and of the
/// clocks that other members sent in their acks (docs/internals/protocol.md, Forgetting).
///
/// One clock alone would not do. If it were a year fast, every tombstone would seem expired. If it were a
/// year slow, its own tombstones would expire at once elsewhere. While fewer than half of the clocks are
/// wrong, all nodes read nearly the same time.
///
/// The clocks of others run on by this node's monotonic clock. So if this node's own wall clock jumps, only
/// one of the clocks changes.
struct MeshTime: Sendable {
    private struct Clock {
        var member: NodeID
        /// The time of the clock when our monotonic clock was zero, in milliseconds since 1970.
        var origin: Int64
    }

    private var clocks: [Clock] = []
    /// The place in a full list that is replaced next.
    private var turn = 0

    /// Together with this node's clock the number is odd, so the median is one of the clocks.
    static let clocksMax = 14

    /// Takes the wall clock that a member sent in an ack. Only its newest one counts.
    mutating func note(_ minutes: UInt32, of member: NodeID, at now: Instant) {
        let clock = Clock(member: member, origin: Self.origin(of: minutes, at: now))
        if let place = clocks.firstIndex(where: { $0.member == member }) {
            clocks[place] = clock
        } else if clocks.count < Self.clocksMax {
            clocks.append(clock)
        } else {
            clocks[turn] = clock
            turn = (turn + 1) % Self.clocksMax
        }
    }

    /// The median of the clocks. If their number is even, it is the earlier of the two in the middle.
    /// Dropping a tombstone late costs memory, but dropping it early may bring a member back.
    func reading(at now: Instant, own wall: WallTime) -> WallTime {
        var origins = clocks.map(\.origin)
        origins.append(Self.origin(of: Self.minutes(of: wall), at: now))
        origins.sort()
        let median = origins[(origins.count - 1) / 2] + Self.milliseconds(now)
        return WallTime(milliseconds: UInt64(max(0, median)))
    }

    /// Differences up to this are not reported. The clocks come in whole minutes.
    private static let toleranceMinutes = 2

    /// The clocks that differ from the median, and by how many minutes they are ahead. Two clocks alone do not
    /// show which of them is wrong.
    func wrongClocks(own: NodeID, _ wall: WallTime, at now: Instant) -> [(node: NodeID, minutesAhead: Int)] {
        guard clocks.count >= 2 else { return [] }
        let all = clocks + [Clock(member: own, origin: Self.origin(of: Self.minutes(of: wall), at: now))]
        let median = all.map(\.origin).sorted()[(all.count - 1) / 2]
        return all.compactMap { clock in
            let minutes = Int((Double(clock.origin - median) / 60_000).rounded())
            return minutes.magnitude > Self.toleranceMinutes ? (clock.member, minutes) : nil
        }
    }

    /// Minutes since 1970. A time beyond 32 bits (the year 10136) gives their maximum.
    static func minutes(of wall: WallTime) -> UInt32 {
        UInt32(clamping: wall.milliseconds / 60_000)
    }

    private static func origin(of minutes: UInt32, at now: Instant) -> Int64 {
        Int64(minutes) * 60_000 - milliseconds(now)
    }

    private static func milliseconds(_ now: Instant) -> Int64 { Int64(now.nanoseconds / 1_000_000) }
}
