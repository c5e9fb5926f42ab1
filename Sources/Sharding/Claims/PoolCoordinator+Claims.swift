import GossipCore

/// How hosts get their clusters (docs/internals/clusters.md).
extension PoolCoordinator {
    /// - Returns: nil while the host has to wait.
    mutating func serve(
        _ claim: ClusterClaim, _ request: SessionID, _ connect: Connect, _ size: PoolSize, at now: Instant
    ) -> CoordinatorAnswer? {
        if let grant = leases.grant(of: request) {
            return answer(leases[grant.shards], to: connect, size, at: now)
        }
        if let standing = standbyGrant(of: request) { return standing }
        guard now >= grantsFrom else { return .later(5_000) }
        if claim.abilities.contains(.shortLease), conditions.isLevelSettling { return nil }
        if leases.hasEnded(request) { return .later(1_000) }
        if let offer = claim.offer { return serve(offer, request, connect, at: now) }
        if pacer.permits == 0 { return waitForPermits() }
        let isReturning = claim.abilities.contains(.returning)
        if isReturning, resize.isUnderWay { return .noShards }
        if !isReturning { spares.onSpare(connect.spare, at: now) }
        guard !resize.isUnderWay || resize.isInPass else { return nil }
        guard let cluster = choose(for: claim, connect, at: now) else {
            if isReturning { return .noShards }
            // A claim that waits is looked at again and again, and standbys can load for many minutes.
            // After a joint switch, the resize only waits for the former processes to finish.
            let isNeededSoon =
                resize.isGrowing && resize.joint?.stage != .done
                && !(resize.isLive && standbys.open.isEmpty && !standbys.table.isEmpty)
            return offerStandbys(to: request, claim, connect, at: now)
                ?? offerTrial(to: request, claim, connect, at: now) ?? (isNeededSoon ? nil : .noShards)
        }
        grant(cluster, to: request, connect, at: now)
        ledger.onStart(of: cluster.key(resize.counts), as: request.grant, at: claim.host)
        resize.onGrant(ofShards: claim.size)
        if !isReturning { spares.onClaimServed(connect.spare, at: now) }
        return nil
    }

    mutating func grant(
        _ cluster: ClusterChoice.Cluster, to request: SessionID, _ connect: Connect, at now: Instant
    ) {
        let isShort =
            connect.abilities.contains(.shortLease) && conditions.mayExtendRegisters
            && cluster.shards.allSatisfy(leases.allowsShortLease)
        for (index, shard) in cluster.shards.enumerated() {

            let session = request.member(index).granted(shard, cluster.generation, in: term)
            grant(session, to: connect, isShort: isShort, at: now)
            // Its program starts at once, and has no excuse before it has asked for a turn.
            leases.update(shard) { $0.turnAt = now }
            if let since = clocks.onGrant(of: session, at: now) {
                leases.update(shard) { $0.health.retry(since: since) }
            }
        }
    }

    private mutating func choose(for claim: ClusterClaim, _ connect: Connect, at now: Instant)
        -> ClusterChoice.Cluster?
    {
        let (clusters, due) = ClusterChoice(claim: claim, leases: leases, resize: resize, now: now).vacant()
        if claim.abilities.contains(.returning) {
            return clusters.first { !$0.shards.contains(where: leases.isFree) }
        }
        // A program that ends in the instant of its SIGTERM frees its shards before its host can tell its new load.
        let leased = clusters.contains { released.contains($0.shards[0]) } ? leasedByHost : nil
        let wanted = clusters.lazy.filter { [leases, spares, ledger, resize, released] cluster in
            claim.accepts(cluster.shards)
                && !(cluster.shards.allSatisfy(leases.isFree)
                    && spares.prefersAnother(
                        to: connect.spare, for: .cluster(cluster.shards, leased: leased),
                        fit: ledger.fit(
                            of: cluster.key(resize.counts), wasStopped: released.contains(cluster.shards[0])),
                        at: now))
        }
        // A cluster whose identifies are slowed down must not keep the others from starting.
        func rank(_ cluster: ClusterChoice.Cluster) -> Int {
            let shard = cluster.shards[0]
            if !leases.isFree(shard) || released.contains(shard) { return 0 }
            return supervisor.backoff.delay(of: shard, for: connect.bot, at: now) == nil ? 1 : 2
        }
        if let best = wanted.min(by: { rank($0) < rank($1) }) { return best }
        if leases.reclaim(at: now) {
            promoteStandbys(at: now)
            return choose(for: claim, connect, at: now)
        }
        if clusters.isEmpty, !resize.isLive { changed.formUnion(resize.clear(due, &leases, at: now)) }
        return nil
    }

