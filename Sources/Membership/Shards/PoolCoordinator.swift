import GossipCore
import OrderedCollections

/// The bot's node that an answer goes to.
struct Asker: Hashable, Sendable {
    var node: NodeID
    /// The voter that passed the question on.
    var relay: NodeID?
    /// Of the question.
    var number: UInt64
}

/// Serves one pool for one term: grants shards, renews leases, and says whose turn it is to identify. It is
/// made at the takeover and dropped when the term is over. `Pool` asks it only while it has the right to act.
struct PoolCoordinator: Sendable {
    typealias Reply = (asker: Asker, answer: CoordinatorAnswer)

    /// A bot that waits for a shard.
    private struct Connect: Sendable {
        var asker: Asker
        var instance: UInt64
        var cluster: UInt64
        var abilities: BotAbilities
        var askedAt: Instant
        /// The bot was told to ask again. Until it does, it still counts as one that waits.
        var isGivenUp = false

        var bot: BotPlace { BotPlace(node: asker.node, instance: instance) }
        var spare: Failover.Spare { Failover.Spare(place: bot, abilities: abilities) }
    }

    var conditions = PoolConditions()
    private let term: UInt64
    private let terms: ShardTerms
    private var size: PoolSize?
    private var resize = Resize()
    private var growth = PoolGrowth()
    private var leases: LeaseTable
    private var pacer: IdentifyPacer
    private var connects: OrderedDictionary<SessionID, Connect> = [:]
    private var handovers = Handovers()
    /// Nothing is granted before this.
    private let grantsFrom: Instant
    /// Until then a promise of a former coordinator may run that is longer than those of this node.
    private let formerHoldEnd: Instant
    /// Whether it knows all that former coordinators left.
    private(set) var hasReadAll = false
    /// Whether the register must say something new before a bot can be answered.
    private(set) var needsRenewal = false
    private var budget = DailyBudget()
    private var supervisor = PoolSupervisor()
    private var discord: DiscordSchedule
    /// For how long no bot had held a shard, and when that was; nil while one does, and if none ever did.
    private var idle: (milliseconds: UInt64, at: Instant)?
    private var wasHeld = false
    private var lastRelease: ShardPool.Release?
    /// Shards that changed since the last `takeChanges`. `ShardRow.poolKey` stands for the pool itself.
    private var changed: Set<Int> = [ShardRow.poolKey]

    /// A request to connect is dropped when its node has not repeated it for this long. Nodes repeat it twice
    /// a second.
    private static let connectPatience = Instant.Span.seconds(2)

    init(
        _ record: PoolRecord, askedAt: Instant, after former: Election.Predecessors?, terms: ShardTerms,
        at now: Instant
    ) {
        self.terms = terms
        term = record.term
        // The pool's register can be lost alone. So shards may be held although no former coordinator is
        // known.
        let hold = Instant.Span.milliseconds(Int(clamping: former?.hold ?? terms.holdMilliseconds))
        // With `runsWithoutMajority`, nodes may have answered until now.
        let answeredUntil = terms.runsWithoutMajority ? now : former?.answeredUntil ?? now
        let inheritedDeadline = answeredUntil + hold.withClockMargin
        leases = LeaseTable(
            term: record.term, reach: Int(clamping: record.reach), inheritedDeadline: inheritedDeadline,
            ofShortLeases: answeredUntil + (ShortLease.promise + ShortLease.grace).withClockMargin)
        grantsFrom = record.mayHaveLostGrants ? inheritedDeadline : now
        formerHoldEnd = inheritedDeadline
        pacer = IdentifyPacer(opensAt: former.map { $0.turnsEnd + IdentifyPacer.window } ?? now)
        discord = DiscordSchedule(dueAt: now)
        idle = record.idle.map { ($0, now) }
        adopt(record, askedAt: askedAt)
    }

    // MARK: The view

