import GossipCore
import OrderedCollections

/// The bot's node that an answer goes to.
struct Asker: Hashable, Sendable {
    var node: NodeID
    /// The voter that passed the question on.
    var relay: NodeID?
    /// Of the question.
    var number: UInt64
    /// `IdentifyTurn.ticket`.
    var ticket: UInt64 = 0

    var isPolling: Bool { ticket != 0 }
    /// The same for all repetitions of its question.
    var request: UInt64 { isPolling ? ~ticket : BotRequests.key(of: number) }
}

/// Serves one pool for one term: grants shards, renews leases, and says whose turn it is to identify. It is
/// made at the takeover and dropped when the term is over. `Pool` asks it only while it has the right to act.
/// The extensions in this folder answer the questions of bots.
struct PoolCoordinator: Sendable {
    typealias Reply = (asker: Asker, answer: CoordinatorAnswer)

    /// A bot that waits for a shard.
    struct Connect: Sendable {
        var asker: Asker
        var instance: UInt64
        var cluster: UInt64
        var abilities: BotAbilities
        var waiter: UInt32
        /// nil unless a host asks for a whole cluster.
        var claim: ClusterClaim?
        var askedAt: Instant
        /// The bot was told to ask again. Until it does, it still counts as one that waits.
        var isGivenUp = false

        var bot: BotPlace { BotPlace(node: asker.node, instance: instance) }
        var spare: Spare {
            Spare(place: bot, abilities: abilities, waiter: instance == 0 ? waiter : 0, claim: claim)
        }
    }

    var conditions = PoolConditions()
    let term: UInt64
    let terms: ShardTerms
    var size: PoolSize?
    var resize = Resize()
    private var growth = PoolGrowth()
    var leases: LeaseTable
    var pacer: IdentifyPacer
    var connects: OrderedDictionary<SessionID, Connect> = [:]
    var handovers = Handovers()
    var spares = Spares()
    var succession = Succession()
    var clocks = ShardClocks()
    var kept = KeptLeases()
    var hostTurns: HostTurns
    var ledger = LoadLedger()
    /// As of the last review.
    var nodeLoads: [NodeLoad] = []
    var standbyPlaces: [StandbyPlace] = []
    /// Nothing is granted before this.
    let grantsFrom: Instant
    /// Until then a promise of a former coordinator may run that is longer than those of this node.
    private let formerHoldEnd: Instant
    /// Until then, it looks for proof that the first turn need not wait; nil if there can be none.
    var mayOpenUntil: Instant?
    /// Whether it knows all that former coordinators left.
    private(set) var hasReadAll = false
    /// Whether the register must say something new before a bot can be answered.
    var needsRenewal = false
    private(set) var budget = DailyBudget()
    var supervisor = PoolSupervisor()
    var restShares: RestShares
    private(set) var guildTotal: GuildTotal?
    /// The last complete total. It is kept in the register, so that it outlives this coordinator.
    private var knownGuilds: UInt64?
    var discord: DiscordSchedule
    /// For how long no bot had held a shard, and when that was; nil while one does, and if none ever did.
    var idle: (milliseconds: UInt64, at: Instant)?
    var wasHeld = false
    var lastRelease: ShardRelease?
    /// The shards that an operator took from their bots. They are granted before those that had no bot anyway.
    var released: Set<Int> = []
    /// Shards that changed since the last `takeChanges`. `ShardRow.poolKey` stands for the pool itself.
    var changed: Set<Int> = [ShardRow.poolKey]
    /// The most rows that the places of spares have needed beside the pool's.
    var placePages = 0

    /// A request to connect is dropped when its node has not repeated it for this long. Nodes repeat it twice
    /// a second.
    private static let connectPatience = Instant.Span.seconds(2)
    /// The usual time between two beats.
    private static let beatPause = Instant.Span.seconds(5)

