import GossipCore

/// Decides between a process that stands aside and its successor: the one that answers on more shards stays (docs/concepts/repairs.md).
extension PoolCoordinator {
    /// A holder beats every 5 s at least.
    private static let reportLife = Instant.Span.seconds(6)

    /// - Returns: nil while the cluster is on its way back.
    mutating func serve(_ offer: ClusterOffer, _ request: SessionID, _ connect: Connect, at now: Instant)
        -> CoordinatorAnswer?
    {
        guard conditions.allowsAges, !resize.isUnderWay, offer.count == resize.counts.current,
            offer.former.generation == resize.counts.generation
        else { return .noShards }
        let mayComeBack = offer.connected > 0 || offer.startingFor > 0
        for lease in leases[offer.shards] where mayComeBack {
            // A successor that is cut off may have given itself turns.
            if leases.reclaim(lease.session.shard, at: now) || leases.isFree(lease.session.shard),
                lease.grant.mayRunOn,
                lease.phase == .held
            {
                succession.noteReceiver(lease.session, since: lease.seat.heardAt)
            }
        }
        promoteStandbys(at: now)
        let present = leases[offer.shards].filter { $0.phase != .freeing }
        let holders = present.filter { $0.switchedAt == nil }
        let answered = holders.filter { $0.phase != .over && $0.report.gateway ?? .connected == .connected }
        if answered.count(where: { $0.seat.hasBeaten && now - ($0.seat.heardAt ?? .zero) < Self.reportLife })
            == offer.shards.count
        {
            return .renewed(promise: 0, .step(.finish(succession.absence(of: offer, request, at: now))))
        }
        // Two processes with as many shards must not change places at each reconnect.
        let reconnecting = holders.count {
            !answered.isEmpty && $0.health.connectedAt != nil
                && now - ($0.health.darkSince ?? .zero) < conditions.moveAfter
        }
        let isAhead =
            answered.isEmpty
            && holders.allSatisfy {
                !$0.report.hasGate && now - ($0.health.firstBeatAt ?? now) < .seconds(offer.startingFor)
            }
        guard mayComeBack, offer.connected > answered.count + reconnecting || isAhead,
            !present.contains(where: { $0.grant.id == offer.former.grant }),
            holders.allSatisfy({ $0.grant.shards.allSatisfy(offer.shards.contains) })
        else {
            // Its room may be all that there is for a new process.
            let isInTheWay =
                spares.room == 0 && (!standbys.open.isEmpty || leases.hasVacancy(below: offer.count, at: now))
                && now >= standbys.opensAt
            return isInTheWay ? .noShards : .renewed(promise: 0, .step(.wait))
        }
        for lease in holders where lease.phase == .held && lease.session.shard == lease.grant.shards[0] {
            withSuccession(at: now) { $0.onComeback(against: lease.grant, with: max(offer.connected, 1), $1) }
        }
        guard holders.isEmpty else { return nil }
        grant(
            .init(shards: offer.shards, generation: resize.counts.generation), to: request, connect, at: now)
        let time = present.count == offer.shards.count ? present.compactMap(\.switchedAt).max() ?? 0 : 0
        for lease in leases[offer.shards] {
            leases.update(lease.session.shard) { $0.beginsAt = time }
            succession.noteReceiver(lease.session, since: nil)
        }
        return nil
    }
}