    /// The keys of the rows that changed since the last call, ascending.
    /// - Parameter all: whether to include every row, for a reader that begins anew within a term.
    mutating func takeChanges(all: Bool) -> [Int] {
        if all { changed.formUnion([ShardRow.poolKey] + (0..<leases.reach).filter { leases[$0] != nil }) }
        defer { changed.removeAll(keepingCapacity: true) }
        return changed.sorted()
    }

    /// The present row of a shard, or of the pool.
    func row(_ key: Int, _ record: PoolRecord?, at moment: Moment) -> ShardRow {
        guard key != ShardRow.poolKey else {
            var discord = record?.discord
            // Include the identifies that this coordinator took and has not given out yet.
            if let left = pacer.left { discord?.identifiesLeft = left }
            let progress = resize.progress(leases)
            let idleSince = idleMilliseconds(at: moment.now).map {
                WallTime(milliseconds: moment.wall.milliseconds - min(moment.wall.milliseconds, $0))
            }
            return .pool(
                PoolSummary(
                    size: size, term: term, discord: discord, resize: progress, idleSince: idleSince,
                    health: supervisor.health, lastRelease: lastRelease))
        }
        guard key < leases.reach, let lease = leases[key], lease.phase != .granting else {
            return .free(shard: key)
        }
        var holding = ShardHolding(lease, at: moment)
        holding.count = resize.counts.count(of: lease.session)
        // A bot that crashes right after READY would look connected until it is silent, again and again.
        if lease.health.hasJustConnected, supervisor.backoff.hasRestarted(key) {
            holding.report.gateway = .starting
        }
        return .held(holding)
    }

    private func idleMilliseconds(at now: Instant) -> UInt64? {
        idle.map { $0.milliseconds + UInt64(max(0, (now - $0.at).nanoseconds / 1_000_000)) }
    }

    /// Notes whether bots hold shards.
    private mutating func watchUse(at now: Instant) {
        if leases.isHeld {
            wasHeld = true
            guard idle != nil else { return }
            idle = nil
        } else {
            guard wasHeld, idle == nil else { return }
            idle = (0, now)
        }
        changed.insert(ShardRow.poolKey)
    }

    // MARK: Beats

    /// - Returns: nil where the slot was not read yet; the node asks again.
    mutating func beat(
        _ session: SessionID, _ report: SessionReport, at node: NodeID, _ now: Instant
    ) -> CoordinatorAnswer? {
        guard let lease = lease(of: session) else { return missing(session) }
        switch lease.phase {
        case .granting: return nil
        // After a resize there may be no such shard any more.
        case .over, .freeing: return session.shard < size?.shards ?? 0 ? .notFound : .noShards
        case .held: break
        }
        changed.insert(session.shard)
        // A renewal tells this bot that nobody else had its shard, which is unknown if grants were lost.
        let isUncertain = lease.isShort && now < grantsFrom && !terms.runsWithoutMajority
        if isUncertain || lease.leave.map({ $0.until <= now }) == true {
            leases.end(session.shard, deadline: lease.deadline)
            return .notFound
        }
        let terms = terms
        leases.update(session.shard) { lease in
            lease.promise(terms, at: now)
            lease.node = node
            lease.heardAt = now
            lease.hasBeaten = true
            lease.health.onBeat(report.gateway, at: now)
            let known = lease.report.switching
            lease.report = report
            // An old beat that comes late does not undo what the bot said since.
            if let known, report.switching.map({ $0.since < known.since }) ?? false {
                lease.report.switching = known
            }
        }
        supervisor.failover.onBeat(report.gateway, of: session.shard, at: now)
        supervisor.backoff.onBeat(report.gateway, of: session.shard)
        switch resize.step(on: session.shard, leases, at: now) {
        case .goOn(let order):
            return .renewed(
                promise: promiseMilliseconds(of: lease), order ?? lease.leave.map { .leave($0.reason) })
        case .hasMoved:
            leases.move(session.shard, to: resize.counts.generation)
            resize.noteChange(at: now)
            return .renewed(promise: promiseMilliseconds(of: lease))
        case .stop:
            leases.end(session.shard, deadline: leases[session.shard]?.deadline ?? now)
            return .notFound
        }
    }