    init(
        _ record: PoolRecord, askedAt: Instant, after former: Election.Predecessors?, terms: ShardTerms,
        at now: Instant
    ) {
        self.terms = terms
        (term, hostTurns) = (record.term, HostTurns(record))
        // The pool's register can be lost alone. So shards may be held although no former coordinator is
        // known.
        let hold = Instant.Span.milliseconds(Int(clamping: former?.hold ?? terms.holdMilliseconds))
        // With `runsWithoutMajority`, nodes may have answered until now.
        let answeredUntil = terms.runsWithoutMajority ? now : former?.answeredUntil ?? now
        let inheritedDeadline = answeredUntil + hold.withClockMargin
        leases = LeaseTable(
            term: record.term, reach: Int(clamping: record.reach), inheritedDeadline: inheritedDeadline,
            ofShortLeases: answeredUntil + (ShortLease.promise + ShortLease.grace).withClockMargin)
        if !terms.runsWithoutMajority { leases.toldDeadlines = former?.deadlines ?? [:] }
        leases.asksWitness = terms.asksWitness
        grantsFrom = record.mayHaveLostGrants ? inheritedDeadline : now
        formerHoldEnd = inheritedDeadline
        pacer = IdentifyPacer(opensAt: former.map { $0.turnsEnd + IdentifyPacer.window } ?? now)
        if former?.wasResting == true { mayOpenUntil = pacer.opening(of: 0, at: now) }
        discord = DiscordSchedule(dueAt: now)
        idle = record.idle.map { ($0, now) }
        restShares = RestShares(startsAt: former == nil ? now : now + Self.beatPause + .seconds(1))
        knownGuilds = record.guilds
        guildTotal = record.guilds.map { GuildTotal(guilds: $0, isComplete: false) }
        adopt(record, askedAt: askedAt)
    }

    // MARK: Resizing

    mutating func resize(to shards: Int, _ mode: ResizeMode) -> CoordinatorAnswer? {
        guard let size else { return .later(5_000) }
        if !resize.isUnderWay, shards != size.shards {
            let isJoint = mode == .live && shards % size.shards != 0
            // A new coordinator learns the guilds and the adapters from the next beats.
            if shards < size.shards || isJoint,
                !leases.isRead || leases.held.contains(where: { leases[$0]?.seat.heardAt == nil })
            {
                return nil
            }
            if let refusal = ShardLimits(size, budget.discord, leases).refusal(of: shards) {
                return .resize(refusal)
            }
            if isJoint, !canSwitchJointly {
                return .resize(ResizeReply(.onlyGrows, from: size.shards, to: shards))
            }
        }
        let reply = resize.request(shards, mode)
        if reply == nil { needsRenewal = true }
        return reply.map { .resize($0) }
    }

    /// Moves further shards to the new count.
    private mutating func moveShards(at now: Instant) {
        guard leases.isRead, now >= grantsFrom else { return }
        let summary = supervisor.health.standbys
        let moved = resize.endPass(
            &leases, pacer, buckets: size?.buckets ?? 1, standbys: summary.count + summary.room,
            lacksRoom: !standbys.open.isEmpty && summary.room == 0 && summary.ready == summary.count, at: now)
        changed.formUnion(moved)
    }

    // MARK: Time

