import GossipCore

/// Ties a `JointSwitch` to the leases and the standbys.
extension PoolCoordinator {
    /// Holders with long leases beat every 5 s.
    private static let restingSilence = Instant.Span.seconds(8)

    mutating func advanceJointSwitch(at now: Instant) {
        guard leases.isRead, resize.joint?.beginReview(at: now) == true, let joint = resize.joint else {
            return
        }
        switch joint.stage {
        case .unread: recoverDecision(at: now)
        case .loading where mayHaveNewHolder(at: now): resize.joint?.postpone(at: now)
        case .loading:
            guard now >= max(joint.deadline, grantsFrom),
                areAllReady(heardWithin: Self.restingSilence, at: now)
            else { return }
            let successors = (0..<resize.counts.current).compactMap { standbys.table[$0]?.session }
            resize.joint?.call(
                leases.held.compactMap { leases[$0]?.session }, successors, time: conditions.time, at: now)
        case .calling, .closing, .restoring: advanceAttempt(joint, at: now)
        case .writing: writeDecision(at: now)
        case .done: break
        }
    }

    private func mayHaveNewHolder(at now: Instant) -> Bool {
        (0..<(resize.counts.former ?? 0)).contains { shard in
            guard let lease = leases[shard], lease.phase == .held, let heardAt = lease.seat.heardAt else {
                return true
            }
            return lease.report.gateway ?? .starting == .starting || now - heardAt > Self.restingSilence * 2
        }
    }

    private func areAllReady(heardWithin silence: Instant.Span, at now: Instant) -> Bool {
        standbys.table.count == resize.counts.current
            && standbys.table.values.allSatisfy {
                $0.isLoaded && $0.report?.progress == .idle && now - $0.heardAt < silence
            }
            && (0..<(resize.counts.former ?? 0)).allSatisfy { shard in
                guard let lease = leases[shard], let heardAt = lease.seat.heardAt else { return false }
                return lease.phase == .held && lease.hasSteps && lease.report.gateway == .connected
                    && !lease.report.isStopping && now - heardAt < silence
            }
    }

    private mutating func advanceAttempt(_ joint: JointSwitch, at now: Instant) {
        let isWhole =
            joint.holders.allSatisfy { lease(of: $0)?.phase == .held }
            && joint.standbys.allSatisfy { standbys[$0] != nil }
        if isWhole, joint.stage == .restoring, joint.awaited.isEmpty {
            resize.joint?.decide(joint.attempt, at: now)
            for holder in joint.holders { endPledged(holder, at: now) }
            writeDecision(at: now)
        } else if joint.stage == .closing, standbys.table.values.contains(where: \.isHung) {
            // No standby has restored yet, so all can stay for the next attempt.
            resize.joint?.abort(at: now)
        } else if joint.stage == .restoring,
            let stalled = joint.awaited.lazy.filter({ [standbys] in standbys[$0]?.hasStalled(at: now) == true
            }).min()
        {
            dropStandby(on: stalled.shard, hasFailed: true, at: now)
            resize.joint?.abort(at: now)
        } else if !isWhole || now >= joint.deadline {
            if isWhole, joint.stage == .restoring, let late = joint.awaited.min() {
                dropStandby(on: late.shard, hasFailed: true, at: now)
            }
            resize.joint?.abort(at: now)
        } else if joint.stage == .calling, joint.awaited.isEmpty,
            areAllReady(heardWithin: .milliseconds(1_000 + 4 * joint.paceMilliseconds), at: now)
        {
            resize.joint?.close(at: now)
        }
    }

    private mutating func recoverDecision(at now: Instant) {
        let all = (0..<leases.reach).compactMap { leases[$0] }
        guard let attempt = all.filter({ !resize.counts.isFormer($0.session) }).map(\.seat.beginsAt).max()
        else {
            resize.joint?.abort(at: now)
            if mayHaveNewHolder(at: now) { resize.joint?.postpone(at: now) }
            return
        }
        resize.joint?.decide(attempt, at: now)
        for lease in all where resize.counts.isFormer(lease.session) {
            // Without an attempt, the slots are from backups of different ages, and prove no pledge.
            if attempt == 0 {
                leases.end(lease.session.shard)
            } else {
                endPledged(lease.session, at: now)
            }
        }
    }

    private mutating func endPledged(_ holder: SessionID, at now: Instant) {
        onSurrender(holder, at: now)
        leases.end(holder.shard, by: now)
    }

    private mutating func writeDecision(at now: Instant) {
        guard let joint = resize.joint, now >= grantsFrom else { return }
        var isWritten = true
        for shard in 0..<resize.counts.current {
            let isOpen = leases[shard].map { resize.counts.isFormer($0.session) } ?? true
            if isOpen, let standby = standbys.table[shard],
                case .restored(joint.attempt, _) = standby.report?.progress
            {
                promote(standby, from: joint.attempt, at: now)
            }
            let isSettled = leases[shard].map { !isOpen && $0.phase != .granting } ?? (now >= joint.deadline)
            isWritten = isWritten && isSettled
        }
        if isWritten { resize.joint?.onWritten(at: now) }
    }

    /// The answer to a holder that has pledged, and has no lease any more. Its gate stays closed, so the promise only keeps its
    /// handlers running. While its slot names it, the next coordinator could still reopen it.
    func dismissal(of holder: SessionID, pledgedTo attempt: UInt64) -> CoordinatorAnswer {
        // If its lease has ended in another way, the slot is kept until it says that it has stopped.
        guard resize.joint?.grantsFormer != true else { return .notFound }
        let pace = SwitchStep.pace(milliseconds: resize.joint?.paceMilliseconds ?? 1_000)
        return .renewed(
            promise: promiseMilliseconds(isShort: false),
            .step(leases.mayHaveInSlot(holder) ? pace : .commit(attempt: attempt)))
    }

    /// Whether all processes can take part in a joint switch.
    var canSwitchJointly: Bool {
        conditions.allowsJointSwitch && leases.held.allSatisfy { leases[$0]?.hasSteps == true }
    }
}
