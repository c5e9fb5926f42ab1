import GossipCore

extension Transfer {
    /// It is derived from the beats, so that it outlives a coordinator. `SwitchForm` encodes it as an order.
    enum Phase: Sendable {
        case loading
        /// All parties speed up their beats, so that several holders can close together.
        case calling
        /// The successors are ready, so the holder closes its gate and saves.
        case closing(attempt: UInt64)
        /// So many parts of what it has handled have arrived.
        case collecting(attempt: UInt64, parts: Int)
        /// It keeps its events while the successors restore.
        case restoring
        case committed(attempt: UInt64)
        /// The attempt has failed, and a holder that has pledged may go on.
        case reopened(attempt: UInt64)
        /// The successor already answers on so many shards, which is more, so the holder stands aside without a switch.
        case yielding(to: Int)
    }

    /// How a holder would give up its shards.
    enum Procedure: Equatable {
        /// It changes its number of shards while it runs.
        case inPlace
        /// It stands aside without a switch.
        case yield(to: Int)
        /// All holders commit together. So many of its parts have arrived, if its beat has brought some that were awaited.
        case joint(parts: Int?)
        /// It commits as soon as its own standbys have restored.
        case single
    }
}

/// One holder and its standbys, as they were when its beat arrived (docs/internals/switching.md).
struct SwitchParties {
    /// A successor with a lease that was not heard for so long may be gone.
    private static let successorPatience = Instant.Span.seconds(15)

    /// Why a single holder does not close its gate yet.
    private enum Obstacle {
        case noTransfer, standbysLoading, holderHung
        /// Bots take their last shard as the sign that all are ready, so in an action it switches last.
        case othersFirst
        /// A standby may hold events that a dead predecessor of the holder has handled.
        case holderTooYoung
    }

    private let holder: SessionID
    private let progress: SwitchProgress?
    private let procedure: Transfer.Procedure
    /// The shards that need a standby. Only a single holder has standbys of its own.
    private let places: [Int]
    private let successors: [Standbys.Standby]
    private let attempt: UInt64

    init(
        _ holder: SessionID, _ progress: SwitchProgress?, _ procedure: Transfer.Procedure,
        _ standbys: Standbys,
        _ counts: ShardCounts
    ) {
        (self.holder, self.progress, self.procedure) = (holder, progress, procedure)
        places =
            procedure != .single
            ? [] : counts.isFormer(holder) ? Array(counts.places(of: holder.shard)) : [holder.shard]
        successors = places.compactMap { standbys.table[$0] }
        attempt = successors.isEmpty ? 0 : Shards.hash(successors.map(\.attemptName).joined())
    }

    /// Passes the holder's progress on to its standbys.
    func relay(to standbys: inout Standbys, _ pool: PoolFacts) {
        switch progress {
        case .saved(attempt, let events) where !hasStalled(at: pool.now):
            for part in events where places.contains(part.shard) {
                standbys.pass(
                    .restore(
                        attempt: attempt, shards: pool.resize.counts.count(of: holder),
                        [part.naming(holder.shard)]
                    ), to: part.shard)
            }
        case .returned(let spent):
            // A standby restores only once.
            for standby in successors where spent == attempt || standby.report?.progress ?? .idle != .idle {
                // If its process has taken over from another holder, the hooks ran then, and it must go on.
                if pool.resize.isLive, pool.leases.grant(of: standby.session) != nil {
                    standbys.pass(.reopen(attempt: spent), to: standby.session.shard)
                    continue
                }
                standbys.drop(
                    standby.session.shard,
                    hasFailed: standby.hasStalled(at: pool.now)
                        || standby.report?.progress == .restoring(attempt: spent, through: holder.shard),
                    pool.leases, at: pool.now)
            }
        default: break
        }
    }

