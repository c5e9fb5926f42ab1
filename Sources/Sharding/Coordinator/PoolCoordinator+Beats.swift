import GossipCore
import OrderedCollections

/// How leases are renewed and ended.
extension PoolCoordinator {
    /// - Returns: nil where the slot was not read yet; the node asks again.
    mutating func beat(
        _ session: SessionID, _ report: SessionReport, at node: NodeID, _ now: Instant
    ) -> CoordinatorAnswer? {
        hostTurns.onBeat(of: session, at: leases.grant(of: session)?.holder.instance, turns: report.ownTurns)
        noteLoad(report, of: session, at: node, now)
        if case .pledged(let attempt, _) = report.progress, lease(of: session)?.phase != .held {
            return missing(session) == nil ? nil : dismissal(of: session, pledgedTo: attempt)
        }
        guard let lease = lease(of: session) else {
            guard let terms = report.standby, !conditions.isStopped || report.deploy != nil else {
                return missing(session)
            }
            return standBy(session, terms, report, at: node, now)
        }
        switch lease.phase {
        case .granting: return report.standby.map(renewal)
        // After a resize there may be no such shard any more.
        case .over, .freeing: return session.shard < size?.shards ?? 0 ? .notFound : .noShards
        case .held: break
        }
        // Only `exec --processes` hears of a stop from its node.
        if conditions.isStopped, report.deploy == nil {
            _ = release(session.shard, since: session.madeAt, .restart, at: now)
        }
        // With a mandate, its host can start the program again without a lease.
        let needsNewGrant =
            report.gateway == .starting && lease.report.gateway == .connected
            && mandate(for: lease, report)?.kind ?? .stop == .stop
        if report.isKept, !kept.admits(node, conditions) || needsNewGrant && !kept.provesWrites(at: now) {
            needsRenewal = true
            return nil
        }
        changed.insert(session.shard)
        // A renewal tells this bot that nobody else had its shard, which is unknown if grants were lost.
        let isUncertain = lease.grant.isShort && now < grantsFrom && !terms.runsWithoutMajority
        if isUncertain || lease.grant.leave.map({ $0.until <= now && !report.isStopping }) == true {
            leases.end(session.shard)
            return .notFound
        }
        leases.renew(session.shard, by: report, terms, at: node, now)
        leases.update(session.shard) { seat in
            seat.take(report, at: now)
            seat.hasBeaten = true
            // A standby answers nobody before it has heard of its promotion.
            let isIdle = report.standby != nil && seat.health.failedSince != nil
            seat.health.onBeat(isIdle ? .starting : report.gateway, at: now)
        }
        if report.cluster != 0 { clocks.onBeat(report, of: session, at: now) }
        if report.gateway ?? .connected == .connected { succession.noteReceiver(session, since: nil) }
        supervisor.failover.onBeat(report.gateway, of: session.shard, at: now)
        supervisor.backoff.onBeat(report.gateway, of: session.shard)
        if restShares.review(at: now) { changed.insert(ShardRow.poolKey) }
        switch resize.step(on: session.shard, leases) {
        case .goOn(let order):
            let order = order ?? standbyOrder(for: lease, report, at: now)
            return .renewed(
                promise: promiseMilliseconds(of: lease), order ?? lease.grant.leave.map { .leave($0.reason) },
                restShare: report.rest.flatMap { restShare(on: session.shard, $0, at: now) },
                mandate: mandate(for: lease, report))
        case .hasMoved:
            leases.move(session.shard, to: resize.counts.generation)
            resize.noteChange(at: now)
            return .renewed(promise: promiseMilliseconds(of: lease))
        case .stop:
            leases.end(session.shard)
            return .notFound
        }
    }

    private mutating func restShare(on shard: Int, _ wish: RestDemand, at now: Instant) -> Int? {
        guard let process = leases[shard]?.grant.process else { return nil }
        return restShares.share(of: process, on: shard, wish, at: now) { [leases] process, shard in
            leases[shard].map { $0.grant.process == process && $0.phase == .held } ?? false
        }
    }

    mutating func onSnapshot(_ shards: [(shard: Int, isUp: Bool)], of cluster: UInt64, at now: Instant) {
        for (shard, isUp) in shards where shard >= 0 && leases[shard]?.holder.cluster == cluster {
            leases.update(shard) { $0.health.onSnapshot(isUp: isUp, at: now) }
            supervisor.failover.onBeat(leases[shard]?.health.gateway, of: shard, at: now)
            changed.insert(shard)
        }
    }

    /// Nodes renewed the leases of their bots themselves while this coordinator could not act. So each session
    /// goes on until its bot had time to beat again.
    mutating func renewAll(at now: Instant) {
        for shard in leases.held {
            leases.updateGrant(on: shard) { [terms] in $0.promise(terms, at: now) }
            leases.update(shard) { $0.heardAt = now }
            changed.insert(shard)
        }
    }

