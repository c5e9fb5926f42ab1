/// The numbers of shards that Discord accepts for a bot, by what its shards and Discord itself have told.
struct ShardLimits: Sendable {
    /// The guilds of each shard. One that does not report counts as the average.
    private let guilds: [UInt64]
    private let recommended: Int
    /// A large bot's number of shards must be a multiple of a number that Discord assigns. The API does not tell it, so it
    /// is taken to be `max_concurrency`, unless the recommendation contradicts that.
    let multiple: Int

    init(_ size: PoolSize, _ discord: GatewayInfo?, _ leases: LeaseTable) {
        self.init(size, discord) { leases[$0]?.report.guilds }
    }

    init(_ size: PoolSize, _ discord: GatewayInfo?, guildsOn: (Int) -> UInt64?) {
        // A bot reports no guilds until it has loaded them.
        let reported = (0..<size.shards).map { min(guildsOn($0) ?? 0, 100_000) }
        let average = reported.reduce(0, +) / UInt64(max(reported.count { $0 > 0 }, 1))
        guilds = reported.map { $0 > 0 ? $0 : average }
        recommended = discord?.recommendedShards ?? 0
        let buckets = discord?.buckets ?? size.buckets
        let isLarge = discord == nil ? guilds.reduce(0, +) > PoolSize.largeBotGuilds : buckets >= 16
        multiple = isLarge && (discord?.recommendedShards ?? size.shards) % buckets == 0 ? buckets : 1
    }

    var totalGuilds: UInt64 { guilds.reduce(0, +) }

    /// - Returns: nil if Discord would accept this number, as far as is known.
    func refusal(of shards: Int) -> ResizeReply? {
        if shards % multiple != 0 { return ResizeReply(.notAssignedMultiple, from: multiple, to: shards) }
        let fullest = fullest(of: shards)
        return fullest > PoolSize.guildsPerShardMax
            ? ResizeReply(.tooManyGuilds, from: Int(fullest), to: shards) : nil
    }

    private func fullest(of shards: Int) -> UInt64 {
        guard totalGuilds > 0 else {
            // Discord recommends a shard for about 1,000 guilds, and rounds up.
            return shards < guilds.count ? UInt64(max(recommended - multiple, 0) * 1_000 / shards) : 0
        }
        let counts = ShardCounts(current: shards, former: guilds.count)
        return (0..<counts.groups).map { group in
            counts.shards(of: group, below: guilds.count).reduce(0) { $0 + guilds[$1] }
                / UInt64(counts.size(of: group))
        }.max() ?? 0
    }
}
