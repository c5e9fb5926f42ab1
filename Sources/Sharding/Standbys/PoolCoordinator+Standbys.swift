import GossipCore

/// How a standby gets its session, and then its shard (docs/operating/deploying.md).
extension PoolCoordinator {
    /// How long a shard whose holder has switched is kept for its standby, which a new coordinator has yet to hear.
    private static let switchSpan = Instant.Span.seconds(6)
    /// The part of that in which the first shard of a group waits for the others.
    private static let groupSpan = Instant.Span.seconds(3)

    /// An operator wants standbys to take over from the process whose session on this shard began at `since`.
    mutating func succeed(_ shard: Int, since: WallTime, _ order: StandbyOrder, at now: Instant)
        -> CoordinatorAnswer
    {
        withSuccession(at: now) { $0.onOrder(order, for: shard, since: since, $1) }
    }

    /// Makes a bot that gets no shard a standby, if one is needed.
    mutating func offerStandby(to request: SessionID, _ connect: Connect, at now: Instant)
        -> CoordinatorAnswer?
    {
        guard connect.abilities.contains(.succeed), conditions.allowsStandbys, resize.joint == nil,
            let shard = succession.takeShard(for: connect.cluster, connect.spare, among: spares, now)
        else { return nil }
        var terms = StandbyReport(shards: resize.counts.current)
        (terms.instance, terms.cluster) = (connect.instance, connect.cluster)
        terms.wantsShortLease = connect.abilities.contains(.shortLease)
        let session = request.granted(shard, resize.counts.generation, in: term)
        succession.addStandby(session, terms, at: connect.asker.node, now)
        spares.forget(connect.spare)
        return welcome(session, terms)
    }

    func welcome(_ session: SessionID, _ terms: StandbyReport) -> CoordinatorAnswer {
        .connected(
            session, shards: UInt64(terms.shards),
            promise: promiseMilliseconds(isShort: terms.wantsShortLease),
            sleep: 0, isStandby: true)
    }

    /// The beat of a standby that has no lease. The promise keeps its program running, and gives it no event.
    mutating func standBy(
        _ session: SessionID, _ terms: StandbyReport, _ report: SessionReport, at node: NodeID, _ now: Instant
    ) -> CoordinatorAnswer? {
        guard leases.isRead else { return missing(session) == nil ? nil : renewal(terms) }
        if standbys[session] == nil {
            guard standbys.table[session.shard] == nil, !leases.hasEnded(session),
                Standbys.fits(session, terms, resize)
            else { return .notFound }
            succession.addStandby(session, terms, isTrial: report.isTrial, at: node, now)
        }
        succession.onBeat(ofStandbyOn: session.shard, report, at: node, now)
        if report.isStopping {
            dropStandby(
                on: session.shard, hasFailed: standbys.transfers[session.shard]?.cause != .leaving,
                at: now)
            return .notFound
        }
        if resize.joint?.isSpent(report.progress) == true {
            dropStandby(on: session.shard, hasFailed: false, at: now)
            return .notFound
        }
        // A holder that is only slow answers sooner than a standby that still waits for its turn.
        if resize.joint == nil, standbys[session]?.isLoaded == true,
            leases.reclaim(session.shard % resize.counts.groups, at: now)
        {
            promoteStandbys(at: now)
        }
        let step =
            standbys[session]?.isDormant == true
            ? succession.step(forReserveOn: session.shard, at: now)
            : report.progress.flatMap {
                resize.joint?.onBeat(ofStandby: session, $0)
                    ?? succession.step(forStandby: session, $0, resize)
            }
        return .renewed(
            promise: promiseMilliseconds(isShort: terms.wantsShortLease),
            step.map { .step($0) })
    }

    func renewal(_ terms: StandbyReport) -> CoordinatorAnswer {
        .renewed(promise: promiseMilliseconds(isShort: terms.wantsShortLease))
    }

    /// The holder handles no events from this time on.
    /// - Returns: nil until its slot has another value. Until then the next coordinator would have to hear the time again.
    mutating func switchOver(_ session: SessionID, from time: UInt64, at now: Instant) -> CoordinatorAnswer? {
        guard let lease = lease(of: session), lease.phase == .held || lease.phase == .over else {
            return missing(session) == nil || leases.mayHaveInSlot(session) ? nil : .ended
        }
        guard lease.switchedAt == nil else { return nil }
        onSurrender(session, at: now)
        leases.onSwitch(of: session.shard, from: time, until: now + Self.switchSpan)
        return nil
    }

    /// Gives standbys the shards whose holders have switched, or are gone.
    mutating func promoteStandbys(at now: Instant) {
        guard leases.isRead, now >= grantsFrom, resize.joint?.stage ?? .done == .done else { return }
        let counts = resize.counts
        // The canary has died between the commit and its promotion. A new coordinator may only not have heard it yet.
        for transfer in resize.isUnderWay || now < standbys.opensAt ? [] : standbys.transfers.all
        where transfer.cause.purpose == .canary {
            for lease in leases[transfer.grant.shards] { addReserve(after: lease, at: now) }
        }
        let candidates = standbys.table.keys.filter { shard in
            leases[shard]?.phase != .held
                && leases[shard % counts.groups].map { $0.phase == .held && counts.isFormer($0.session) }
                    != true
        }
        // The first shard of a group comes last.
        for shard in candidates.sorted(by: >) {
            guard let standby = standbys.table[shard], standby.report != nil, !standby.isTrial,
                now - standby.heardAt < Self.switchSpan,
                Standbys.fits(standby.session, standby.terms, resize), let begin = begin(on: shard, at: now)
            else { continue }
            // A host of 0.6.0 that is only cut off notices nothing but a further identify.
            if terms.asksWitness, !conditions.allowsAges, begin == 0, standby.report?.gateway == .connected,
                !standby.hasHolderEnded, leases.grant(of: standby.session) == nil
            {
                dropStandby(on: shard, hasFailed: false, at: now)
            } else {
                promote(standby, from: begin, at: now)
            }
        }
    }