    mutating func onSnapshot(_ shards: [DiscordShard], of cluster: UInt64, at now: Instant) {
        for reported in shards {
            guard let shard = Int(reported.id), shard >= 0, leases[shard]?.cluster == cluster else {
                continue
            }
            leases.update(shard) { $0.health.onSnapshot(isUp: reported.isUp, at: now) }
            supervisor.failover.onBeat(leases[shard]?.health.gateway, of: shard, at: now)
            changed.insert(shard)
        }
    }

    /// Nodes renewed the leases of their bots themselves while this coordinator could not act. So each session
    /// goes on until its bot had time to beat again.
    mutating func renewAll(at now: Instant) {
        for shard in 0..<leases.reach where leases[shard]?.phase == .held {
            leases.update(shard) { lease in
                lease.promise(terms, at: now)
                lease.heardAt = now
            }
            changed.insert(shard)
        }
    }

    private func lease(of session: SessionID) -> Lease? {
        guard case .held(let shard) = leases.place(of: session) else { return nil }
        return leases[shard]
    }

    /// The answer about a session without a lease: not found, or nil while its slot was not read yet.
    private mutating func missing(_ session: SessionID) -> CoordinatorAnswer? {
        guard case .unread = leases.place(of: session) else { return .notFound }
        leases.hurry(session.shard)
        return nil
    }

    private func promiseMilliseconds(of lease: Lease) -> UInt64 {
        UInt64(max((lease.isShort ? terms.shortened : terms).promise.nanoseconds, 0) / 1_000_000)
    }

    /// The bot says that nobody runs the session any more.
    /// - Parameter handover: for the next bot on the shard.
    mutating func end(
        _ session: SessionID, leaving handover: [UInt8] = [], at now: Instant
    ) -> CoordinatorAnswer? {
        guard let lease = lease(of: session) else { return missing(session) }
        switch lease.phase {
        case .granting: return nil
        case .freeing: return .notFound
        case .held, .over: break
        }
        pacer.end(session, at: now)
        handovers.leave(handover, on: session.shard, of: resize.counts.count(of: lease.session), at: now)
        // A bot that has sent a beat has shown that the session before it is gone.
        let mayHaveFormer = lease.phase == .over && !lease.hasBeaten
        leases.end(session.shard, deadline: mayHaveFormer ? max(now, lease.formerDeadline) : now)
        changed.insert(session.shard)
        return .ended
    }

    /// An operator wants the bot whose session began at `since` to give its shard back.
    mutating func release(_ shard: Int, since: WallTime, _ reason: LeaveReason, at now: Instant)
        -> CoordinatorAnswer
    {
        guard let lease = leases[shard], lease.phase == .held, lease.session.madeAt == since else {
            return .notFound
        }
        if lease.leave == nil {
            leases.update(shard) { $0.leave = (reason, now + Lease.leaveSpan) }
            supervisor.backoff.onRelease(of: shard)
            lastRelease = ShardPool.Release(since: since, reason: reason)
            changed.insert(ShardRow.poolKey)
        }
        return .ended
    }

    /// A node has told the bot of this request to ask again, so nobody runs a shard that is granted to it.
    mutating func giveBack(_ request: SessionID, at now: Instant) -> CoordinatorAnswer? {
        connects[request.request]?.isGivenUp = true
        leases.refuse(request)
        guard let shard = leases.shard(of: request), let lease = leases[shard], !lease.hasBeaten else {
            return leases.isRead ? .ended : nil
        }
        switch lease.phase {
        case .granting, .held:
            pacer.end(lease.session, at: now)
            handovers.giveBack(lease.session)
            leases.giveBack(shard, at: now)
            supervisor.failover.onGiveBack(of: shard, at: now)
            changed.insert(shard)
        case .over, .freeing: break
        }
        return .ended
    }

