import GossipCore

/// Passes the steps of a switch between a holder and its standbys (docs/internals/switching.md). No step changes a lease.
extension PoolCoordinator {
    /// A successor with a lease that was not heard for so long may be gone.
    private static let successorPatience = Instant.Span.seconds(15)

    /// The `exec` of this holder has got SIGTERM.
    /// - Returns: whether a standby has started, or can.
    private mutating func relieve(_ lease: Lease, at now: Instant) -> Bool {
        let shard = lease.session.shard
        guard conditions.allowsStandbys, !resize.isUnderWay,
            standbys.table[shard] != nil
                || spares.hasRoom(
                    besides: lease.holder.instance, fit: fit(ofStandbyOn: lease.grant.shards), at: now)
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

    /// What a holder has to do, whatever the cause and the form of its transfer.
    mutating func order(forHolder lease: Lease, _ report: SessionReport, at now: Instant) -> Switching.Order?
    {
        let holder = lease.session
        func order(_ phase: Transfer.Phase) -> Switching.Order? {
            form(of: holder, report).order(
                in: phase, for: standbys.transfers[of: holder]?.cause, shards: resize.counts.current)
        }
        if report.switching != nil { return inPlacePhase(of: holder, at: now).flatMap(order) }
        if report.canYield, let transfer = standbys.transfers[of: holder], case .yielding = transfer.phase,
            transfer.isActive(at: now)
        {
            return order(transfer.phase)
        }
        guard report.hasGate else { return nil }
        let isRelieved = report.isLeaving && relieve(lease, at: now)
        let phase =
            resize.joint?.onBeat(ofHolder: holder, report.progress, at: now)
            ?? phase(of: holder, report.progress, at: now)
        return order(phase) ?? (isRelieved ? .step(.wait) : nil)
    }

    private func form(of holder: SessionID, _ report: SessionReport) -> SwitchForm {
        guard report.switching == nil else { return .inPlace }
        let counts = ShardCounts(current: resize.counts.current, former: resize.counts.count(of: holder))
        let reports = counts.successors(of: holder.shard).lazy.map { standbys.table[$0]?.report }
        let hasSteps =
            resize.joint != nil
            || report.progress != nil && reports.allSatisfy { $0?.progress != nil }
                && counts.size(of: 0) <= HandledEvents.standbysMax
        guard hasSteps else { return .atOnce }
        return .steps(
            withAges: conditions.allowsAges && report.hasAges && reports.allSatisfy { $0?.hasAges == true },
            pace: resize.joint?.paceMilliseconds)
    }

    /// A holder that changes in place is one of its own successors, and the others have leases.
    /// - Returns: nil until all of them are there.
    private func inPlacePhase(of holder: SessionID, at now: Instant) -> Transfer.Phase? {
        let counts = resize.counts
        guard resize.isLive, resize.joint == nil, counts.isFormer(holder),
            leases[holder.shard]?.report.switching?.shards == UInt64(counts.count(of: holder))
        else { return nil }
        var areReady = true
        for place in counts.places(of: holder.shard % counts.groups) {
            guard let lease = leases[place], lease.phase == .held, let heardAt = lease.seat.heardAt else {
                return nil
            }
            let isReady = lease.report.switching?.readyFor == UInt64(counts.current)
            areReady = areReady && isReady && now - heardAt < Self.successorPatience
        }
        return areReady ? .closing(attempt: 0) : .loading
    }

    /// Bots take their last shard as the sign that all are ready, so in an action it switches last.
    private func awaitsOthers(_ transfer: Transfer, at now: Instant) -> Bool {
        guard let serial = transfer.cause.serial, transfer.grant.shards.last == resize.counts.current - 1
        else { return false }
        return standbys.transfers.all.contains {
            $0.cause.serial == serial && $0.grant.process != transfer.grant.process && $0.isActive(at: now)
                && standbys.table[$0.grant.shards[0]] != nil
        }
    }

    /// A single holder commits as soon as its own standbys have restored.
    private mutating func phase(of holder: SessionID, _ progress: SwitchProgress?, at now: Instant)
        -> Transfer.Phase
    {
        if case .pledged(let attempt, _) = progress { return outcome(ofAbandoned: attempt) }
        let places =
            resize.counts.isFormer(holder) ? Array(resize.counts.places(of: holder.shard)) : [holder.shard]
        let successors = places.compactMap { standbys.table[$0] }
        let attempt = successors.isEmpty ? 0 : Shards.hash(successors.map(\.attemptName).joined())
        switch progress {
        case .saved(attempt, let events):
            if successors.contains(where: { $0.hasStalled(at: now) }) { return .loading }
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
            return areRestored && !successors.isEmpty ? .committed(attempt: attempt) : .restoring
        // A new coordinator has yet to hear the standbys.
        case .saved: return now < standbys.opensAt ? .restoring : .loading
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
            if successors.contains(where: { $0.report?.progress ?? .idle != .idle }) { return .loading }
        default: break
        }
        guard let transfer = standbys.transfers[of: holder], transfer.isActive(at: now),
            transfer.phase == .loading,
            successors.count(where: { $0.isReady(at: now) }) == places.count,
            !awaitsOthers(transfer, at: now),
            // A program that hangs could not save, and has to yield.
            transfer.cause != .repair || leases[holder.shard]?.health.isHung == false
        else { return .loading }
        if resize.isLive, successors.contains(where: { $0.session.madeAt < holder.madeAt }),
            leases[holder.shard]?.health.connectedAt.map({ now - $0 < Standbys.holdSpan }) ?? false
        {
            return .loading
        }
        return .closing(attempt: attempt)
    }
}
