import GossipCore

/// Keeps the `Repair` of each failing grant, and decides what becomes of the grant (docs/concepts/repairs.md). It is in memory only.
struct Repairs: Sendable {
    enum Decision {
        case wait(Delay)
        case startStandby
        /// A standby that another cause has started answers where the holder does not.
        case yield(to: Repair.Process)
        /// It can have no standby, so it is stopped before its successor starts.
        case stopFirst(Obstacle)
        /// It can have no standby, and still answers on some shards.
        case keep(Obstacle)
    }

    /// Why no standby starts yet.
    enum Delay { case inTransfer, massFailure, newCoordinator, backOff, fewIdentifies, identifyBackOff }

    /// Why a grant can have no standby.
    enum Obstacle { case oldNodes, resizing, noAdapter, darkTooLong, noRoom }

    private var byGrant: [SessionID: Repair] = [:]

    subscript(grant: SessionID) -> Repair? {
        get { byGrant[grant] }
        set { byGrant[grant] = newValue }
    }

    mutating func expire(_ transfers: Transfers, _ pool: PoolFacts) {
        byGrant = byGrant.filter { id, repair in
            pool.leases.grant(of: id) != nil
                && (pool.now - repair.notBefore < Repair.memory || transfers[of: id] != nil)
        }
    }

    /// Ends the back-offs.
    mutating func removeAll(except transfers: Transfers) {
        byGrant = byGrant.filter { transfers[of: $0.key] != nil }
    }

    /// - Parameter promised: the shards of the repairs that are under way.
    func decision(forFailing lease: Lease, promised: Int, _ standbys: Standbys, _ pool: PoolFacts) -> Decision
    {
        let (grant, holder) = (pool.grants(withProcessOf: lease.grant)[0], pool.holder(of: lease))
        let isInTransfer = standbys.transfers[of: grant.id]?.isActive(at: pool.now) == true
        if isInTransfer, !pool.resize.isUnderWay, let standby = standbys.process(for: grant, pool) {
            return holder.connected.isEmpty && standby.outdoes(holder)
                ? .yield(to: standby) : .wait(.inTransfer)
        }
        if let obstacle = obstacleToStandby(for: lease, holder, standbys, pool) {
            // The shards of a client without a gate come and go one by one.
            let isHarmless = holder.connected.isEmpty || lease.report.cluster == 0 && !holder.hasGate
            return isHarmless ? .stopFirst(obstacle) : .keep(obstacle)
        }
        if isInTransfer { return .wait(.inTransfer) }
        let (repair, isHung) = (byGrant[grant.id], lease.health.isHung)
        // One trial tells an outage of Discord from that of a host.
        if pool.supervisor.failover.isMassFailure, !isHung, repair != nil { return .wait(.massFailure) }
        if pool.now < standbys.opensAt { return .wait(.newCoordinator) }
        if let repair, pool.now < repair.notBefore { return .wait(.backOff) }
        let needed = UInt64(promised + pool.shards(withProcessOf: lease.grant).count)
        let reserved = holder.connected.isEmpty ? 0 : pool.identifiesReserved
        if pool.identifiesLeft < needed + reserved { return .wait(.fewIdentifies) }
        if isHung, let place = lease.holder.place,
            pool.supervisor.backoff.delay(of: lease.session.shard, for: place, at: pool.now) != nil
        {
            return .wait(.identifyBackOff)
        }
        return .startStandby
    }

    private func obstacleToStandby(
        for lease: Lease, _ holder: Repair.Process, _ standbys: Standbys, _ pool: PoolFacts
    )
        -> Obstacle?
    {
        if !pool.conditions.allowsJointSwitch { return .oldNodes }
        if pool.resize.isUnderWay { return .resizing }
        if !lease.report.hasGate, !mayHaveAdapter(lease, pool) { return .noAdapter }
        if holder.connected.isEmpty, lease.health.darkFor >= pool.conditions.moveAfter * Repair.patienceMax {
            return .darkTooLong
        }
        // A new coordinator has yet to hear of the room, and finds the standbys of the last one.
        if pool.now < standbys.opensAt || standbys.process(for: lease.grant, pool) != nil { return nil }
        return hasRoom(for: lease, pool) ? nil : .noRoom
    }

    /// A program that has shown no gate may hang before its login.
    private func mayHaveAdapter(_ lease: Lease, _ pool: PoolFacts) -> Bool {
        lease.report.cluster != 0 && byGrant[lease.grant.id]?.isMute != true
            && !pool.supervisor.failover.wasMoved(lease.session.shard)
    }

    private func hasRoom(for lease: Lease, _ pool: PoolFacts) -> Bool {
        let (grant, hasGate) = (lease.grant, lease.report.hasGate)
        if hasGate, pool.supervisor.health.standbys.isRoomComing { return true }
        if hasGate, !lease.isOfClaim {
            let singles = pool.spares.counts(ableTo: .succeed, at: pool.now).values.reduce(0, +)
            if singles >= pool.shards(withProcessOf: grant).count { return true }
        }
        let fit = pool.fit(ofStandbyOn: grant.shards)
        return pool.spares.all.lazy.compactMap(\.claim).contains {
            $0.size >= grant.shards.count && ($0.hasAdapter || hasGate) && fit($0.host).isEnough
        }
    }
}

extension Standbys {
    /// The standby that would take over from the process of this grant.
    func process(for grant: Grant, _ pool: PoolFacts) -> Repair.Process? {
        table[grant.shards[0]]?.isTrial == false
            ? Repair.Process(pool.shards(withProcessOf: grant).map { ($0, table[$0]?.report) }) : nil
    }
}