    // MARK: Connects

    mutating func connect(
        _ request: SessionID, instance: UInt64, cluster: UInt64, can abilities: BotAbilities = [],
        for asker: Asker,
        at now: Instant
    ) -> CoordinatorAnswer? {
        guard connects.count < PoolSize.shardsMax || connects[request] != nil else { return .later(5_000) }
        if resize.isUnderWay, connects[request] == nil { forgetGivenUp(of: asker.node) }
        let connect = Connect(
            asker: asker, instance: instance, cluster: cluster, abilities: abilities, askedAt: now)
        let answer = serve(request, connect, at: now)
        connects[request] = answer == nil ? connect : nil
        // Tells the node to keep this request for the bot's next one.
        if answer == nil, conditions.decisionTime > .milliseconds(500), leases.shard(of: request) != nil {
            return .turn(1)
        }
        return answer
    }

    /// This coordinator could not act for a while, so it heard neither beats nor the repetitions of requests that it is granting.
    mutating func excuseSilence(at now: Instant) {
        leases.excuseLapses(at: now)
        for request in connects.keys where leases.shard(of: request) != nil {
            connects[request]?.askedAt = now
        }
    }

    /// The bot of a connect that was given up asks again, perhaps at another node, and counts once.
    private mutating func forgetGivenUp(of node: NodeID) {
        let former =
            connects.first { $0.value.isGivenUp && $0.value.asker.node == node }
            ?? connects.first { $0.value.isGivenUp }
        if let former { connects[former.key] = nil }
    }

    /// - Returns: nil while the bot has to wait.
    private mutating func serve(
        _ request: SessionID, _ connect: Connect, at now: Instant
    ) -> CoordinatorAnswer? {
        guard let size else { return .later(5_000) }
        guard leases.isRead else { return nil }
        if let shard = leases.shard(of: request), let lease = leases[shard] {
            return answer(lease, to: connect, size, at: now)
        }
        guard now >= grantsFrom else { return .later(5_000) }
        // The bot would keep a long lease for as long as it runs.
        if connect.abilities.contains(.shortLease), conditions.isLevelSettling { return nil }
        if leases.hasEnded(request) { return .later(1_000) }
        // A bot that resumes needs no identify.
        let mayResume = connect.abilities.contains(.resume) && handovers.isWaiting(at: now)
        if pacer.permits == 0, !mayResume { return waitForPermits() }
        let shard: Int
        let generation: UInt8
        switch choose(for: connect, size, at: now) {
        case .place(let place): (shard, generation) = place
        case .none:
            supervisor.failover.onSpare(connect.spare, at: now)
            return .noShards
        case .later:
            supervisor.failover.onSpare(connect.spare, at: now)
            return nil
        }
        let session = request.granted(shard, generation, in: term)
        if handover(for: session, connect, at: now) == nil, !connect.abilities.contains(.askForTurn) {
            if pacer.permits == 0 { return waitForPermits() }
            if supervisor.backoff.delay(of: shard, for: connect.bot, at: now) != nil { return .later(5_000) }
            guard let turn = pacer.reserve(session, in: shard % size.buckets, at: now) else {
                return .later(5_000)
            }
            if !pacer.isCovered(turn.end) { needsRenewal = true }
        }
        var lease = Lease(
            session: session, instance: connect.instance, cluster: connect.cluster, phase: .granting,
            isTold: false, deadline: now, promisedUntil: now)
        lease.isShort =
            connect.abilities.contains(.shortLease) && conditions.mayExtendRegisters
            && leases.allowsShortLease(on: shard)
        lease.promise(terms, at: now)
        lease.node = connect.asker.node
        leases.grant(lease)
        supervisor.onGrant(of: shard, to: connect.spare)
        return nil
    }

    /// The answer to a bot while no identify is left to give out.
    private mutating func waitForPermits() -> CoordinatorAnswer? {
        if pacer.isSpent { return .later(60_000) }
        needsRenewal = true
        return nil
    }

