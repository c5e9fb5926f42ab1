import GossipCore

/// Decides when a pool grows by itself, as `--grow-to` allows.
struct PoolGrowth: Sendable {
    /// The pool must be too small for ten minutes, because Discord's answers and the reports of bots can jump.
    static let patience = Instant.Span.seconds(600)
    private static let period = Instant.Span.seconds(10)

    /// Since when the pool is too small.
    private var since: Instant?
    private var lookedAt: Instant?

    /// - Parameter limit: the largest number of shards; nil if an operator decides.
    /// - Returns: the number to change to now.
    mutating func next(
        _ record: PoolRecord, limit: Int?, _ leases: LeaseTable, _ room: HostRoom?, at now: Instant
    ) -> Int? {
        guard let limit, let size = record.size, record.formerShards == nil, leases.isRead else {
            since = nil
            return nil
        }
        if let lookedAt, now - lookedAt < Self.period { return nil }
        lookedAt = now
        let reports = (0..<leases.reach).lazy.compactMap { leases[$0]?.report }
        let wished = size.wished(recommended: record.discord?.recommendedShards, reports)
        let limits = ShardLimits(size, record.discord, leases)
        let jointMax = room?.withoutSteps == 0 ? room?.shardsMax(isJoint: true) ?? 0 : 0
        let next =
            stride(from: wished, through: limit, by: 1).first {
                ($0 % size.shards == 0 || $0 <= jointMax) && limits.refusal(of: $0) == nil
                    && ResizeReply(refusing: $0, .live, current: size.shards, former: nil) == nil
            } ?? limit + 1
        // All shards identify then. As many identifies must be left for a restart of all bots.
        let isAffordable = record.identifiesLeft.map { $0 >= UInt64(2 * next) } ?? true
        guard wished > size.shards, next <= limit, isAffordable else {
            since = nil
            return nil
        }
        let since = self.since ?? now
        self.since = since
        return now - since >= Self.patience ? next : nil
    }
}

extension SessionReport {
    /// Whether the shard has over 80 % of the guilds that it can have.
    package var hasFullShard: Bool { guilds.map { $0 > PoolSize.guildsPerShardMax / 5 * 4 } ?? false }

    /// Whether the bot's event loop is half a second late on average. Then users wait for their answers.
    package var hasSlowLoop: Bool { loopDelay.map { $0 >= 500_000 } ?? false }
}

extension PoolSize {
    /// The most guilds that Discord lets one shard have.
    package static let guildsPerShardMax: UInt64 = 2_500
    /// Discord treats a bot with more guilds as a large one.
    static let largeBotGuilds: UInt64 = 150_000

    /// How many shards the pool should have: what Discord recommends, and a quarter more if one of them has too much to do.
    package func wished(recommended: Int?, _ reports: some Sequence<SessionReport>) -> Int {
        var (measured, slow) = (0, 0)
        var isOverloaded = false
        for report in reports {
            measured += report.loopDelay == nil ? 0 : 1
            slow += report.hasSlowLoop ? 1 : 0
            isOverloaded = isOverloaded || report.hasFullShard
        }
        // All shards have about as many guilds. So if few loops are slow, their hosts are, or the bot's code blocks them.
        isOverloaded = isOverloaded || slow > 0 && slow * 2 >= measured
        return max(shards, recommended ?? 0, isOverloaded ? shards + (shards + 3) / 4 : 0)
    }

    /// The next number of shards that is at least `wished`. Only to a multiple do the shards move one by one.
    package func multiple(for wished: Int) -> Int { (wished + shards - 1) / shards * shards }
}
