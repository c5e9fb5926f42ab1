import GossipCore

/// Passes the steps of a switch between a holder and its standbys (docs/switching.md). No step changes a lease.
extension PoolCoordinator {
    /// The `exec` of this holder has got SIGTERM.
    /// - Returns: whether a standby has started, or can.
    mutating func relieve(_ lease: Lease, at now: Instant) -> Bool {
        let shard = lease.session.shard
        guard conditions.allowsStandbys, !resize.isUnderWay,
            standbys.table[shard] != nil || spares.hasRoom(besides: lease.holder.instance, at: now)
        else { return false }
        let isNew = standbys.transfers[of: lease.session]?.cause != .leaving
        for holder in isNew ? leases[leases.shards(ofProcessOn: shard)] : [lease] {
            standbys.want(holder.grant, for: .leaving, at: now)
        }
        if isNew { standbys.review(&leases, resize, at: now) }
        return standbys.transfers[of: lease.session]?.phase != .calledOff
    }

    mutating func step(forStandby session: SessionID, _ progress: SwitchProgress) -> SwitchStep? {
        if let step = resize.joint?.onBeat(ofStandby: session, progress) { return step }
        if case .reopen = standbys[session]?.step { return standbys[session]?.step }
        guard progress == .idle else { return nil }
        // It may wait many minutes for the identifies of its group.
        let isFar =
            resize.isLive
            && resize.counts.successors(of: session.shard).contains {
                standbys.table[$0]?.report?.gateway != .connected
            }
        return standbys[session]?.step ?? (isFar ? .rest : nil)
    }

    /// - Returns: nil if the holder is to handle its events, also one that has closed its gate.
    mutating func switchOrder(for holder: SessionID, _ report: SessionReport, at now: Instant)
        -> Switching.Order?
    {
        let order = nextOrder(for: holder, report.progress, at: now)
        guard case .step(.close(let attempt, let count, _)) = order else { return order }
        let counts = ShardCounts(current: count, former: resize.counts.count(of: holder))
        let withAges =
            conditions.allowsAges && report.hasAges
            && counts.successors(of: holder.shard).allSatisfy { standbys.table[$0]?.report?.hasAges == true }
        return .step(.close(attempt: attempt, shards: count, withAges: withAges))
    }

    private mutating func nextOrder(for holder: SessionID, _ progress: SwitchProgress?, at now: Instant)
        -> Switching.Order?
    {
        guard resize.joint == nil else {
            return resize.joint?.onBeat(ofHolder: holder, progress, at: now).map { .step($0) }
        }
        if case .pledged(let attempt, _) = progress { return .step(outcome(ofAbandoned: attempt)) }
        let places =
            resize.counts.isFormer(holder) ? Array(resize.counts.places(of: holder.shard)) : [holder.shard]
        let successors = places.compactMap { standbys.table[$0] }
        let attempt = successors.isEmpty ? 0 : Shards.hash(successors.map(\.attemptName).joined())
        switch progress {
        case .saved(attempt, let events):
            if successors.contains(where: { $0.hasStalled(at: now) }) { return nil }
            for part in events where places.contains(part.shard) {
                standbys.pass(
                    .restore(
                        attempt: attempt, shards: resize.counts.count(of: holder), [part.naming(holder.shard)]
                    ), to: part.shard)
            }
            let areRestored = successors.allSatisfy {
                $0.report?.progress == .restored(attempt: attempt, through: holder.shard)
                    && $0.isReady(at: now)
            }
            return .step(areRestored && !successors.isEmpty ? .commit(attempt: attempt) : .wait)
        // A new coordinator has yet to hear the standbys.
        case .saved: return now < standbys.opensAt ? .step(.wait) : nil
        case .returned(let spent):
            // A standby restores only once.
            for standby in successors where spent == attempt || standby.report?.progress ?? .idle != .idle {
                // If its process has taken over from another holder, the hooks ran then, and it must go on.
                if resize.isLive, leases.grant(of: standby.session) != nil {
                    standbys.pass(.reopen(attempt: spent), to: standby.session.shard)
                    continue
                }
                standbys.drop(
                    standby.session.shard,
                    hasFailed: standby.hasStalled(at: now)
                        || standby.report?.progress == .restoring(attempt: spent, through: holder.shard),
                    &leases, at: now)
            }
            if successors.contains(where: { $0.report?.progress ?? .idle != .idle }) { return nil }
        default: break
        }
        guard let transfer = standbys.transfers[of: holder], transfer.isActive(at: now),
            transfer.phase == .loading,
            successors.count(where: { $0.isReady(at: now) }) == places.count,
            // A program that hangs could not save, and has to yield.
            transfer.cause != .repair || leases[holder.shard]?.health.isHung == false
        else { return nil }
        if resize.isLive, successors.contains(where: { $0.session.madeAt < holder.madeAt }),
            leases[holder.shard]?.health.connectedAt.map({ now - $0 < Standbys.holdSpan }) ?? false
        {
            return nil
        }
        let hasSteps =
            progress != nil && successors.count <= HandledEvents.standbysMax
            && successors.allSatisfy { $0.report?.progress != nil }
        return hasSteps ? .step(.close(attempt: attempt, shards: resize.counts.current)) : .now
    }
}