    mutating func promote(_ standby: Standbys.Standby, from begin: UInt64, at now: Instant) {
        guard let report = standby.report else { return }
        let shard = standby.session.shard
        // The shards that its process has got earlier may be lost already.
        guard leases.grant(of: standby.session)?.phase ?? .held == .held else {
            return dropStandby(on: shard, hasFailed: false, at: now)
        }
        let holder = Grant.Holder(
            instance: standby.terms.instance, cluster: report.standby?.cluster ?? standby.terms.cluster,
            node: standby.node)
        var grant = Grant(
            of: standby.session, to: holder, isShort: standby.terms.wantsShortLease, isTold: true, until: now)
        grant.promise(terms, at: now)
        if report.process != 0 { grant.learn(.name(report.process)) }
        var seat = Seat(session: standby.session, beginsAt: begin)
        seat.take(report, at: now)
        // The holder has died, or has failed on this shard.
        if begin == 0 || leases[shard]?.health.isDark == true, report.cluster != 0 {
            seat.health.retry(since: clocks.darkSince(seat.session) ?? now)
        } else {
            seat.health.onBeat(report.gateway, at: now)
        }
        let former = leases[shard]
        leases.add(seat, to: grant)
        if standby.isReserve || !standby.session.wasGranted(in: term) {
            succession.noteReceiver(seat.session, since: nil)
        } else if let first = standby.identifies.first {
            succession.noteReceiver(seat.session, since: begin == 0 ? now : first)
        }
        if standbys.transfers[shard]?.cause != .repair {
            supervisor.backoff.onRelease(of: shard)
        } else if !standby.identifies.isEmpty, let bot = holder.place {
            supervisor.backoff.onIdentify(of: shard, by: bot, at: now)
        }
        succession.onPromotion(of: shard)
        if let former, !standby.isReserve { addReserve(after: former, at: now) }
        changed.insert(shard)
    }

    private mutating func addReserve(after lease: Lease, at now: Instant) {
        if !leases.hasEnded(lease.session.inReserve) {
            succession.addReserve(after: lease, of: resize.counts.current, at: now)
        }
    }

    /// The time of the first event that the standby on a shard may handle; zero for new events only, and nil while another
    /// bot may handle them.
    private func begin(on shard: Int, at now: Instant) -> UInt64? {
        let counts = resize.counts
        let group = shard % counts.groups
        let others = counts.places(of: group).filter { $0 != shard }.map { leases[$0] }
        guard let former = leases[group], former.phase == .over, let time = former.switchedAt else {
            let isAlone = others.allSatisfy {
                $0.map { !counts.isFormer($0.session) && !$0.mayHaveFormer(at: now) } ?? true
            }
            return leases.isFree(shard) && isAlone ? 0 : nil
        }
        guard shard == group else {
            return leases[shard] == nil && counts.isFormer(former.session) ? time : nil
        }
        // The former holder repeats its time only for as long as its slot names it.
        let areOthersSafe = others.allSatisfy { $0?.phase == .held }
        return areOthersSafe || former.deadline - now < Self.groupSpan ? time : nil
    }

    /// What a running bot or a promoted standby has to do.
    mutating func standbyOrder(for lease: Lease, _ report: SessionReport, at now: Instant) -> Switching.Order?
    {
        let shard = lease.session.shard
        if report.standby != nil {
            // The slots must keep the decision until all of them have it.
            if let joint = resize.joint, joint.grantsFormer == nil {
                return .step(.pace(milliseconds: joint.paceMilliseconds))
            }
            return lease.seat.beginsAt > 0 ? .at(lease.seat.beginsAt) : .now
        }
        if lease.seat.beginsAt > 0 { leases.onBegin(of: shard) }
        guard let procedure = succession.procedure(for: lease.session, report, &resize.joint, at: now) else {
            return nil
        }
        return withSuccession(at: now) { $0.order(forHolder: lease, report, procedure, $1) }
    }

    func standbySummary(at now: Instant) -> StandbySummary {
        var summary = StandbySummary()
        let successors = standbys.table.values.filter { !$0.isTrial && !$0.isReserve }
        summary.count = successors.count
        summary.ready = successors.count { $0.isReady(at: now) }
        summary.unsignedAt = unsignedNode(at: now)
        summary.failure = standbys.failure
        summary.isRoomComing = leases.held.contains { leases[$0]?.report.isRoomComing == true }
        summary.room = spares.counts(ableTo: .succeed, at: now).values.reduce(0, +)
        summary.isRoomElastic = !spares.counts(ableTo: .multiply, at: now).isEmpty
        summary.hosts = HostRoom(leases, spares.waiting(at: now))
        // `exec` gives the figure of a process for each of its shards.
        let reports =
            successors.isEmpty
            ? leases.held.compactMap { leases[$0]?.report } : successors.compactMap(\.report)
        let loading = reports.filter { $0.loadingGuilds > 0 }.map { [$0.process, $0.loadingGuilds] }
        summary.loadingGuilds = min(Set(loading).reduce(0) { $0 + Int($1[1]) }, Int(UInt32.max))
        return summary
    }
}