    /// Chooses a shard for a bot: that of its instance, else the lowest free one.
    private mutating func choose(for connect: Connect, _ size: PoolSize, at now: Instant) -> Resize.Choice {
        let yields = supervisor.failover.prefersAnother(
            to: connect.spare, needing: resize.isLive ? .standBy : [], leases, at: now)
        let needsShard =
            leases.shard(ofInstance: connect.instance) == nil && leases.lowestFree(below: size.shards) == nil
        if !yields, needsShard || resize.isUnderWay, let lapsed = leases.reclaim(at: now) {
            changed.insert(lapsed)
        }
        if resize.isUnderWay {
            // It still counts as a bot that waits, since a group may need all spares.
            if yields { return .later }
            let canStandBy = connect.abilities.contains(.standBy)
            return resize.choose(for: connect.instance, canStandBy: canStandBy, leases, at: now)
        }
        if yields { return .none }
        let own = leases.shard(ofInstance: connect.instance).flatMap { $0 < size.shards ? $0 : nil }
        guard var shard = own ?? leases.lowestFree(below: size.shards) else { return .none }
        if own == nil, supervisor.backoff.delay(of: shard, for: connect.bot, at: now) != nil {
            // A shard in back-off must not keep the others from starting.
            shard =
                (shard..<size.shards).first {
                    leases.isFree($0) && supervisor.backoff.delay(of: $0, for: connect.bot, at: now) == nil
                } ?? shard
        }
        return .place((shard, resize.counts.generation))
    }

    /// Tells a bot of its shard, as soon as the registers say so.
    private mutating func answer(
        _ lease: Lease, to connect: Connect, _ size: PoolSize, at now: Instant
    ) -> CoordinatorAnswer? {
        switch lease.phase {
        case .granting: return nil
        case .over, .freeing: return .later(1_000)
        case .held: break
        }
        let shard = lease.session.shard
        let handover = handover(for: lease.session, connect, at: now)
        var turnAt = now
        if handover == nil, connect.abilities.contains(.askForTurn) {
            turnAt = expectedTurn(of: lease, in: shard % size.buckets, of: size.buckets, at: now)
        } else if handover == nil {
            guard let turn = pacer.reserve(lease.session, in: shard % size.buckets, at: now) else {
                return .later(5_000)
            }
            guard pacer.isCovered(turn.end) else {
                needsRenewal = true
                return nil
            }
            turnAt = turn.begin
            if !lease.isTold { countIdentify(of: shard, at: turnAt) }
        }
        handovers.take(lease.session)
        let terms = terms
        leases.update(shard) { lease in
            lease.promise(terms, at: now)
            lease.isTold = true
            lease.heardAt = now
            lease.turnAt = turnAt
            lease.health.onWait(until: turnAt)
        }
        changed.insert(shard)
        return .connected(
            lease.session, shards: UInt64(resize.counts.count(of: lease.session)),
            promise: promiseMilliseconds(of: lease),
            sleep: UInt64(max(turnAt - now, .zero).nanoseconds / 1_000_000), handover: handover ?? [],
            isStandby: resize.isStandby(lease.session, leases, at: now))
    }

    /// The expected turn of a bot that will ask for it: after all bots that wait in its bucket. This way, new bots log in
    /// to Discord one after the other.
    private func expectedTurn(of lease: Lease, in bucket: Int, of buckets: Int, at now: Instant) -> Instant {
        if let turnAt = lease.turnAt { return turnAt }
        let last = leases.lastTurn(in: bucket, of: buckets) ?? .zero
        return max(pacer.opening(of: bucket, at: now), last + IdentifyTurn().span + IdentifyPacer.window)
    }

    /// What the former bot on this shard left, if this bot can use it.
    private func handover(for session: SessionID, _ connect: Connect, at now: Instant) -> [UInt8]? {
        guard connect.abilities.contains(.resume) else { return nil }
        return handovers.text(for: session, of: resize.counts.count(of: session), at: now)
    }