    private var leasedByHost: [UInt64: Int] {
        (0..<leases.reach).reduce(into: [:]) {
            if let lease = leases[$1], lease.phase == .held || lease.phase == .granting {
                $0[lease.holder.instance, default: 0] += 1
            }
        }
    }

    private mutating func answer(_ granted: [Lease], to connect: Connect, _ size: PoolSize, at now: Instant)
        -> CoordinatorAnswer?
    {
        // A former coordinator may have written only some of the slots.
        if granted.contains(where: { $0.phase == .over || $0.phase == .freeing || $0.holder.node == nil }) {
            return .later(1_000)
        }
        guard granted.allSatisfy({ $0.phase == .held }) else { return nil }
        for lease in granted { _ = answer(lease, to: connect, size, at: now) }
        let first = granted[0]
        var absence = connect.claim?.offer.map { succession.absence(of: $0, first.session, at: now) }
        absence?.endedAt = first.seat.beginsAt
        return .claimed(
            ClusterGrant(
                sessions: granted.map(\.session), shards: resize.counts.count(of: first.session),
                promiseMilliseconds: promiseMilliseconds(of: first), isShort: first.grant.isShort,
                absence: absence))
    }

    private mutating func offerStandbys(
        to request: SessionID, _ claim: ClusterClaim, _ connect: Connect, at now: Instant
    ) -> CoordinatorAnswer? {
        guard let shards = withSuccession(at: now, { $0.takeShards(for: claim, connect.spare, $1) }) else {
            return nil
        }
        addStandbys(on: shards, for: request, claim, connect, at: now)
        return standbyGrant(of: request)
    }

    private mutating func offerTrial(
        to request: SessionID, _ claim: ClusterClaim, _ connect: Connect, at now: Instant
    ) -> CoordinatorAnswer? {
        guard claim.wantsTrial, let shard = standbys.trialShard(leases, resize, at: now),
            ledger.fit(of: .init([shard], of: resize.counts.current))(claim.host).isEnough
        else { return nil }
        addStandbys(on: [shard], isTrial: true, for: request, claim, connect, at: now)
        return standbyGrant(of: request)
    }

    private mutating func addStandbys(
        on shards: [Int], isTrial: Bool = false, for request: SessionID, _ claim: ClusterClaim,
        _ connect: Connect, at now: Instant
    ) {
        ledger.onStart(of: .init(shards, of: resize.counts.current), as: request.grant, at: claim.host)
        var terms = StandbyReport(shards: resize.counts.current)
        (terms.instance, terms.wantsShortLease) = (claim.host, claim.abilities.contains(.shortLease))
        for (index, shard) in shards.enumerated() {
            let session = request.member(index).granted(shard, resize.counts.generation, in: term)
            succession.addStandby(session, terms, isTrial: isTrial, at: connect.asker.node, now)
        }
        spares.onClaimServed(connect.spare, at: now)
    }

    private func standbyGrant(of request: SessionID) -> CoordinatorAnswer? {
        let cluster = standbys.cluster(of: request)
        guard let terms = cluster.first?.terms else { return nil }
        return .claimed(
            ClusterGrant(
                sessions: cluster.map(\.session), shards: terms.shards,
                promiseMilliseconds: promiseMilliseconds(isShort: terms.wantsShortLease),
                isShort: terms.wantsShortLease, isStandby: true, isTrial: cluster[0].isTrial))
    }
}
