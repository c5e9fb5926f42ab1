import GossipCore

/// A bot that asks for shards.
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

/// The bots that wait for shards, and their records: the facts for `Placement`.
struct Spares: Sendable {
    /// When each bot last asked for a shard in vain.
    private var askedAt: [Spare: Instant] = [:]
    /// The last grant to a bot that nothing tells from others at its node. One of those may be about to ask again.
    private var lastUnnamed: (bot: Spare, at: Instant)?
    /// The last cluster for a host whose room grows with its load. Only its next claim shows whether it has more.
    private var lastElastic: (host: UInt64, at: Instant)?
    /// When a healthy bot has last given its shard back because the pool shrinks.
    private var stoppedAt: Instant?
    /// When a shard was last taken from each bot.
    var failures: [BotPlace: Instant] = [:]
    /// When a bot at each node last reported that its address is banned from the REST API.
    var bans: [NodeID: Instant] = [:]

    /// Spares ask at least every 2 s, and a running `exec` every 4 s for a further shard; in release 0.4.0 every 10 s.
    static let life = Instant.Span.seconds(15)
    static let eagerLife = Instant.Span.seconds(5)
    /// A host repeats its claim at least once a second.
    static let claimLife = Instant.Span.milliseconds(1_500)
    /// A bot that has stopped asks again within this time.
    private static let returnSpan = Instant.Span.seconds(3)
    private static let failureMemory = Instant.Span.seconds(3_600)
    /// A spare makes no request that would show that a ban goes on.
    private static let banMemory = Instant.Span.seconds(600)

    var all: some Collection<Spare> { askedAt.keys }
    /// How many shards they could take.
    var room: Int { all.reduce(0) { $0 + $1.shards } }

    /// Those that wait, each once.
    func waiting(at now: Instant) -> [Spare] {
        func order(_ entry: (key: Spare, value: Instant)) -> (Instant, NodeID, UInt8, Int) {
            (entry.value, entry.key.place.node, entry.key.abilities.rawValue, entry.key.shards)
        }
        let waiting = askedAt.lazy.filter { now - $0.value < Self.eagerLife }.map { ($0.key.identity, $0) }
        return Dictionary(waiting) { order($0) < order($1) ? $1 : $0 }.values.map(\.key)
    }

    /// How many shards they could take at each node.
    func counts(ableTo needed: BotAbilities = [], at now: Instant) -> [NodeID: Int] {
        waiting(at: now).reduce(into: [:]) {
            if $1.abilities.contains(needed) { $0[$1.place.node, default: 0] += $1.shards }
        }
    }

    /// Whether another `exec` than this one is asking for clusters, or is about to.
    func hasRoom(besides host: UInt64, fit: (UInt64) -> Placement.Fit, at now: Instant) -> Bool {
        askedAt.contains {
            $0.claim.map { $0.host != host && fit($0.host).isEnough } == true && now - $1 < Self.claimLife
        }
            || lastElastic.map { $0.host != host && now - $0.at < Self.claimLife } == true
    }

    /// - Parameter isStandby: whether hosts without enough memory are out of the question.
    func prefersAnother(
        to bot: Spare, for need: Placement.Need, fit: (UInt64) -> Placement.Fit = { _ in .easy },
        isStandby: Bool = false, at now: Instant
    ) -> Bool {
        let others = askedAt.map { candidate($0, fit($0.place.instance), silence: now - $1) }
        return Placement.prefersAnother(
            to: candidate(bot, fit(bot.place.instance)),
            among: others.lazy.filter { !isStandby || $0.fit.isEnough }, for: need)
    }

    /// Whether a better bot is about to ask that is not listed, because it has just stopped or has no name.
    func expectsBetter(than bot: Spare, ableTo needed: BotAbilities, at now: Instant) -> Bool {
        if bot.abilities.contains(.lastResort), let stoppedAt, now - stoppedAt < Self.returnSpan {
            return true
        }
        guard let (other, at) = lastUnnamed, now - at < Self.returnSpan else { return false }
        return candidate(other).demerit < candidate(bot).demerit && other.abilities.contains(needed)
    }

    private func candidate(_ bot: Spare, _ fit: Placement.Fit = .easy, silence: Instant.Span = .zero)
        -> Placement.Candidate
    {
        let own = bot.place.instance == 0 ? nil : failures[bot.place]
        let atNode = failures.lazy.filter { $0.key.node == bot.place.node }.map(\.value).max()
        return Placement.Candidate(
            spare: bot, silence: silence, isBanned: bans[bot.place.node] != nil, fit: fit,
            failedAt: (own ?? .zero, atNode ?? .zero))
    }

    mutating func onSpare(_ bot: Spare, at now: Instant) {
        guard bot.claim?.offer == nil else { return }
        if bot.claim != nil, askedAt[bot] == nil { forget(bot) }
        if askedAt.count < PoolSize.shardsMax, bot.claim?.hasFailedTrial != true { askedAt[bot] = now }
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
    mutating func forget(_ bot: Spare) { askedAt = askedAt.filter { $0.key.identity != bot.identity } }

    mutating func onGrant(to bot: Spare) {
        if let at = askedAt.removeValue(forKey: bot), bot.place.instance == 0, bot.waiter == 0 {
            lastUnnamed = (bot, at)
        }
    }

    /// A shrinking pool stops more healthy bots than it needs. They are about to ask again, and go before a spare that has failed.
    mutating func onStopToShrink(at now: Instant) { stoppedAt = now }

    mutating func expire(at now: Instant) {
        askedAt = askedAt.filter { now - $1 < Self.life }
        failures = failures.filter { now - $1 < Self.failureMemory }
        bans = bans.filter { now - $1 < Self.banMemory }
    }
}
