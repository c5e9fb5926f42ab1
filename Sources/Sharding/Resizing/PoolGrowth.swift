import GossipCore

/// Decides when a pool grows by itself, as `--grow-to` allows.
struct PoolGrowth: Sendable {
    /// The pool must be too small for ten minutes, because Discord's answers and the reports of bots can jump.
    static let patience = Instant.Span.seconds(600)
    private static let period = Instant.Span.seconds(10)

    /// Since when the pool is too small.
    private var since: Instant?
    private var lookedAt: Instant?
    /// The size of the pool and its delay, if it lacked shards at the last look outside a resize.
    private var lag: (shards: Int, delay: UInt64)?
    private var trial: GrowthTrial?

    func isDue(at now: Instant) -> Bool { lookedAt.map { now - $0 >= Self.period } ?? true }

    /// - Returns: whether the trial has changed.
    mutating func adopt(_ record: PoolRecord) -> Bool { exchange(&trial, with: record.growthTrial) != trial }

    /// Finds out whether a growth has helped, whoever began it.
    mutating func judge(_ record: inout PoolRecord, _ load: PoolLoad) {
        guard let shards = record.size?.shards else { return }
        if let (former, delay) = lag, former < shards, record.growthTrial?.shards != UInt64(shards) {
            record.growthTrial = GrowthTrial(
                from: former, to: shards, delay: delay, guilds: record.guilds ?? 0)
        }
        // Other clients average their delay over minutes, and keep it through a resize.
        guard record.formerShards == nil, !load.hosts.isEmpty, let delay = load.delay else { return }
        lag = load.lacksShards ? (shards, delay) : nil
        guard let trial = record.growthTrial else { return }
        let hasHelped = !trial.hasFailed && delay < max(trial.delayMax, SessionReport.slowDelay)
        record.growthTrial?.hasFailed = true
        if hasHelped || trial.shards != shards || record.guilds ?? 0 > trial.guildsMax {
            record.growthTrial = nil
        }
    }

    /// - Parameter limit: the largest number of shards; nil if an operator decides.
    /// - Returns: the number to change to now.
    mutating func next(
        _ record: PoolRecord, limit: Int?, _ leases: LeaseTable, _ room: HostRoom?, _ load: PoolLoad,
        at now: Instant
    ) -> Int? {
        lookedAt = now
        guard let limit, let size = record.size, record.formerShards == nil, leases.isRead else {
            since = nil
            return nil
        }
        let reports = (0..<leases.reach).lazy.compactMap { leases[$0]?.report }
        let lags = load.lacksShards && record.growthTrial == nil
        let wished = size.wished(recommended: record.discord?.recommendedShards, reports, lags: lags)
        let limits = ShardLimits(size, record.discord, leases)
        let jointMax = room?.withoutSteps == 0 ? room?.shardsMax(isJoint: true) ?? 0 : 0
        // A small step would not show whether more shards shorten the delay.
        let steps =
            Array(stride(from: lags ? min(2 * size.shards, limit) : 0, through: wished, by: -1))
            + stride(from: wished, through: limit, by: 1)
        let next =
            steps.first {
                ($0 % size.shards == 0 || $0 <= jointMax) && limits.refusal(of: $0) == nil
                    && ResizeReply(refusing: $0, .live, current: size.shards, former: nil) == nil
                    && load.shortage(growingFrom: size.shards, to: $0, isLive: lags || $0 % size.shards != 0)
                        == nil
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
    package var hasSlowLoop: Bool { loopDelay.map { $0 >= Self.slowDelay } ?? false }
    fileprivate static let slowDelay: UInt64 = 500_000
}

extension PoolSize {
    /// The most guilds that Discord lets one shard have.
    package static let guildsPerShardMax: UInt64 = 2_500
    /// Discord treats a bot with more guilds as a large one.
    static let largeBotGuilds: UInt64 = 150_000

    /// How many shards the pool should have: what Discord recommends, and a quarter more if one of them has too much to do.
    package func wished(recommended: Int?, _ reports: some Sequence<SessionReport>, lags: Bool) -> Int {
        let isOverloaded = lags || reports.contains(where: \.hasFullShard)
        return max(shards, recommended ?? 0, isOverloaded ? shards + (shards + 3) / 4 : 0)
    }

    /// The next number of shards that is at least `wished`. Only to a multiple do the shards move one by one.
    package func multiple(for wished: Int) -> Int { (wished + shards - 1) / shards * shards }
}
