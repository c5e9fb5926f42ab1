import GossipCore

/// The guilds of all shards of a pool. While a shard is not counted, it is at least the last complete total.
package struct GuildTotal: Hashable, Sendable {
    package var guilds: UInt64
    package var isComplete: Bool

    package init(guilds: UInt64, isComplete: Bool) { (self.guilds, self.isComplete) = (guilds, isComplete) }

    /// A bot beats every 5 s, and may miss one.
    private static let reportLife = Instant.Span.seconds(12)

    /// - Parameters:
    ///   - shards: nil during a resize, in which shards may share guilds.
    ///   - former: the last complete total.
    /// - Returns: nil if no bot has ever said how many guilds it has.
    init?(_ leases: LeaseTable, shards: Int?, former: UInt64?, at now: Instant) {
        var (sum, counted) = (UInt64(0), 0)
        for shard in 0..<(shards ?? 0) {
            guard let lease = leases[shard], lease.phase == .held, !lease.health.isDark,
                let guilds = lease.report.guilds, let heardAt = lease.seat.heardAt,
                now - heardAt < Self.reportLife
            else { continue }
            (sum, counted) = (sum + min(guilds, UInt64(UInt32.max)), counted + 1)
        }
        guard counted > 0 || former != nil else { return nil }
        isComplete = counted == shards
        guilds = isComplete ? sum : max(sum, former ?? 0)
    }
}
