import GossipCore

/// Decides when a shard is taken from a bot that is not connected, and which spare gets it (docs/shard-states.md, INV-16).
/// It only ends leases. The shard is free when its bot says so or the lease expires, so INV-3 does not depend on it.
struct Failover: Sendable {
    struct Spare: Hashable, Sendable {
        var place: BotPlace
        var abilities: BotAbilities
        /// Tells bots without an instance apart; zero if nothing does.
        var waiter: UInt32 = 0
        /// nil unless it is a host with room for clusters.
        var claim: ClusterClaim?

        /// How many shards it could take.
        var shards: Int { claim.map { $0.room * $0.size } ?? 1 }

        /// A bot is listed again when its abilities change, or when it asks at another node.
        fileprivate var identity: Spare {
            let isKnown = place.instance != 0 || waiter != 0
            let node = isKnown ? NodeID(high: 0, low: 0) : place.node
            return Spare(place: BotPlace(node: node, instance: place.instance), abilities: [], waiter: waiter)
        }
    }

    /// Whether most shards fail together, and nothing shows that the cause is one process or one host.
    private(set) var isMassFailure = false
    /// They outlive the lease, because a refused bot usually exits.
    private var fatalCodes: [Int: (code: CloseCode, at: Instant)] = [:]
    /// When each bot last asked for a shard in vain.
    private var spares: [Spare: Instant] = [:]
    /// The last grant to a bot that nothing tells from others at its node. One of those may be about to ask again.
    private var lastUnnamed: (bot: Spare, at: Instant)?
    /// The last cluster for a host whose room grows with its load. Only its next claim shows whether it has more.
    private var lastElastic: (host: UInt64, at: Instant)?
    /// When a healthy bot has last given its shard back because the pool shrinks.
    private var stoppedAt: Instant?
    /// The last bot that each shard was granted to.
    private var grantees: [Int: Spare] = [:]
    /// How often that bot has come back under its name since the shard was last connected.
    private var returns: [Int: Int] = [:]
    /// When a shard was last taken from each bot.
    private var failures: [BotPlace: Instant] = [:]
    /// When a bot at each node last reported that its address is banned from the REST API.
    private var bans: [NodeID: Instant] = [:]
    /// How often each shard was moved since it was last connected.
    private var moves: [Int: Int] = [:]
    /// Shards that were taken away, and until when the best spare is waited for.
    private var vacated: [Int: Instant] = [:]

    /// Spares ask at least every 2 s, and a running `exec` every 4 s for a further shard; in release 0.4.0 every 10 s.
    private static let spareLife = Instant.Span.seconds(15)
    private static let eagerSpareLife = Instant.Span.seconds(5)
    /// A host repeats its claim at least once a second.
    private static let claimLife = Instant.Span.milliseconds(1_500)
    private static let reportLife = Instant.Span.seconds(3)
    private static let returnsMax = 4
    private static let failureMemory = Instant.Span.seconds(3_600)
    /// A spare makes no request that would show that a ban goes on.
    private static let banMemory = Instant.Span.seconds(600)

    var fatalCode: CloseCode? { fatalCodes.min { $0.key < $1.key }?.value.code }

    var withoutShards: Failover {
        var rest = Failover()
        (rest.spares, rest.failures, rest.bans) = (spares, failures, bans)
        return rest
    }

    /// How many spares wait at each node.
    func spareCounts(ableTo needed: BotAbilities = [], at now: Instant) -> [NodeID: Int] {
        let waiting = spares.lazy.filter { now - $0.value < Self.eagerSpareLife }
            .map {
                (
                    $0.key.identity,
                    (
                        at: $0.value, node: $0.key.place.node, can: $0.key.abilities.rawValue,
                        shards: $0.key.shards
                    )
                )
            }
        return Dictionary(waiting) { $0 < $1 ? $1 : $0 }.values.reduce(into: [:]) {
            if BotAbilities(rawValue: $1.can).contains(needed) { $0[$1.node, default: 0] += $1.shards }
        }
    }

    /// The spares that wait, each once.
    func waitingSpares(at now: Instant) -> [Spare] {
        let waiting = spares.lazy.filter { now - $0.value < Self.eagerSpareLife }.map {
            ($0.key.identity, $0)
        }
        return Dictionary(waiting) { ($0.value, $0.key.shards) < ($1.value, $1.key.shards) ? $1 : $0 }.values
            .map(\.key)
    }

    /// How many shards the spares could take.
    private var room: Int { spares.keys.reduce(0) { $0 + $1.shards } }

    /// Whether another `exec` than this one is asking for clusters, or is about to.
    func hasRoom(besides host: UInt64, at now: Instant) -> Bool {
        spares.contains { $0.claim.map { $0.host != host } == true && now - $1 < Self.claimLife }
            || lastElastic.map { $0.host != host && now - $0.at < Self.claimLife } == true
    }

    func wasVacated(_ shard: Int) -> Bool { vacated[shard] != nil }

