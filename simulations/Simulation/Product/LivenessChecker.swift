/// The checker of INV-16: no guild is without a connected bot for longer than the bound. It sees what Discord sees, and also
/// checks INV-3 and Discord's limits on identifies. Times are seconds.
struct LivenessChecker {
    /// Guilds are told apart by their id modulo this. It is a multiple of every pool's size.
    static let guilds = 24

    var violation: String?
    var bound = Double.infinity
    /// Discord allows a large bot more.
    var identifiesMax = 1_000
    /// A shard without a healthy spare, for which no bound holds.
    var excused: ShardChecker.Shard?

    private(set) var isAllServed = false
    /// The identifies of the last 24 hours.
    private(set) var identifies: [(shard: Int, at: Double)] = []
    private var servedAt = [Double](repeating: 0, count: guilds)

    /// The guilds without a bot, a bit for each, and when each last had one.
    private var darkGuilds = UInt32.max
    private var handledAt = [Double](repeating: 0, count: guilds)

    /// Since when a guild of this shard has had no bot, excused or not.
    func darkSince(_ shard: ShardChecker.Shard) -> Double? {
        guard darkGuilds != 0 else { return nil }
        return stride(from: shard.number, to: Self.guilds, by: shard.count)
            .filter { darkGuilds & 1 << $0 != 0 }.map { handledAt[$0] }.min()
    }

    mutating func observe(_ bots: [GatewayBot], at now: Double) {
        var seen: UInt32 = 0
        darkGuilds = 1 << Self.guilds - 1
        for bot in bots.indices {
            guard let shard = bots[bot].serves else { continue }
            for guild in stride(from: shard.number, to: Self.guilds, by: shard.count) {
                if seen & 1 << guild != 0 { fail("INV-3: guild \(guild) has two bots", now) }
                seen |= 1 << guild
                guard bots[bot].fault?.kind != .hangs else { continue }
                (servedAt[guild], handledAt[guild]) = (now, now)
                darkGuilds &= ~(1 << guild)
            }
        }
        if let excused {
            for guild in stride(from: excused.number, to: Self.guilds, by: excused.count) {
                servedAt[guild] = now
            }
        }
        let dark = now - (servedAt.min() ?? now)
        isAllServed = dark == 0
        if dark > bound { fail("INV-16: a guild has had no bot for over \(bound) s", now) }
    }

    mutating func onIdentify(_ shard: Int, buckets: Int, at now: Double) {
        if let last = identifies.last(where: { $0.shard % buckets == shard % buckets }), now - last.at < 5 {
            fail("pace: shards \(last.shard) and \(shard)", now)
        }
        identifies.removeAll { now - $0.at >= 86_400 }
        identifies.append((shard, now))
        if identifies.count > identifiesMax { fail("budget: over \(identifiesMax) identifies in a day", now) }
        if shard == excused?.number, identifies.count(where: { $0.shard == shard }) >= 100 {
            fail("budget: one crash loop took a tenth", now)
        }
    }

    mutating func fail(_ text: String, _ now: Double) { violation = violation ?? "\(text), at \(now) s" }
}
