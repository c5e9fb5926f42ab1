import Sharding

/// Holds each outage of a shard to the bound of its cause (INV-16, docs/internals/invariants.md). The time only counts while the
/// conditions of the bounds hold. Times are seconds.
struct LivenessBounds {
    private struct Outage {
        /// When the bound began.
        var since: Double
        var bound: Double
        var cause: String
        /// The other shards that were dark meanwhile.
        var rivals: Set<Int> = []

        /// How many turns may come first: those of its own bucket, or those that a shard of an earlier round waits for.
        /// Other buckets count because Discord asks that shards start in order, round by round (docs/internals/identifies.md).
        func turns(before shard: Int, buckets: Int) -> Int {
            rivals.map { rival in
                let queue = rivals.count { $0 % buckets == rival % buckets }
                return rival % buckets == shard % buckets
                    ? queue : rival / buckets < shard / buckets ? queue - 1 : 0
            }.max() ?? 0
        }

        /// After a change of coordinator, a further fault, or a time in which no bound held.
        mutating func beginAnew(at now: Double, _ cause: String) {
            (since, self.cause) = (now, cause)
            if bound <= LivenessBounds.lease { bound = LivenessBounds.takeover + LivenessBounds.lease }
        }
    }

    private static let lease = 80.0
    private static let takeover = 15.0
    private static let turn = 6.0

    private var outages: [Int: Outage] = [:]
    /// The bot that last served each shard.
    private var servers: [Int: (bot: Int, isShort: Bool)] = [:]
    /// When each bot last had a fault.
    private var faultyAt: [Int: Double] = [:]
    /// `GatewayBot.life` of the bots that served a shard when the link between two regions was last whole.
    private var livesBeforeCut: [Int?] = []
    private var coordinator: (host: Int, boot: Int32)?
    private var coordinatorLostAt = -Double.infinity

    /// Call it after each step.
    /// - Returns: the violation, if there is one.
    mutating func observe(_ world: ProductWorld) -> String? {
        let now = world.now
        let boots = world.mesh.hosts.map(\.boots)
        let present = world.coordinator.map { (host: $0, boot: boots[$0]) }
        if let coordinator, present.map({ $0 != coordinator }) ?? true { coordinatorLostAt = now }
        coordinator = present
        for bot in world.bots.indices {
            if world.bots[bot].fault != nil { faultyAt[bot] = now }
            guard let shard = world.bots[bot].serves else { continue }
            servers[shard.number] = (bot, world.bots[bot].run?.isShort == true)
        }
        var dark: [Int] = []
        for shard in 0..<world.shards {
            if world.darkSince(shard) == nil { outages[shard] = nil } else { dark.append(shard) }
        }
        let lives = world.bots.map { $0.serves == nil ? nil : $0.life }
        if world.cutRegions.isEmpty {
            livesBeforeCut = lives
        } else if let bot = livesBeforeCut.indices.first(where: {
            livesBeforeCut[$0] ?? world.bots[$0].life != world.bots[$0].life
        }) {
            return "INV-16: bot \(bot) has lost its shard in a cut between two regions"
        }
        for shard in dark {
            var outage = outages[shard].map { update($0, of: shard, world) } ?? begin(shard, world)
            if !Self.conditionsHold(for: shard, dark: dark, world) {
                outage.beginAnew(at: now, "its conditions returned")
            }
            outage.rivals.formUnion(dark.filter { $0 != shard })
            outages[shard] = outage
            let bound = outage.bound + Self.turn * Double(outage.turns(before: shard, buckets: world.buckets))
            if now - outage.since > bound {
                return "INV-16: shard \(shard) has no bot \(bound) s after \(outage.cause)"
            }
        }
        return nil
    }

    private func begin(_ shard: Int, _ world: ProductWorld) -> Outage {
        let since = world.darkSince(shard) ?? world.now
        guard let (bot, isShort) = servers[shard] else {
            return Outage(since: world.now, bound: Self.lease, cause: "the start")
        }
        let host = world.hosts[world.bots[bot].host]
        let hasTakeover = world.now - coordinatorLostAt <= Self.takeover
        if isShort, !host.reachesMajority {
            return Outage(since: since, bound: hasTakeover ? 20 : 15, cause: "the loss of its host")
        }
        var outage = Outage(since: since, bound: Self.lease, cause: "the loss of its lease")
        if let fault = world.bots[bot].fault?.kind {
            (outage.bound, outage.cause) = (fault.bound, "the fault \(fault)")
        } else if !isShort, world.now - max(host.lackedMajorityAt, faultyAt[bot] ?? 0) > Self.lease {
            return Outage(since: since, bound: -.infinity, cause: "a healthy bot lost it")
        }
        if hasTakeover { outage.beginAnew(at: since, "a change of coordinator") }
        return outage
    }

    private func update(_ outage: Outage, of shard: Int, _ world: ProductWorld) -> Outage {
        var outage = outage
        let now = world.now
        if coordinatorLostAt == now { outage.beginAnew(at: now, "a change of coordinator") }
        if world.lastFaultAt > outage.since { outage.beginAnew(at: world.lastFaultAt, "a further fault") }
        for bot in world.bots where bot.run?.shard.number == shard && bot.run?.grantedAt == now {
            // It was never tried if it has had no lease since its fault, as with the idle places of a broken process.
            guard let fault = bot.fault, bot.heldAt < fault.since else { continue }
            outage.bound = max(outage.bound, fault.kind.bound)
            outage.beginAnew(at: now, "its grant to a broken spare")
        }
        return outage
    }

    /// A majority, a healthy bot for the shard that reaches it, and no sign of an outage of Discord. No run spends its
    /// identifies.
    private static func conditionsHold(for shard: Int, dark: [Int], _ world: ProductWorld) -> Bool {
        let hosts = world.hosts
        var (hasBot, needsMove) = (false, false)
        for bot in world.bots {
            let isHolder = bot.run?.shard.number == shard
            if isHolder, let fault = bot.fault, fault.kind != .hangs { needsMove = true }
            if bot.fault == nil, isHolder || bot.run == nil, hosts[bot.host].reachesMajority { hasBot = true }
        }
        return hasBot && !(needsMove && looksLikeOutage(dark, world))
    }

    /// Whether most shards are cut off, and the cause cannot be seen to be one process or one host.
    private static func looksLikeOutage(_ dark: [Int], _ world: ProductWorld) -> Bool {
        let holders = world.bots.filter { $0.run != nil }
        let cut = holders.filter { $0.serves == nil && $0.fault?.kind != .hangs }
        let count = dark.count - holders.count { $0.fault?.kind == .hangs }
        guard count >= 2, count * 2 > Set(holders.compactMap(\.run?.shard.number)).count else { return false }
        let isOneCluster = cut.first?.cluster != nil && Set(cut.map(\.cluster)).count == 1
        return !(Set(cut.map(\.host)).count == 1 && (isOneCluster || holders.contains { $0.serves != nil }))
    }
}