    // MARK: Identifies

    mutating func identify(
        _ session: SessionID, _ turn: IdentifyTurn, age: UInt64, for asker: Asker, at now: Instant
    ) -> CoordinatorAnswer? {
        let sessions = [session] + turn.others
        guard Set(sessions).count == sessions.count else { return .notFound }
        for session in sessions {
            guard let lease = lease(of: session) else { return missing(session) }
            guard lease.phase == .held else { return .notFound }
        }
        guard let size else { return .notFound }
        if turn.isFirst, turn.others.isEmpty, leases[session.shard]?.health.mayBeBeforeIdentify == true,
            pacer.replaceTurn(
                of: session, in: session.shard % size.buckets, by: turn.span, for: asker, at: now)
        {
            leases.update(session.shard) { $0.permitted = BotRequests.key(of: asker.number) }
            return .permit
        }
        let bot = leases[session.shard]?.bot ?? BotPlace(node: asker.node, instance: 0)
        let isPermitLost = leases[session.shard]?.permitted == BotRequests.key(of: asker.number)
        if !isPermitLost, !pacer.hasTurn(session, in: session.shard % size.buckets, at: now),
            let delay = supervisor.backoff.delay(of: session.shard, for: bot, at: now)
        {
            // The bot asks again after a minute at most, in case the coordinator has changed.
            return wait(min(delay, .seconds(60)), sessions, isSlowed: true, at: now)
        }
        let lease = leases[session.shard]
        let rank = IdentifyPacer.Rank(
            isPreparing: resize.isLive
                && (lease?.health.gateway == .connected || lease?.report.switching?.isStandby == true),
            isRetry: supervisor.backoff.isRetrying(session.shard),
            round: (sessions.map(\.shard).min() ?? 0) / size.buckets)
        let since = now + Instant.Span(nanoseconds: -Int64(clamping: min(age, 600_000)) * 1_000_000)
        let waiting = IdentifyPacer.Waiting(
            session: session, shards: sessions.count,
            buckets: Set(sessions.map { $0.shard % size.buckets }).sorted(), span: turn.span, asker: asker,
            since: since, askedAt: now, rank: rank, others: turn.others)
        switch pacer.ask(waiting, at: now) {
        case .permit: return .permit
        case .wait(let span):
            for session in sessions { leases.update(session.shard) { $0.turnAt = now + span } }
            return wait(span, sessions, isSlowed: false, at: now)
        case .superseded: return .later(1_000)
        }
    }

    private mutating func wait(_ span: Instant.Span, _ sessions: [SessionID], isSlowed: Bool, at now: Instant)
        -> CoordinatorAnswer
    {
        for session in sessions {
            leases.update(session.shard) { $0.health.onWait(until: now + span, isSlowed: isSlowed) }
            changed.insert(session.shard)
        }
        return .turn(UInt64(max(span.nanoseconds / 1_000_000, 1)))
    }

    private mutating func countIdentify(of shard: Int, at turn: Instant) {
        leases.update(shard) { $0.health.onTurn(at: turn) }
        if let bot = leases[shard]?.bot { supervisor.backoff.onIdentify(of: shard, by: bot, at: turn) }
    }

    mutating func permitDelivered(_ session: SessionID, at now: Instant) {
        pacer.delivered(session, at: now)
    }

    // MARK: Resizing

    mutating func resize(to shards: Int, _ mode: ResizeMode) -> CoordinatorAnswer? {
        guard let size else { return .later(5_000) }
        if !resize.isUnderWay, shards != size.shards {
            // A new coordinator learns the guilds from the next beats.
            if shards < size.shards,
                !leases.isRead || leases.held.contains(where: { leases[$0]?.heardAt == nil })
            {
                return nil
            }
            if let refusal = ShardLimits(size, budget.discord, leases).refusal(of: shards) {
                return .resize(refusal)
            }
        }
        let reply = resize.request(shards, mode)
        if reply == nil { needsRenewal = true }
        return reply.map { .resize($0) }
    }

