import GossipCore

/// Decides when a shard is taken from a bot that is not connected, and which spare gets it (docs/shard-states.md, INV-16).
/// It only ends leases. The shard is free when its bot says so or the lease expires, so INV-3 does not depend on it.
struct Failover: Sendable {
    struct Spare: Hashable, Sendable {
        var place: BotPlace
        var abilities: BotAbilities
        /// Tells bots without an instance apart; zero if nothing does.
        var waiter: UInt32 = 0

        /// A bot is listed again when its abilities change, or when it asks at another node.
        fileprivate var identity: Spare {
            let isKnown = place.instance != 0 || waiter != 0
            let node = isKnown ? NodeID(high: 0, low: 0) : place.node
            return Spare(place: BotPlace(node: node, instance: place.instance), abilities: [], waiter: waiter)
        }
    }

    /// Whether most shards fail together. Then the cause is not one bot.
    private(set) var isMassFailure = false
    /// They outlive the lease, because a refused bot usually exits.
    private var fatalCodes: [Int: (code: CloseCode, at: Instant)] = [:]
    /// When each bot last asked for a shard in vain.
    private var spares: [Spare: Instant] = [:]
    /// The last bot that each shard was granted to.
    private var grantees: [Int: Spare] = [:]
    /// When a shard was last taken from each bot.
    private var failures: [BotPlace: Instant] = [:]
    /// How often each shard was moved since it was last connected.
    private var moves: [Int: Int] = [:]
    /// Shards that were taken away, and until when the best spare is waited for.
    private var vacated: [Int: Instant] = [:]

    /// Spares ask at least every 2 s, and a running `exec` every 10 s for a further shard.
    private static let spareLife = Instant.Span.seconds(15)
    private static let eagerSpareLife = Instant.Span.seconds(5)
    private static let reportLife = Instant.Span.seconds(3)
    private static let failureMemory = Instant.Span.seconds(3_600)

    var fatalCode: CloseCode? { fatalCodes.min { $0.key < $1.key }?.value.code }

    var withoutShards: Failover {
        var rest = Failover()
        (rest.spares, rest.failures) = (spares, failures)
        return rest
    }

    /// How many spares wait at each node.
    func spareCounts(at now: Instant) -> [NodeID: Int] {
        let waiting = spares.lazy.filter { now - $0.value < Self.eagerSpareLife }
            .map { ($0.key.identity, (at: $0.value, node: $0.key.place.node)) }
        return Dictionary(waiting) { $0 < $1 ? $1 : $0 }.values.reduce(into: [:]) {
            $0[$1.node, default: 0] += 1
        }
    }

    func wasVacated(_ shard: Int) -> Bool { vacated[shard] != nil }

    mutating func onBeat(_ state: GatewayState?, of shard: Int, at now: Instant) {
        if let code = state?.closeCode {
            fatalCodes[shard] = code.isFatal ? (code, now) : nil
        } else if state == .connected {
            fatalCodes[shard] = nil
            moves[shard] = nil
        } else if state == nil, let fatal = fatalCodes[shard], now - fatal.at > .seconds(120) {
            fatalCodes[shard] = nil
        }
    }

    mutating func onSpare(_ bot: Spare, at now: Instant) {
        if spares.count < PoolSize.shardsMax { spares[bot] = now }
    }

    mutating func onGrant(of shard: Int, to bot: Spare) {
        spares[bot] = nil
        vacated[shard] = nil
        grantees[shard] = bot
    }

    /// The grant came too late for its bot, which is about to ask again. A spare that has failed must not get there first.
    mutating func onGiveBack(of shard: Int, at now: Instant) {
        if let bot = grantees.removeValue(forKey: shard) { onSpare(bot, at: now) }
    }

    /// Whether a spare with a better record, and with the `needed` abilities, is about to ask for a shard.
    func prefersAnother(to bot: Spare, needing needed: BotAbilities, _ leases: LeaseTable, at now: Instant)
        -> Bool
    {
        guard bot.abilities.contains(.lastResort) || vacated.keys.contains(where: leases.isFree) else {
            return false
        }
        let own = record(of: bot)
        return spares.contains {
            now - $1 < Self.eagerSpareLife && $0.abilities.contains(needed) && record(of: $0) < own
        }
    }

    /// Lower is better. Only the bot's own word tells unnamed bots at one node apart, and outlives a coordinator.
    private func record(of bot: Spare) -> (admitted: Int, own: Instant, atNode: Instant) {
        (
            bot.abilities.contains(.lastResort) ? 1 : 0,
            bot.place.instance == 0 ? .zero : failures[bot.place] ?? .zero,
            failures.lazy.filter { $0.key.node == bot.place.node }.map(\.value).max() ?? .zero
        )
    }

    /// Ends the leases of bots that have failed for too long.
    /// - Parameter patience: `--move-after`; nil if nothing may move.
    /// - Returns: their shards.
    mutating func review(
        _ leases: inout LeaseTable, _ backoff: IdentifyBackoff, patience: Instant.Span?, at now: Instant
    ) -> [Int] {
        spares = spares.filter { now - $1 < Self.spareLife }
        failures = failures.filter { now - $1 < Self.failureMemory }
        vacated = vacated.filter { now < $1 }
        let reporting = leases.held.filter { leases[$0]?.health.gateway != nil }
        let failing = reporting.compactMap { leases[$0] }.filter { lease in
            let isInLine = lease.health.gateway == .starting && lease.health.isWaiting(at: now)
            return lease.health.isDark && (!isInLine || lease.health.isSlowed)
        }
        isMassFailure = failing.count >= 2 && failing.count * 2 > reporting.count
        guard !isMassFailure, let patience else {
            // When Discord is back, the last shards to reconnect get their full time.
            for lease in failing { leases.update(lease.session.shard) { $0.health.restartClock() } }
            return []
        }
        var ended: [Int] = []
        for lease in failing where isDue(lease, backoff, patience, at: now) {
            let shard = lease.session.shard
            leases.end(shard, deadline: lease.deadline)
            if let bot = lease.bot { failures[bot] = now }
            moves[shard, default: 0] += 1
            vacated[shard] = lease.deadline + Self.spareLife
            ended.append(shard)
        }
        return ended
    }

    private func isDue(_ lease: Lease, _ backoff: IdentifyBackoff, _ patience: Instant.Span, at now: Instant)
        -> Bool
    {
        let (shard, health) = (lease.session.shard, lease.health)
        // Without a recent beat the state may be out of date, as while the bot's node restarts.
        guard fatalCodes[shard] == nil, let heardAt = lease.heardAt, now - heardAt < Self.reportLife else {
            return false
        }
        let hasSpare = spares.count > vacated.count
        if hasSpare, health.isSlowed,
            spares.keys.contains(where: {
                $0.place != lease.bot && !$0.abilities.contains(.lastResort)
                    && backoff.delay(of: shard, for: $0.place, at: now) == nil
            })
        {
            return true
        }
        // A bot's set-up can be slow, and a snapshot can be two heartbeats old. Doubling ends futile moves.
        let factor =
            (health.isStarting ? 4 : health.isFromSnapshot ? 2 : 1) << min(moves[shard] ?? 0, 6)
        guard health.darkFor >= patience * factor else { return false }
        // A restart helps a hung bot even without a spare.
        if case .hung = health.gateway { return true }
        return hasSpare
    }
}