    /// Frees shards, answers waiting bots and gives permits, as far as time and decisions allow by now.
    mutating func advance(at now: Instant, into replies: inout [Reply]) {
        if !hasReadAll || kept.keepers.contains(where: conditions.absentKeepers.contains) {
            kept.prolong(&leases, terms, at: now)
        }
        leases.expire(at: now)
        if !hasReadAll {
            for lease in leases[Array(0..<leases.reach)] {
                succession.noteReceiver(lease.session, since: nil)
            }
            for lease in leases[leases.held] where lease.holder.cluster != 0 {
                clocks.start(lease.session, at: now)
            }
            leases.excuseLapses(at: now)
            succession.excuseSilence(at: now)
        }
        hasReadAll = hasReadAll || leases.isRead
        advanceJointSwitch(at: now)
        promoteStandbys(at: now)
        if resize.isUnderWay {
            let waiting = connects.filter { request, connect in
                leases.grant(of: request) == nil && (!resize.isLive || connect.abilities.contains(.standBy))
            }
            resize.beginPass(waiting: waiting.reduce(0) { $0 + $1.value.spare.shards }, at: now)
        }
        for request in Array(connects.keys) {
            guard let connect = connects[request] else { continue }
            if now - connect.askedAt > Self.connectPatience {
                connects[request] = nil
                // Its node gave up. If no answer was ever sent, no bot can know of the shard.
                if let grant = leases.grant(of: request), !grant.isTold {
                    for lease in leases[grant.shards] { pacer.end(lease.session, at: now) }
                    leases.giveBack(grant, at: now)
                }
            } else if !connect.isGivenUp, let answer = serve(request, connect, at: now) {
                connects[request] = nil
                replies.append((connect.asker, answer))
            }
        }
        openTurnsEarly(at: now)
        for waiting in pacer.due(at: now) {
            replies.append((waiting.asker, .permit))
            onTurn(of: waiting, at: now)
        }
        if supervisor.isDue(at: now) {
            // A resume is a first start, and no retry after a failure.
            if conditions.isStopped { (supervisor.backoff, clocks) = (IdentifyBackoff(), ShardClocks()) }
            withSuccession(at: now) { $0.reviewStandbys($1) }
            let former = supervisor.health
            let failing = supervisor.review(
                &leases, &spares, resize, pacer, budget, discord, standbySummary(at: now), terms: terms,
                moveAfter: conditions.moveAfter, at: now)
            if supervisor.health != former { changed.insert(ShardRow.poolKey) }
            reviewLoad(at: now)
            reviewStandbyPlaces()
            repair(failing, at: now)
            if !nodeLoads.isEmpty { withSuccession(at: now) { $0.recycle($1) } }
            countGuilds(at: now)
            holdSharesBack(at: now)
        }
        if resize.isUnderWay { moveShards(at: now) }
        watchUse(at: now)
        changed.formUnion(leases.takeChanges())
    }

    private mutating func countGuilds(at now: Instant) {
        let total = GuildTotal(
            leases, shards: resize.isUnderWay ? nil : size?.shards, former: knownGuilds, at: now)
        if let total, total.isComplete { knownGuilds = total.guilds }
        if exchange(&guildTotal, with: total) != total { changed.insert(ShardRow.poolKey) }
    }

    func nextDeadline(at now: Instant) -> Instant? { pacer.nextDeadline(at: now) }

    // MARK: Registers

    /// The changes of slots to decide now.
    mutating func slotProposals() -> [(block: Int, change: RegisterChange)] { leases.proposals() }

    mutating func decided(_ block: Int, _ outcome: Outcome) {
        changed.formUnion(leases.decided(block, outcome))
    }