    func lease(of session: SessionID) -> Lease? {
        leases[session.shard].flatMap { $0.session.isSame(as: session) ? $0 : nil }
    }

    /// The answer about a session without a lease: not found, or nil while its slot was not read yet.
    mutating func missing(_ session: SessionID) -> CoordinatorAnswer? {
        guard lease(of: session) == nil, leases.isUnread(session.shard) else { return .notFound }
        leases.hurry(session.shard)
        return nil
    }

    func promiseMilliseconds(of lease: Lease) -> UInt64 { promiseMilliseconds(isShort: lease.grant.isShort) }

    func promiseMilliseconds(isShort: Bool) -> UInt64 {
        UInt64(max((isShort ? terms.shortened : terms).promise.nanoseconds, 0) / 1_000_000)
    }

    /// The bot says that nobody runs the session any more.
    /// - Parameter handover: for the next bot on the shard.
    mutating func end(
        _ session: SessionID, leaving handover: [UInt8] = [], at now: Instant
    ) -> CoordinatorAnswer? {
        ledger.onEnd(of: session.grant)
        if standbys[session] != nil {
            pacer.end(session, at: now)
            dropStandby(on: session.shard, hasFailed: true, at: now)
            return .ended
        }
        guard let lease = lease(of: session) else { return missing(session) }
        switch lease.phase {
        case .granting: return nil
        case .freeing: return .notFound
        case .over where lease.switchedAt != nil: return .ended
        case .held, .over: break
        }
        handovers.leave(handover, on: session.shard, of: resize.counts.count(of: lease.session), at: now)
        let seats = leases[lease.grant.shards]
        for each in seats { onSurrender(each.session, at: now) }
        if resize.isUnderWay, !resize.isGrowing, lease.phase == .over, !lease.health.isDark {
            spares.onStopToShrink(at: now)
        }
        // A bot that has sent a beat has shown that the session before it is gone.
        let mayHaveFormer = lease.phase == .over && !seats.contains(where: \.seat.hasBeaten)
        let end = mayHaveFormer ? leases.formerDeadline(of: lease.grant, at: now) : now
        leases.end(session.shard, by: min(end, lease.deadline))
        return .ended
    }

    /// Its process handles no more events, and does not identify.
    mutating func onSurrender(_ session: SessionID, at now: Instant) {
        pacer.end(session, at: now)
        if !standbys.table.isEmpty { succession.onSurrender(of: resize.counts.successors(of: session.shard)) }
        leases.updateGrant(on: session.shard) { $0.keptUntil = nil }
    }

    /// An operator wants the bot whose session began at `since` to give its shard back.
    mutating func release(_ shard: Int, since: WallTime, _ reason: LeaveReason, at now: Instant)
        -> CoordinatorAnswer
    {
        // No session began then. A rolling restart announces a repair in this way.
        if since.milliseconds == 0 {
            supervisor.backoff = IdentifyBackoff()
            withSuccession(at: now) { $0.onRollingRestart($1) }
        }
        guard let lease = leases[shard], lease.phase == .held, lease.session.madeAt == since else {
            return .notFound
        }
        if lease.grant.leave == nil {
            withSuccession(at: now) { $0.onAction(on: shard, $1) }
            leases.updateGrant(on: shard) { $0.leave = (reason, now + Grant.leaveSpan) }
            let process = leases.shards(ofProcessOn: shard)
            let isWhole = !process.contains { leases[$0]?.health.isDark == true }
            for shard in process {
                supervisor.backoff.onRelease(of: shard)
                released.insert(shard)
                if let lease = leases[shard], isWhole, now - (lease.seat.heardAt ?? .zero) < .seconds(6) {
                    clocks.onRelease(of: shard)
                }
            }
            lastRelease = ShardRelease(since: since, reason: reason)
            changed.insert(ShardRow.poolKey)
        }
        return .ended
    }

    /// A node has told the bot of this request to ask again, so nobody runs a shard that is granted to it.
    mutating func giveBack(_ request: SessionID, at now: Instant) -> CoordinatorAnswer? {
        connects[request.request]?.isGivenUp = true
        leases.refuse(request)
        if let standby = standbys.cluster(of: request).first, standby.report == nil {
            dropStandby(on: standby.session.shard, hasFailed: false, at: now)
        }
        guard let shard = leases.grant(of: request)?.shards.first, let lease = leases[shard],
            !leases[lease.grant.shards].contains(where: \.seat.hasBeaten)
        else {
            return leases.isRead ? .ended : nil
        }
        switch lease.phase {
        case .granting, .held:
            pacer.end(lease.session, at: now)
            handovers.giveBack(lease.session)
            leases.giveBack(lease.grant, at: now)
            supervisor.failover.onGiveBack(of: shard, &spares, at: now)
        case .over, .freeing: break
        }
        return .ended
    }
}