    mutating func onBeat(_ state: GatewayState?, of shard: Int, at now: Instant) {
        if let code = state?.closeCode {
            fatalCodes[shard] = code.isFatal ? (code, now) : nil
        } else if state == .connected {
            fatalCodes[shard] = nil
            (moves[shard], returns[shard]) = (nil, nil)
        } else if state == nil, let fatal = fatalCodes[shard], now - fatal.at > .seconds(120) {
            fatalCodes[shard] = nil
        }
    }

    mutating func onSpare(_ bot: Spare, at now: Instant) {
        if bot.claim != nil, spares[bot] == nil { forget(bot) }
        if spares.count < PoolSize.shardsMax, bot.claim?.hasFailedTrial != true { spares[bot] = now }
    }

    /// A host has got a cluster, and is about to ask for the next one.
    mutating func onClaimServed(_ host: Spare, at now: Instant) {
        forget(host)
        if let claim = host.claim, claim.abilities.contains(.multiply) { lastElastic = (claim.host, now) }
        guard let claim = host.claim?.afterGrant, claim.room > 0 else { return }
        onSpare(
            Spare(place: host.place, abilities: host.abilities.union(claim.abilities), claim: claim), at: now)
    }

    /// The bot has become a standby.
    mutating func forget(_ bot: Spare) { spares = spares.filter { $0.key.identity != bot.identity } }

    mutating func onGrant(of shard: Int, to bot: Spare) {
        if let at = spares.removeValue(forKey: bot), bot.place.instance == 0, bot.waiter == 0 {
            lastUnnamed = (bot, at)
        }
        vacated[shard] = nil
        let isBack = bot.place.instance != 0 && grantees[shard]?.place == bot.place
        returns[shard] = isBack ? returns[shard, default: 0] + 1 : nil
        grantees[shard] = bot
    }

    /// The grant came too late for its bot, which is about to ask again. A spare that has failed must not get there first.
    mutating func onGiveBack(of shard: Int, at now: Instant) {
        if let bot = grantees.removeValue(forKey: shard) { onSpare(bot, at: now) }
    }

    /// A shrinking pool stops more healthy bots than it needs. They are about to ask again, and go before a spare that has failed.
    mutating func onStopToShrink(at now: Instant) { stoppedAt = now }

    /// Whether a spare with a better record, and with the `needed` abilities, is about to ask for a shard.
    func prefersAnother(to bot: Spare, needing needed: BotAbilities, _ leases: LeaseTable, at now: Instant)
        -> Bool
    {
        guard bot.abilities.contains(.lastResort) || vacated.keys.contains(where: leases.isFree) else {
            return false
        }
        if bot.abilities.contains(.lastResort), let stoppedAt, now - stoppedAt < Self.reportLife {
            return true
        }
        let own = record(of: bot)
        if let (other, at) = lastUnnamed, now - at < Self.reportLife,
            record(of: other).admitted < own.admitted,
            other.abilities.contains(needed)
        {
            return true
        }
        return spares.contains {
            now - $1 < Self.eagerSpareLife && $0.abilities.contains(needed) && record(of: $0) < own
                && $0.claim?.avoided.contains(where: leases.isFree) != true
        }
    }

    /// Whether a spare with a better record, or a host with fewer shards, is about to ask for this cluster.
    /// - Parameter leased: the shards of each host, if one may have given some back since its last claim.
    func prefersAnother(to host: Spare, for shards: [Int], leased: [UInt64: Int]? = nil, at now: Instant)
        -> Bool
    {
        func load(_ claim: ClusterClaim) -> Int {
            leased.map { min(claim.load, $0[claim.host] ?? 0) } ?? claim.load
        }
        let own = record(of: host)
        return spares.contains { other, askedAt in
            guard let claim = other.claim else {
                return shards.count == 1 && now - askedAt < Self.eagerSpareLife && record(of: other) < own
            }
            guard now - askedAt < Self.claimLife, claim.accepts(shards) else { return false }
            return record(of: other) < own
                || record(of: other) == own && load(claim) < host.claim.map(load) ?? 0
        }
    }

