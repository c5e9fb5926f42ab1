import GossipCore

/// The part of a coordinator that looks after liveness: it moves shards that are not connected, slows crash loops down, and
/// finds what operators must be told. Its state is in memory only.
struct PoolSupervisor: Sendable {
    var backoff = IdentifyBackoff()
    var failover = Failover()
    private(set) var health = PoolHealth()
    private var resizeWatch = ResizeWatch()
    private var reviewedAt = Instant.zero

    /// A review looks at all leases.
    private static let period = Instant.Span.milliseconds(500)

    func isDue(at now: Instant) -> Bool { now - reviewedAt >= Self.period }

    mutating func onGrant(of shard: Int, to bot: Spare) {
        if failover.wasVacated(shard), !bot.abilities.contains(.lastResort) {
            backoff.onReplacement(of: shard)
        }
        failover.onGrant(of: shard, to: bot)
    }

    /// Takes a spare out of the count at once, so that no action sees both its shard and the spare.
    /// - Returns: whether the count has changed.
    mutating func discountSpare(at node: NodeID) -> Bool {
        guard let place = health.sparePlaces.firstIndex(where: { $0.node == node }) else { return false }
        health.spares -= 1
        health.sparePlaces[place].count -= 1
        if health.sparePlaces[place].count == 0 { health.sparePlaces.remove(at: place) }
        return true
    }

    /// - Returns: the shards that need a repair.
    mutating func review(
        _ leases: inout LeaseTable, _ bots: inout Spares, _ resize: Resize, _ pacer: IdentifyPacer,
        _ budget: DailyBudget,
        _ discord: DiscordSchedule, _ standbys: StandbySummary,
        terms: ShardTerms, moveAfter: Instant.Span, at now: Instant
    ) -> [Int] {
        // Time in which this node could not act does not count against a bot.
        let span = min(now - reviewedAt, Self.period * 2)
        reviewedAt = now
        // A library may be ready only when all shards of its process have identified.
        let inLine = Set(
            leases.held.lazy.compactMap { [leases] in leases[$0] }.filter { $0.health.isInLine(at: now) }
                .map(\.report.process)
        ).subtracting([0])
        for shard in leases.held {
            leases.update(shard) {
                let isExcused = $0.health.gateway == .starting && inLine.contains($0.report.process)
                $0.health.pass(isExcused ? .zero : span, at: now)
            }
        }
        backoff.review(
            leases, shards: resize.counts.current, budget: budget.total.map { ($0, pacer.available ?? $0) },
            at: now)
        let failing = failover.review(
            &leases, &bots, backoff, patience: moveAfter > .zero && !pacer.isSpent ? moveAfter : nil, at: now)
        resizeWatch.review(
            resize, leases, standbys, identifies: pacer.available,
            patience: terms.promise + terms.grace + .seconds(50),
            at: now)
        let spares = bots.counts(at: now)
        let room = standbys.room == 0 ? [:] : bots.counts(ableTo: .succeed, at: now)
        // An earlier release sees only the first ones.
        let places = spares.sorted { (room[$1.key] ?? 0, $0.key) < (room[$0.key] ?? 0, $1.key) }
        health = PoolHealth(
            assumedBudget: budget.shown(pacer), fatalCode: failover.fatalCode,
            isMassFailure: failover.isMassFailure,
            refusedToken: discord.refused.min(), stall: resizeWatch.stall,
            loops: Array(backoff.loops.prefix(PoolHealth.loopsMax)), spares: spares.values.reduce(0, +),
            sparePlaces: places.map {
                PoolHealth.SparePlace(node: $0.key, count: $0.value, room: room[$0.key] ?? 0)
            }, standbys: standbys)
        return failing
    }
}