    /// Updates what the register says of the pool. `adopt` follows when that is decided.
    mutating func update(_ record: inout PoolRecord, _ wish: PoolWish, at now: Instant) {
        if now >= formerHoldEnd { record.hold = terms.holdMilliseconds }
        if now >= grantsFrom { record.mayHaveLostGrants = false }
        if let answer = discord.answer {
            pacer.limit(toLeft: answer.info.identifiesLeft, askedAt: answer.askedAt)
            let unused = UInt64(pacer.permits ?? 0) + UInt64(pacer.uncounted(at: answer.askedAt))
            record.discord = answer.info
            record.discord?.identifiesLeft -= min(unused, answer.info.identifiesLeft)
        }
        record.size = wish.size(after: record.size, record.discord)
        budget.refill(&record, limit: identifyLimit(wish), pacer, at: conditions.time, now: now)
        let room = conditions.allowsJointSwitch ? supervisor.health.standbys.hosts : nil
        let load = growth.isDue(at: now) && leases.isRead ? poolLoad : nil
        if let load, conditions.allowsAges { growth.judge(&record, load) }
        if let load, let next = growth.next(record, limit: wish.growsTo, leases, room, load, at: now),
            standbys.table.isEmpty
        {
            let sizes = Dictionary(grouping: leases.held) { leases[$0]?.grant.process }.values.map(\.count)
            let hasRoom = supervisor.health.standbys.hasRoom(
                toGrowBy: next - resize.counts.current, largestProcess: sizes.max() ?? 0)
            let isLive =
                next % resize.counts.current != 0
                || leases.canAllSwitch(
                    hasRoom: hasRoom && conditions.allowsStandbys
                        && load.shortage(growingFrom: resize.counts.current, to: next, isLive: true) == nil)
            _ = resize.request(next, isLive ? .live : .stepwise)
        }
        record.reach = max(record.reach, UInt64(record.size?.shards ?? 0))
        resize.update(&record, leases, at: now)
        record.idle = idleMilliseconds(at: now)
        kept.update(&record, leases, conditions)
        if conditions.mayExtendRegisters { record.guilds = knownGuilds }
        hostTurns.charge(&record)
        budget.draw(
            from: &record, for: &pacer, wanted: connects.count, conditions, at: now)
    }

    private func identifyLimit(_ wish: PoolWish) -> UInt64 {
        wish.identifies.map(UInt64.init)
            ?? AssumedBudget.limit(
                shards: size?.shards ?? 0, guilds: size.map { ShardLimits($0, nil, leases).totalGuilds } ?? 0)
    }

    /// The register has this record now.
    mutating func adopt(_ record: PoolRecord, askedAt: Instant) {
        needsRenewal = false
        (kept.keepers, kept.decidedAt) = (record.keepers, askedAt)
        discord.adopt(record.discord)
        if size != record.size || record.discord != nil || resize.isUnderWay || growth.adopt(record) {
            changed.insert(ShardRow.poolKey)
        }
        if size?.buckets != record.size?.buckets { pacer.emptyQueues() }
        // Under another count, a shard's number stands for other guilds.
        if size?.shards != record.size?.shards {
            supervisor = PoolSupervisor()
            succession.forgetReceivers()
            clocks.onResize(record)
        }
        size = record.size
        resize.adopt(record, at: askedAt)
        leases.grow(to: Int(clamping: record.reach))
        hostTurns.onDecision()
        budget.adopt(record, for: &pacer, askedAt: askedAt)
    }

    /// What to tell the voters after this coordinator has stopped acting.
    func farewells(at now: Instant) -> [Farewell] {
        // With `runsWithoutMajority`, nodes may have renewed leases themselves.
        let silent = (0..<(terms.runsWithoutMajority ? 0 : leases.reach)).compactMap { leases[$0] }
            .filter { $0.seat.heardAt.map { now - $0 > Self.beatPause } ?? true }
            .map {
                Farewell.Lease(
                    session: $0.session,
                    milliseconds: UInt64(max($0.deadline - now, .zero).nanoseconds / 1_000_000) + 1)
            }
        return stride(from: 0, to: max(silent.count, 1), by: Farewell.leasesMax).prefix(Farewell.messagesMax)
            .map {
                Farewell(
                    term: term, leases: Array(silent[$0...].prefix(Farewell.leasesMax)))
            }
    }

    // MARK: Discord

    /// - Returns: the node that is to ask Discord now.
    mutating func nodeToAskDiscord(_ wish: PoolWish, at now: Instant) -> NodeID? {
        discord.next(of: wish.nodesWithToken, at: now)
    }

    mutating func onTokenRefused(at node: NodeID) { discord.onRefusal(at: node) }

    mutating func take(_ info: GatewayInfo, from node: NodeID, at now: Instant) {
        if discord.take(info, from: node, at: now) { needsRenewal = true }
    }
}
