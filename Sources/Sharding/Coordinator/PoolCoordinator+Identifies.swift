import GossipCore

/// Whose turn it is to identify.
extension PoolCoordinator {
    mutating func identify(
        _ session: SessionID, _ turn: IdentifyTurn, age: UInt64, for asker: Asker, at now: Instant
    ) -> CoordinatorAnswer? {
        var asker = asker
        asker.ticket = turn.ticket
        expectTurn(at: now)
        if standbys[session] != nil { return identifyStandby(session, turn, age: age, for: asker, at: now) }
        let sessions = [session] + turn.others
        guard Set(sessions).count == sessions.count else { return .notFound }
        for session in sessions {
            guard let lease = lease(of: session) else { return missing(session) }
            guard lease.phase == .held else { return .notFound }
        }
        guard let size else { return .notFound }
        if !turn.others.isEmpty {
            for member in sessions { leases.updateGrant(on: member.shard) { $0.learn(.turn(session)) } }
        }
        let companions = turn.isFirst ? pacer.companions(of: session, in: session.shard % size.buckets) : []
        if turn.isFirst, turn.others.isEmpty, leases[session.shard]?.health.mayBeBeforeIdentify == true,
            pacer.replaceTurn(
                of: session, in: session.shard % size.buckets, by: turn.span, for: asker, at: now)
        {
            leases.update(session.shard) { $0.permitted = asker.request }
            leases.update(session.shard) { $0.health.onWait(until: now + turn.span) }
            // They ask for turns of their own, and would count twice.
            for other in companions { supervisor.backoff.onUnusedTurn(of: other.shard) }
            return .permit
        }
        let bot = leases[session.shard]?.holder.place ?? BotPlace(node: asker.node, instance: 0)
        let isPermitLost = leases[session.shard]?.seat.permitted == asker.request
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
            isRetry: supervisor.backoff.isRetrying(session.shard) || lease?.health.hasFailedTurn == true,
            round: (sessions.map(\.shard).min() ?? 0) / size.buckets)
        let waiting = IdentifyPacer.Waiting(
            session: session, shards: sessions.count,
            buckets: Set(sessions.map { $0.shard % size.buckets }).sorted(), span: turn.span, asker: asker,
            since: Self.time(age, before: now), askedAt: now, rank: rank, others: turn.others)
        switch pacer.ask(waiting, at: now) {
        case .permit: return .permit
        case .begun:
            onTurn(of: waiting, at: now)
            return .permit
        case .wait(let span):
            for session in sessions { leases.update(session.shard) { $0.turnAt = now + span } }
            return wait(span, sessions, isSlowed: false, at: now)
        case .superseded: return .later(1_000)
        }
    }

    /// A pool that rests has to promise turns again.
    mutating func expectTurn(at now: Instant) {
        guard conditions.onlyVoter != nil else { return }
        pacer.expectTurn(at: now)
        if !pacer.isCovered(now) { needsRenewal = true }
    }

    /// After the only voter's reboot, the first turn waits only for the hosts that have run on. They may have given turns
    /// themselves (docs/internals/fail-open.md).
    mutating func openTurnsEarly(at now: Instant) {
        guard let end = mayOpenUntil, leases.isRead else { return }
        let hasSurvivor = (0..<leases.reach).contains { shard in
            guard let lease = leases[shard], !leases.isFree(shard) else { return false }
            return !lease.session.wasGranted(in: term)
                && (!lease.seat.hasBeaten || lease.grant.keptUntil != nil)
        }
        guard !hasSurvivor || now >= end else { return }
        pacer.open(at: now)
        mayOpenUntil = nil
    }

    private static func time(_ milliseconds: UInt64, before now: Instant) -> Instant {
        now + Instant.Span(nanoseconds: -Int64(clamping: min(milliseconds, 600_000)) * 1_000_000)
    }

    /// Dark shards go first. Standbys go in the order in which they asked, so that one process after the other gets ready.
    private mutating func identifyStandby(
        _ session: SessionID, _ turn: IdentifyTurn, age: UInt64, for asker: Asker, at now: Instant
    ) -> CoordinatorAnswer {
        guard let size, turn.others.isEmpty else { return .notFound }
        var rank = IdentifyPacer.Rank(isPreparing: true)
        // A repair must not hold up its holder's own tries, unless that answers nothing.
        if let transfer = standbys.transfers[session.shard], transfer.cause == .repair {
            let isDark = leases[transfer.grant.shards].allSatisfy(\.health.isDark)
            rank = IdentifyPacer.Rank(
                isPreparing: !isDark, isRetry: !isDark, round: session.shard / size.buckets)
        }
        let waiting = IdentifyPacer.Waiting(
            session: session, buckets: [session.shard % size.buckets], span: turn.span, asker: asker,
            since: Self.time(age, before: now), askedAt: now, rank: rank)
        switch pacer.ask(waiting, at: now) {
        case .permit: return .permit
        case .begun:
            onTurn(of: waiting, at: now)
            return .permit
        case .wait(let span):
            succession.onWaitForTurn(at: now)
            return .turn(UInt64(max(span.nanoseconds / 1_000_000, 1)))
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

    /// Counts the identifies of a turn that has begun, unless it only replaces one whose permit was lost.
    mutating func onTurn(of waiting: IdentifyPacer.Waiting, at now: Instant) {
        let (request, standby) = (waiting.request.key, standbys[waiting.session])
        let former = standby == nil ? leases[waiting.session.shard]?.seat.permitted : standby?.permitted
        if waiting.asker.isPolling, former == request { pacer.refund(waiting.shards) }
        guard standby == nil else {
            return succession.onPermit(for: waiting.session.shard, request: request, at: now)
        }
        for session in [waiting.session] + waiting.others
        where leases[session.shard]?.seat.permitted != request {
            leases.update(session.shard) { $0.permitted = request }
            succession.noteReceiver(session, since: now)
            // A turn for several shards lasts for minutes, and is usually cut short.
            countIdentify(
                of: session.shard, at: now + waiting.span, pausingFrom: waiting.others.isEmpty ? nil : now)
        }
    }

    mutating func countIdentify(of shard: Int, at turn: Instant, pausingFrom start: Instant? = nil) {
        leases.update(shard) { $0.health.onTurn(at: turn) }
        if let bot = leases[shard]?.holder.place {
            supervisor.backoff.onIdentify(of: shard, by: bot, at: start ?? turn)
        }
    }

    mutating func permitDelivered(_ session: SessionID, at now: Instant) {
        pacer.delivered(session, at: now)
    }
}
