import GossipCore

/// Finds the shards that have had no connection for too long, and that another process could help (docs/reference/shard-states.md,
/// INV-16). It frees no shard, so INV-3 does not depend on it.
struct Failover: Sendable {
    /// Whether most shards fail together, and nothing shows that the cause is one process or one host.
    private(set) var isMassFailure = false
    /// They outlive the lease, because a refused bot usually exits.
    private var fatalCodes: [Int: (code: CloseCode, at: Instant)] = [:]
    /// The last bot that each shard was granted to.
    private var grantees: [Int: Spare] = [:]
    /// How often that bot has come back under its name since the shard was last connected.
    private var returns: [Int: Int] = [:]
    /// How often each shard was moved since it was last connected.
    private var moves: [Int: Int] = [:]
    /// Shards that were taken away, and until when the best spare is waited for.
    private var vacated: [Int: Instant] = [:]

    private static let reportLife = Instant.Span.seconds(3)
    private static let returnsMax = 4

    var fatalCode: CloseCode? { fatalCodes.min { $0.key < $1.key }?.value.code }

    func wasMoved(_ shard: Int) -> Bool { moves[shard] != nil }
    func hasVacancy(_ leases: LeaseTable) -> Bool { vacated.keys.contains(where: leases.isFree) }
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

    mutating func onGrant(of shard: Int, to bot: Spare) {
        vacated[shard] = nil
        let isBack = bot.place.instance != 0 && grantees[shard]?.place == bot.place
        returns[shard] = isBack ? returns[shard, default: 0] + 1 : nil
        grantees[shard] = bot
    }

    /// The grant came too late for its bot, which is about to ask again. A spare that has failed must not get there first.
    mutating func onGiveBack(of shard: Int, _ spares: inout Spares, at now: Instant) {
        if let bot = grantees.removeValue(forKey: shard) { spares.onSpare(bot, at: now) }
    }

    /// Sets a spare aside for a failing holder that can have no standby.
    /// - Returns: whether the holder is to be stopped.
    mutating func vacate(_ lease: Lease, _ spares: inout Spares, at now: Instant) -> Bool {
        guard canHelp(lease, spares) else { return false }
        if let bot = lease.holder.place { spares.failures[bot] = now }
        for shard in lease.grant.shards {
            moves[shard, default: 0] += 1
            vacated[shard] = lease.deadline + Spares.life
        }
        return true
    }

    /// A restart helps a hung bot even without a spare.
    private func canHelp(_ lease: Lease, _ spares: Spares) -> Bool {
        let usable = spares.all.lazy.filter { !lease.health.isBanned || spares.bans[$0.place.node] == nil }
        return lease.health.isHung || usable.reduce(0) { $0 + $1.shards } > vacated.count
    }

    /// - Parameter patience: `--move-after`; nil if nothing may move.
    /// - Returns: the shards that need a repair.
    mutating func review(
        _ leases: inout LeaseTable, _ spares: inout Spares, _ backoff: IdentifyBackoff,
        patience: Instant.Span?, at now: Instant
    ) -> [Int] {
        spares.expire(at: now)
        vacated = vacated.filter { now < $1 }
        let reporting = leases[leases.held].filter { $0.health.gateway != nil }
        let failing = reporting.filter { lease in
            let isInLine = lease.health.gateway == .starting && lease.health.isWaiting(at: now)
            return lease.health.isDark && (!isInLine || lease.health.isSlowed)
        }
        for node in failing.lazy.filter(\.health.isBanned).compactMap(\.holder.node) {
            spares.bans[node] = now
        }
        let escapesBan = !spares.bans.isEmpty && canEscapeBan(reporting, spares)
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
        let due =
            candidates.filter { isDue($0, spares, backoff, patience, at: now) } + (trial.map { [$0] } ?? [])
        return due.filter { canHelp($0, spares) }.map(\.session.shard)
    }

    /// If most hosts are banned, the bot itself earns the bans, and would take them to the next host.
    private func canEscapeBan(_ reporting: [Lease], _ spares: Spares) -> Bool {
        let hosts = Set(reporting.compactMap(\.holder.node) + spares.all.map(\.place.node)).union(
            spares.bans.keys)
        return spares.bans.count * 2 <= hosts.count
    }

    /// Whether the shards are those of one process, or those of one host while another shard is connected.
    private func isLocal(_ cut: [Lease], among reporting: [Lease]) -> Bool {
        // A spare that has just taken one of them over is no second witness.
        let witnesses = cut.filter { !$0.health.isStarting || moves[$0.session.shard] == nil }
        guard Set(witnesses.map(\.holder.node)).count == 1 else { return false }
        return Set(witnesses.map(\.grant.process)).count == 1 || reporting.contains { !$0.health.isDark }
    }

    /// If all shards fail at one host, only a move tells that host from Discord. One shard is tried, once, and late enough
    /// that its session could hardly be resumed anyway. One that has just come there has none. If it connects, the failure is local.
    private func trial(among cut: [Lease], _ patience: Instant.Span, at now: Instant) -> Lease? {
        guard moves.isEmpty, Set(cut.map(\.holder.node)).count == 1 else { return nil }
        return cut.first {
            mayMove($0, at: now)
                && now - ($0.health.darkSince ?? now) >= patience * ($0.health.failedSince == nil ? 4 : 1)
        }
    }

    /// Whether its process keeps crashing before this shard has had a turn, so that no back-off sees the loop.
    private func isStarved(_ lease: Lease) -> Bool {
        lease.health.isDark && returns[lease.session.shard, default: 0] >= Self.returnsMax
    }

    /// Without a recent beat the state may be out of date, as while the bot's node restarts.
    private func mayMove(_ lease: Lease, at now: Instant) -> Bool {
        fatalCodes[lease.session.shard] == nil && !lease.report.isStopping
            && lease.seat.heardAt.map { now - $0 < Self.reportLife } == true
    }

    /// The wait for its first turn does not count against a bot, unless that turn has failed too, and its node has just lost
    /// another shard. Otherwise the shards of one process would each stand in line twice.
    private func darkTime(of lease: Lease, _ spares: Spares, at now: Instant) -> Instant.Span {
        let health = lease.health
        guard health.darkFor > .zero, !health.isStarting, let since = health.darkSince,
            spares.failures.contains(where: {
                $0.key.node == lease.holder.node && now - $0.value < Spares.life
            })
        else { return health.darkFor }
        return max(health.darkFor, now - since)
    }

    private func isDue(
        _ lease: Lease, _ spares: Spares, _ backoff: IdentifyBackoff, _ patience: Instant.Span,
        at now: Instant
    )
        -> Bool
    {
        let (shard, health) = (lease.session.shard, lease.health)
        guard mayMove(lease, at: now) else { return false }
        // A host lets go of a cluster that keeps crashing. This one may be repaired, and have other shards connected.
        if lease.report.cluster == 0, health.isSlowed || isStarved(lease),
            spares.all.contains(where: {
                $0.place != lease.holder.place && !$0.abilities.contains(.lastResort)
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
        return darkTime(of: lease, spares, at: now) >= patience * factor
    }
}