    /// Moves further shards to the new count.
    private mutating func moveShards(at now: Instant) {
        guard leases.isRead, now >= grantsFrom else { return }
        let moved = resize.endPass(
            &leases, pacer, buckets: size?.buckets ?? 1, at: now)
        changed.formUnion(moved)
    }

    // MARK: Time

    /// Frees shards, answers waiting bots and gives permits, as far as time and decisions allow by now.
    mutating func advance(at now: Instant, into replies: inout [Reply]) {
        changed.formUnion(leases.expire(at: now))
        if !hasReadAll { leases.excuseLapses(at: now) }
        hasReadAll = hasReadAll || leases.isRead
        if resize.isUnderWay {
            let waiting = connects.count { request, connect in
                leases.shard(of: request) == nil && (!resize.isLive || connect.abilities.contains(.standBy))
            }
            resize.beginPass(waiting: waiting, at: now)
        }
        for request in Array(connects.keys) {
            guard let connect = connects[request] else { continue }
            if now - connect.askedAt > Self.connectPatience {
                connects[request] = nil
                // Its node gave up. If no answer was ever sent, no bot can know of the shard.
                if let shard = leases.shard(of: request), let lease = leases[shard], !lease.isTold {
                    pacer.end(lease.session, at: now)
                    leases.giveBack(shard, at: now)
                }
            } else if !connect.isGivenUp, let answer = serve(request, connect, at: now) {
                connects[request] = nil
                replies.append((connect.asker, answer))
            }
        }
        for waiting in pacer.due(at: now) {
            replies.append((waiting.asker, .permit))
            let request = waiting.request.key
            for session in [waiting.session] + waiting.others
            where leases[session.shard]?.permitted != request {
                leases.update(session.shard) { $0.permitted = request }
                countIdentify(of: session.shard, at: now + waiting.span)
            }
        }
        if supervisor.isDue(at: now) {
            changed.formUnion(
                supervisor.review(
                    &leases, resize, pacer, budget, discord, terms: terms, moveAfter: conditions.moveAfter,
                    at: now))
        }
        if resize.isUnderWay { moveShards(at: now) }
        watchUse(at: now)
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
        budget.refill(&record, limit: identifyLimit(wish), pacer, at: conditions.time)
        if let next = growth.next(record, limit: wish.growsTo, leases, at: now) {
            _ = resize.request(next, leases.canAllSwitch ? .live : .stepwise)
        }
        record.reach = max(record.reach, UInt64(record.size?.shards ?? 0))
        resize.update(&record, leases, at: now)
        record.idle = idleMilliseconds(at: now)
        budget.draw(
            from: &record, for: &pacer, wanted: connects.count, mayExtend: conditions.mayExtendRegisters,
            at: now)
    }

    private func identifyLimit(_ wish: PoolWish) -> UInt64 {
        wish.identifies.map(UInt64.init)
            ?? AssumedBudget.limit(
                shards: size?.shards ?? 0, guilds: size.map { ShardLimits($0, nil, leases).totalGuilds } ?? 0)
    }

    /// The register has this record now.
    mutating func adopt(_ record: PoolRecord, askedAt: Instant) {
        needsRenewal = false
        discord.adopt(record.discord)
        if size != record.size || record.discord != nil || resize.isUnderWay {
            changed.insert(ShardRow.poolKey)
        }
        if size?.buckets != record.size?.buckets { pacer.emptyQueues() }
        // Under another count, a shard's number stands for other guilds.
        if size?.shards != record.size?.shards {
            supervisor.forgetShards()
        }
        size = record.size
        resize.adopt(record, at: askedAt)
        leases.grow(to: Int(clamping: record.reach))
        budget.adopt(record, for: &pacer, askedAt: askedAt)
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
