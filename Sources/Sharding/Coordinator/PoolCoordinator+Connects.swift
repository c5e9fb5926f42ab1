import GossipCore
import OrderedCollections

/// How bots get their shards.
extension PoolCoordinator {
    mutating func connect(
        _ request: SessionID, instance: UInt64, cluster: UInt64, can abilities: BotAbilities = [],
        waiter: UInt32 = 0, claim: ClusterClaim? = nil, for asker: Asker, at now: Instant
    ) -> CoordinatorAnswer? {
        guard connects.count < PoolSize.shardsMax || connects[request] != nil else { return .later(5_000) }
        if let claim {
            hostTurns.onClaim(claim)
            ledger.onClaim(claim, at: asker.node, now)
            connects.removeAll { $1.isGivenUp && $1.claim?.host == claim.host }
        } else if resize.isUnderWay, connects[request] == nil {
            forgetGivenUp(of: asker.node)
        }
        let connect = Connect(
            asker: asker, instance: instance, cluster: cluster, abilities: abilities, waiter: waiter,
            claim: claim, askedAt: now)
        let answer = serve(request, connect, at: now)
        connects[request] = answer == nil ? connect : nil
        // Tells the node to keep this request for the bot's next one.
        if answer == nil, conditions.decisionTime > .milliseconds(500), leases.grant(of: request) != nil {
            return .turn(1)
        }
        return answer
    }

    /// This coordinator could not act for a while, so it heard neither beats nor the repetitions of requests that it is granting.
    mutating func excuseSilence(at now: Instant) {
        kept.prolong(&leases, terms, at: now)
        // A host that keeps its leases may have given turns itself.
        for lease in leases[leases.held] where lease.grant.keptUntil != nil {
            succession.noteReceiver(lease.session, since: nil)
        }
        leases.excuseLapses(at: now)
        succession.excuseSilence(at: now)
        for request in connects.keys where leases.grant(of: request) != nil {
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
    mutating func serve(
        _ request: SessionID, _ connect: Connect, at now: Instant
    ) -> CoordinatorAnswer? {
        guard let size else { return .later(5_000) }
        guard leases.isRead else { return nil }
        if conditions.isStopped, leases.grant(of: request) == nil { return .later(1_000) }
        if let claim = connect.claim { return serve(claim, request, connect, size, at: now) }
        if let shard = leases.grant(of: request)?.shards.first, let lease = leases[shard] {
            return answer(lease, to: connect, size, at: now)
        }
        if let standby = standbys.cluster(of: request).first {
            return welcome(standby.session, standby.terms)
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
            if let answer = offerStandby(to: request, connect, at: now) { return answer }
            spares.onSpare(connect.spare, at: now)
            return .noShards
        case .later:
            if let answer = offerStandby(to: request, connect, at: now) { return answer }
            spares.onSpare(connect.spare, at: now)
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
        let isShort =
            connect.abilities.contains(.shortLease) && conditions.mayExtendRegisters
            && leases.allowsShortLease(on: shard)
        grant(session, to: connect, isShort: isShort, at: now)
        succession.noteReceiver(session, since: nil)
        return nil
    }

    mutating func grant(_ session: SessionID, to connect: Connect, isShort: Bool, at now: Instant) {
        let shard = session.shard
        let holder = Grant.Holder(
            instance: connect.instance, cluster: connect.cluster, node: connect.asker.node)
        var grant = Grant(of: session, to: holder, isShort: isShort, isTold: false, until: now)
        grant.promise(terms, at: now)
        leases.add(Seat(session: session), to: grant)
        spares.onGrant(to: connect.spare)
        expectTurn(at: now)
        released.remove(shard)
        supervisor.onGrant(of: shard, to: connect.spare)
        if supervisor.discountSpare(at: connect.asker.node) { changed.insert(ShardRow.poolKey) }
    }

    /// The answer to a bot while no identify is left to give out.
    mutating func waitForPermits() -> CoordinatorAnswer? {
        if pacer.isSpent { return .later(60_000) }
        needsRenewal = true
        return nil
    }

    /// Chooses a shard for a bot: that of its instance, else one that was released, else the lowest free one.
    private mutating func choose(for connect: Connect, _ size: PoolSize, at now: Instant) -> Resize.Choice {
        let (spare, needed): (Spare, BotAbilities) = (connect.spare, resize.isLive ? .standBy : [])
        let yields =
            (spare.abilities.contains(.lastResort) || supervisor.failover.hasVacancy(leases))
            && (spares.expectsBetter(than: spare, ableTo: needed, at: now)
                || spares.prefersAnother(to: spare, for: .shard(needed, isFree: leases.isFree), at: now))
        let needsShard =
            leases.shard(ofInstance: connect.instance) == nil && leases.lowestFree(below: size.shards) == nil
        if !yields, needsShard || resize.isUnderWay, leases.reclaim(at: now) {
            promoteStandbys(at: now)
        }
        if resize.isUnderWay {
            // It still counts as a bot that waits, since a group may need all spares.
            if yields { return .later }
            let canStandBy = connect.abilities.contains(.standBy)
            return resize.choose(for: connect.instance, canStandBy: canStandBy, leases, at: now)
        }
        if yields { return .none }
        let own = leases.shard(ofInstance: connect.instance).flatMap { $0 < size.shards ? $0 : nil }
        let handedBack = released.filter { $0 < size.shards && leases.isFree($0) }.min()
        guard var shard = own ?? handedBack ?? leases.lowestFree(below: size.shards) else { return .none }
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
    mutating func answer(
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
            if !lease.grant.isTold { countIdentify(of: shard, at: turnAt) }
        }
        handovers.take(lease.session)
        leases.updateGrant(on: shard) { [terms] grant in
            grant.promise(terms, at: now)
            grant.isTold = true
        }
        leases.update(shard) { seat in
            (seat.heardAt, seat.turnAt) = (now, turnAt)
            seat.health.onWait(until: turnAt)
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
        if let turnAt = lease.seat.turnAt { return turnAt }
        let last = leases.lastTurn(in: bucket, of: buckets) ?? .zero
        return max(pacer.opening(of: bucket, at: now), last + IdentifyTurn().span + IdentifyPacer.window)
    }

    /// What the former bot on this shard left, if this bot can use it.
    private func handover(for session: SessionID, _ connect: Connect, at now: Instant) -> [UInt8]? {
        guard connect.abilities.contains(.resume) else { return nil }
        return handovers.text(for: session, of: resize.counts.count(of: session), at: now)
    }
}
