import GossipCore

/// Tells bots apart as far as a coordinator can: by their node, and by the hash of their instance if they have one.
struct BotPlace: Hashable, Sendable {
    var node: NodeID
    var instance: UInt64
}

/// Slows down a shard that identifies again and again, so that it cannot spend the budget of the others
/// (docs/internals/identifies.md, Crash loops).
struct IdentifyBackoff: Sendable {
    /// The identifies of a shard since it last ran stably.
    private struct Streak: Sendable {
        var count = 0
        var last: (bot: BotPlace, at: Instant)
        /// How often the shard went back to a bot that had tried before.
        var returns = 0
        /// Whether Discord gave a fatal close code, so that another bot would do no better.
        var isRefused = false
        var pause = Instant.Span.zero
        var bots: Set<BotPlace> = []
    }

    private var streaks: [Int: Streak] = [:]
    /// Whether the rest of the budget is kept for the shards that do not loop.
    private var isRationed = false

    // A day of one loop takes 5 free identifies, 29 while the pause grows, 42 at the longest pause, and 15 by other bots:
    // 91 of 1,000.
    private static let freeTries = 5
    private static let pauseMin = Instant.Span.seconds(10)
    private static let refusedPauseMin = Instant.Span.seconds(20)
    private static let pauseMax = Instant.Span.seconds(1_800)
    private static let botsMax = 8
    private static let stableSpan = Instant.Span.seconds(300)

    func hasRestarted(_ shard: Int) -> Bool { streaks[shard]?.count ?? 0 >= 2 }

    /// Whether the shard has tried so often that others go first.
    func isRetrying(_ shard: Int) -> Bool { streaks[shard]?.count ?? 0 >= 3 }

    /// How long this bot must wait before it identifies the shard. Another bot than the last may be healthy, so a few go at once.
    func delay(of shard: Int, for bot: BotPlace, at now: Instant) -> Instant.Span? {
        guard let streak = streaks[shard], streak.pause > .zero,
            streak.isRefused || streak.last.bot == bot
                || (streak.bots.contains(bot) ? streak.returns : streak.bots.count) >= Self.botsMax
        else { return nil }
        let end = streak.last.at + (isRationed ? Self.pauseMax * 4 : streak.pause)
        return now < end ? end - now : nil
    }

    /// The shards that are slowed down, in order.
    var loops: [PoolHealth.Loop] {
        streaks.filter { $0.value.count > Self.freeTries }.sorted { $0.key < $1.key }
            .map { PoolHealth.Loop(shard: $0, node: $1.last.bot.node) }
    }

    mutating func onIdentify(of shard: Int, by bot: BotPlace, at now: Instant) {
        var streak = streaks[shard] ?? Streak(last: (bot, now))
        streak.count += 1
        if streak.last.bot != bot, streak.bots.contains(bot) { streak.returns += 1 }
        streak.last = (bot, now)
        if streak.bots.count < Self.botsMax { streak.bots.insert(bot) }
        if streak.count >= Self.freeTries || streak.isRefused {
            streak.pause = min(max(streak.pause * 6 / 5, Self.pauseMin), Self.pauseMax)
        }
        streaks[shard] = streak
    }

    /// The shard's last turn was given back unused.
    mutating func onUnusedTurn(of shard: Int) {
        guard var streak = streaks[shard] else { return }
        streak.count -= 1
        if !streak.isRefused {
            streak.pause = streak.count < Self.freeTries ? .zero : max(streak.pause * 5 / 6, Self.pauseMin)
        }
        streaks[shard] = streak.count > 0 || streak.isRefused ? streak : nil
    }

    /// The shard was moved to a bot that has not failed. So that is another one, even if neither has a name.
    mutating func onReplacement(of shard: Int) {
        if streaks[shard]?.last.bot.instance == 0 { streaks[shard]?.last.bot.instance = .max }
    }

    /// An operator's restart is no crash, and may bring a repair.
    mutating func onRelease(of shard: Int) { streaks[shard] = nil }

    mutating func onBeat(_ state: GatewayState?, of shard: Int) {
        guard var streak = streaks[shard] else { return }
        if state?.closeCode?.isFatal == true {
            (streak.isRefused, streak.pause) = (true, max(streak.pause, Self.refusedPauseMin))
            streaks[shard] = streak
        } else if state == .connected, streak.isRefused {
            // The cause is repaired, for the other shards too.
            streaks = streaks.filter { !$0.value.isRefused }
        }
    }

    /// Ends the streaks of shards that run stably, and decides on rationing.
    /// - Parameter budget: the identifies of a day, and how many of them can still be given out.
    mutating func review(
        _ leases: LeaseTable, shards: Int, budget: (total: UInt64, available: UInt64)?, at now: Instant
    ) {
        streaks = streaks.filter { shard, streak in
            guard let lease = leases[shard], let heardAt = lease.seat.heardAt else {
                return now - streak.last.at < Self.pauseMax * 8
            }
            return heardAt - max(streak.last.at, lease.health.waitsUntil) < Self.stableSpan
                || lease.health.isDark
        }
        let share = UInt64(max(shards - loops.count, 0) * Self.freeTries)
        isRationed = budget.map { $0.available <= min($0.total / 4, max(share, $0.total / 10)) } ?? false
    }
}
