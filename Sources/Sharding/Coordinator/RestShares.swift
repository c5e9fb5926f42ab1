import GossipCore

/// What a process says of Discord's global limit, in requests a second.
package struct RestDemand: Hashable, Sendable {
    package static let limits = 1...100_000

    /// For the whole bot.
    package let limit: Int
    package let demand: Int

    /// - Returns: nil unless the limit is one of `limits`.
    package init?(limit: UInt64, demand: UInt64) {
        guard Self.limits.contains(Int(clamping: limit)) else { return nil }
        (self.limit, self.demand) = (Int(limit), Int(min(demand, limit)))
    }
}

/// Divides Discord's global limit among the processes of a bot (docs/bots/rest-limits.md). A process learns its share only when it beats, so
/// it gets no more than the others have been told to leave. Shares are in hundredths of a request a second.
struct RestShares: Sendable {
    private struct Process: Sendable {
        var shard: Int
        var wish: RestDemand
        /// What it should have, and what it was told.
        var target = 0
        var share = 0
    }

    private var processes: [ProcessID: Process] = [:]
    private var given = 0
    private var limit = 0
    /// What an idle process gets even if nothing is left.
    private var floor = 0
    private var plannedAt = Instant.zero
    /// Until then bots keep the shares of a former coordinator, since not all demands are known.
    private let startsAt: Instant

    /// The first and the last of a series of beats whose demand cannot be met.
    private var shortage: (since: Instant, last: Instant)?
    /// Whether requests have been waiting for longer than a burst explains.
    private(set) var isExhausted = false

    private static let whole = 100
    /// A process beats at least every 5 s.
    private static let shortageGap = Instant.Span.seconds(6)
    /// A burst counts in the demand for 5 s, and other processes may take 10 s to give up their shares.
    private static let shortagePatience = Instant.Span.seconds(30)

    init(startsAt: Instant) { self.startsAt = startsAt }

    /// - Parameter holds: whether a process still has a shard.
    /// - Returns: nil if the process is to keep its share.
    mutating func share(
        of key: ProcessID, on shard: Int, _ wish: RestDemand, at now: Instant,
        holds: (ProcessID, Int) -> Bool
    ) -> Int? {
        var process = processes[key] ?? Process(shard: shard, wish: wish)
        (process.shard, process.wish) = (shard, wish)
        processes[key] = process
        // A plan sorts all processes, so a large bot gets fewer.
        if process.target == 0 || now - plannedAt >= .milliseconds(processes.count) {
            processes = processes.filter { $0.key == key || holds($0.key, $0.value.shard) }
            plan()
            plannedAt = now
        }
        guard now >= startsAt, let target = processes[key]?.target else { return nil }
        let share = Self.usable(max(min(target, limit - given + process.share), min(target, floor)))
        given += share - process.share
        processes[key]?.share = share
        // A demand is cut to the limit, so a single process can get all of that and still wait.
        if wish.demand * Self.whole > max(target, Self.whole) || wish.demand == wish.limit {
            shortage = (shortage?.since ?? now, now)
        }
        return share
    }

    /// - Returns: whether `isExhausted` has changed.
    mutating func review(at now: Instant) -> Bool {
        if let last = shortage?.last, now - last > Self.shortageGap { shortage = nil }
        let hasLasted = shortage.map { $0.last - $0.since >= Self.shortagePatience } ?? false
        return exchange(&isExhausted, with: hasLasted) != hasLasted
    }

    /// Small demands are met, and the large ones get equal parts of the rest. Half of what nobody wants is spread, for bursts.
    /// The other half stays free for the next process that gets busy.
    private mutating func plan() {
        given = processes.values.reduce(0) { $0 + $1.share }
        limit = (processes.values.map(\.wish.limit).min() ?? 0) * Self.whole
        floor = max(min(Self.whole, limit / 2 / processes.count), 1)
        let wishes = processes.map { (want: $0.value.wish.demand * Self.whole + floor, key: $0.key) }
            .sorted { $0 < $1 }
        let bonus = max(limit - wishes.reduce(0) { $0 + $1.want }, 0) / 2 / wishes.count
        var left = limit
        for (place, (want, key)) in wishes.enumerated() {
            let target = Self.usable(max(min(want + bonus, left / (wishes.count - place)), 1))
            processes[key]?.target = target
            left -= target
        }
    }

    /// An adapter counts whole requests in a second, or seconds for one request.
    private static func usable(_ share: Int) -> Int { share < whole ? share : share / whole * whole }
}