    /// Lower is better. Only the bot's own word tells unnamed bots at one node apart, and outlives a coordinator.
    private func record(of bot: Spare) -> (admitted: Int, own: Instant, atNode: Instant) {
        (
            (bot.abilities.contains(.lastResort) ? 1 : 0) + (bans[bot.place.node] == nil ? 0 : 2)
                + (bot.claim?.hasFailedTrial == true ? 4 : 0),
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
        let reporting = leases.held.compactMap { leases[$0] }.filter { $0.health.gateway != nil }
        let failing = reporting.filter { lease in
            let isInLine = lease.health.gateway == .starting && lease.health.isWaiting(at: now)
            return lease.health.isDark && (!isInLine || lease.health.isSlowed)
        }
        bans = bans.filter { now - $1 < Self.banMemory }
        for node in failing.lazy.filter(\.health.isBanned).compactMap(\.node) { bans[node] = now }
        let escapesBan = !bans.isEmpty && canEscapeBan(reporting)
        // Discord cannot make a process hang, and a ban has its own rule.
        let cut = failing.filter { !$0.health.isHung && !$0.health.isBanned }
        isMassFailure = cut.count >= 2 && cut.count * 2 > reporting.count && !isLocal(cut, among: reporting)
        // When Discord is back, the last shards to reconnect get their full time.
        for lease in patience == nil ? failing : isMassFailure ? cut : [] {
            leases.update(lease.session.shard) { $0.health.restartClock() }
        }
        guard let patience else { return [] }
        let starved = reporting.filter { lease in
            isStarved(lease) && !failing.contains { $0.session == lease.session }
        }
        let candidates = (isMassFailure ? failing.filter(\.health.isHung) : failing + starved)
            .filter { escapesBan || !$0.health.isBanned }
        let trial = isMassFailure ? trial(among: cut, patience, at: now) : nil
        var ended: [Int] = []
        for lease in candidates + (trial.map { [$0] } ?? [])
        where lease.session == trial?.session || isDue(lease, backoff, patience, at: now) {
            if lease.health.isBanned,
                spares.keys.filter({ bans[$0.place.node] == nil }).reduce(0, { $0 + $1.shards })
                    <= vacated.count
            {
                continue
            }
            let shard = lease.session.shard
            leases.end(shard, deadline: lease.deadline)
            if let bot = lease.bot { failures[bot] = now }
            moves[shard, default: 0] += 1
            vacated[shard] = lease.deadline + Self.spareLife
            ended.append(shard)
        }
        return ended
    }

    /// If most hosts are banned, the bot itself earns the bans, and would take them to the next host.
    private func canEscapeBan(_ reporting: [Lease]) -> Bool {
        let hosts = Set(reporting.compactMap(\.node) + spares.keys.map(\.place.node)).union(bans.keys)
        return bans.count * 2 <= hosts.count
    }

    /// Whether the shards are those of one process, or those of one host while another shard is connected.
    private func isLocal(_ cut: [Lease], among reporting: [Lease]) -> Bool {
        // A spare that has just taken one of them over is no second witness.
        let witnesses = cut.filter { !$0.health.isStarting || moves[$0.session.shard] == nil }
        guard Set(witnesses.map(\.node)).count == 1 else { return false }
        return Set(witnesses.map(\.process)).count == 1 || reporting.contains { !$0.health.isDark }
    }

    /// If all shards fail at one host, only a move tells that host from Discord. One shard is tried, once, and late enough
    /// that its session could hardly be resumed anyway. If it connects, the failure is local.
    private func trial(among cut: [Lease], _ patience: Instant.Span, at now: Instant) -> Lease? {
        guard moves.isEmpty, room > vacated.count, Set(cut.map(\.node)).count == 1 else { return nil }
        return cut.first { mayMove($0, at: now) && now - ($0.health.darkSince ?? now) >= patience * 4 }
    }

    /// Whether its process keeps crashing before this shard has had a turn, so that no back-off sees the loop.
    private func isStarved(_ lease: Lease) -> Bool {
        lease.health.isDark && returns[lease.session.shard, default: 0] >= Self.returnsMax
    }

    /// Without a recent beat the state may be out of date, as while the bot's node restarts.
    private func mayMove(_ lease: Lease, at now: Instant) -> Bool {
        fatalCodes[lease.session.shard] == nil && !lease.report.isStopping
            && lease.heardAt.map { now - $0 < Self.reportLife } == true
    }

    /// The wait for its first turn does not count against a bot, unless that turn has failed too, and its node has just lost
    /// another shard. Otherwise the shards of one process would each stand in line twice.
    private func darkTime(of lease: Lease, at now: Instant) -> Instant.Span {
        let health = lease.health
        guard health.darkFor > .zero, !health.isStarting, let since = health.darkSince,
            failures.contains(where: { $0.key.node == lease.node && now - $0.value < Self.spareLife })
        else { return health.darkFor }
        return max(health.darkFor, now - since)
    }

    private func isDue(_ lease: Lease, _ backoff: IdentifyBackoff, _ patience: Instant.Span, at now: Instant)
        -> Bool
    {
        let (shard, health) = (lease.session.shard, lease.health)
        guard mayMove(lease, at: now) else { return false }
        let hasSpare = room > vacated.count
        // A host lets go of a cluster that keeps crashing. This one may be repaired, and have other shards connected.
        if hasSpare, lease.report.cluster == 0, health.isSlowed || isStarved(lease),
            spares.keys.contains(where: {
                $0.place != lease.bot && !$0.abilities.contains(.lastResort)
                    && backoff.delay(of: shard, for: $0.place, at: now) == nil
            })
        {
            return true
        }
        // A bot's set-up can be slow, and a snapshot can be two heartbeats old. A library backs off after an
        // outage, and a move would cost the events that its resume brings. Doubling ends futile moves.
        let factor =
            (health.isStarting || health.mayResume ? 4 : health.isFromSnapshot ? 2 : 1)
            << min(moves[shard] ?? 0, 6)
        guard darkTime(of: lease, at: now) >= patience * factor else { return false }
        // A restart helps a hung bot even without a spare.
        return health.isHung || hasSpare
    }
}