    /// The phase of the holder's transfer, whatever its cause.
    /// - Returns: nil while a holder that changes in place lacks a successor.
    func phase(_ standbys: Standbys, _ pool: PoolFacts) -> Transfer.Phase? {
        switch (procedure, progress) {
        case (.inPlace, _): return areReadyInPlace(pool).map { $0 ? .closing(attempt: 0) : .loading }
        case (.yield(let rival), _): return .yielding(to: rival)

        case (.joint(let parts?), .pledged(let pledge, _)): return .collecting(attempt: pledge, parts: parts)
        case (.joint, .pledged(let pledge, _)):
            return pool.resize.joint?.mayCommit(pledge) == true ? .restoring : .reopened(attempt: pledge)
        case (.joint, .some) where pool.resize.joint?.stage == .calling: return .calling
        case (.joint, .some) where pool.resize.joint?.stage == .closing:
            return pool.resize.joint.map { .closing(attempt: $0.attempt) }
        case (.joint, _): return .loading

        // An operator has turned the resize back, or changed its mode.
        case (.single, .pledged) where !pool.leases.isRead: return .restoring
        case (.single, .pledged(let pledge, _)):
            let isDecided = (0..<pool.leases.reach).contains { pool.leases[$0]?.seat.beginsAt == pledge }
            return isDecided ? .committed(attempt: pledge) : .reopened(attempt: pledge)
        case (.single, .saved(attempt, _)) where hasStalled(at: pool.now): return .loading
        case (.single, .saved(attempt, _)):
            return areRestored(at: pool.now) ? .committed(attempt: attempt) : .restoring
        // A new coordinator has yet to hear the standbys.
        case (.single, .saved): return pool.now < standbys.opensAt ? .restoring : .loading
        case (.single, .returned) where successors.contains(where: { $0.report?.progress ?? .idle != .idle }):
            return .loading
        case (.single, _):
            return obstacleToClosing(standbys, pool) == nil ? .closing(attempt: attempt) : .loading
        }
    }

    private func hasStalled(at now: Instant) -> Bool { successors.contains { $0.hasStalled(at: now) } }

    private func areRestored(at now: Instant) -> Bool {
        !successors.isEmpty
            && successors.allSatisfy {
                $0.report?.progress == .restored(attempt: attempt, through: holder.shard)
                    && $0.isReady(at: now)
            }
    }

    private func obstacleToClosing(_ standbys: Standbys, _ pool: PoolFacts) -> Obstacle? {
        guard let transfer = standbys.transfers[of: holder], transfer.isActive(at: pool.now),
            transfer.decision == .proceed
        else { return .noTransfer }
        if successors.count(where: { $0.isReady(at: pool.now) }) < places.count { return .standbysLoading }
        if awaitsOthers(transfer, standbys, pool) { return .othersFirst }
        let health = pool.leases[holder.shard]?.health
        // A program that hangs could not save, and has to yield.
        if transfer.cause == .repair, health?.isHung != false { return .holderHung }
        if pool.resize.isLive, successors.contains(where: { $0.session.madeAt < holder.madeAt }),
            let connectedAt = health?.connectedAt, pool.now - connectedAt < Standbys.holdSpan
        {
            return .holderTooYoung
        }
        return nil
    }

    private func awaitsOthers(_ transfer: Transfer, _ standbys: Standbys, _ pool: PoolFacts) -> Bool {
        guard let serial = transfer.cause.serial, transfer.grant.shards.last == pool.resize.counts.current - 1
        else { return false }
        return standbys.transfers.all.contains {
            $0.cause.serial == serial && $0.grant.process != transfer.grant.process
                && $0.isActive(at: pool.now)
                && standbys.table[$0.grant.shards[0]] != nil
        }
    }

    /// A holder that changes in place is one of its own successors, and the others have leases.
    /// - Returns: nil until all of them are there.
    private func areReadyInPlace(_ pool: PoolFacts) -> Bool? {
        let counts = pool.resize.counts
        guard pool.resize.isLive, pool.resize.joint == nil, counts.isFormer(holder),
            pool.leases[holder.shard]?.report.switching?.shards == UInt64(counts.count(of: holder))
        else { return nil }
        var areReady = true
        for place in counts.places(of: holder.shard % counts.groups) {
            guard let lease = pool.leases[place], lease.phase == .held, let heardAt = lease.seat.heardAt
            else {
                return nil
            }
            let isReady = lease.report.switching?.readyFor == UInt64(counts.current)
            areReady = areReady && isReady && pool.now - heardAt < Self.successorPatience
        }
        return areReady
    }
}
