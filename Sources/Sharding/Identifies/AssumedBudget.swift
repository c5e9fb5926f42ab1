import GossipCore

/// The identifies of a pool whose limit Discord has not told. Discord's day may begin at any time, so this is a sliding
/// window: an identify counts for 24 full hours after the one in which it was taken.
struct AssumedBudget: Hashable, Sendable {
    private(set) var total: UInt64 = 0
    /// The current hour, counted from 1970.
    private var hour: UInt64 = 0
    /// By hour, the current one last.
    private var spent = [UInt64](repeating: 0, count: hours)

    private static let hours = 25
    private static let hourMilliseconds: UInt64 = 3_600_000

    /// Discord's documented limit: 1,000, and for large bots 5 for each 1,000 guilds, but at least 2,000. A shard counts as
    /// 1,000 guilds, so that any pool can start five times a day.
    static func limit(shards: Int, guilds: UInt64) -> UInt64 {
        max(guilds > PoolSize.largeBotGuilds ? 2_000 : 1_000, 5 * UInt64(shards), guilds / 200)
    }

    var left: UInt64 { total - min(total, spent.reduce(0, +)) }

    /// When the oldest identifies stop counting.
    var refillAt: WallTime {
        let oldest = spent.firstIndex { $0 > 0 } ?? Self.hours - 1
        return WallTime(milliseconds: (hour + UInt64(oldest) + 1) * Self.hourMilliseconds)
    }

    /// - Parameter elapsed: the time since the last call, if the monotonic clock tells it. A wall clock that steps further
    ///   brings no identifies back.
    mutating func advance(to time: WallTime, total: UInt64, elapsed: Instant.Span? = nil) {
        self.total = total
        let next = time.milliseconds / Self.hourMilliseconds
        // A clock that wavers around the full hour must not pass it twice.
        guard next + 1 != hour else { return }
        let hoursMax = elapsed.map { min(Int($0.seconds / 3_600) + 1, Self.hours) } ?? Self.hours
        let passed = min(Int(clamping: next - min(next, hour)), hoursMax)
        spent = Array(spent.dropFirst(passed)) + Array(repeating: 0, count: passed)
        hour = next
    }

    mutating func spend(_ count: UInt64) { spent[Self.hours - 1] += count }
}

/// `total, hour, 25 counts: varint`
extension AssumedBudget {
    func write(to writer: inout PayloadWriter) {
        for number in [total, hour] + spent { writer.varint(number) }
    }

    init?(from reader: inout PayloadReader) {
        let numbers = (0..<Self.hours + 2).compactMap { _ in reader.varint() }
        guard numbers.count == Self.hours + 2, numbers[1] < 1 << 31 else { return nil }
        (total, hour, spent) = (numbers[0], numbers[1], Array(numbers.dropFirst(2)))
    }
}
