import GossipCore

/// Carries out the `Repair` of each grant that `Failover` finds failing.
extension PoolCoordinator {
    /// - Parameter failing: shards that have had no connection for too long.
    mutating func repair(_ failing: [Int], at now: Instant) {
        repairs = repairs.filter { id, repair in
            leases.grant(of: id) != nil
                && (now - repair.notBefore < Repair.memory || standbys.transfers[of: id] != nil)
        }
        if !resize.isUnderWay { followTransfers(at: now) }
        var promised = standbys.transfers.all.reduce(0) {
            $0 + ($1.cause == .repair ? $1.grant.shards.count : 0)
        }
        var seen: Set<SessionID> = []
        for lease in leases[failing] where lease.phase == .held && seen.insert(lease.grant.id).inserted {
            let (grant, holder) = (grants(withProcessOf: lease.grant)[0], holder(of: lease))
            let isInTransfer = standbys.transfers[of: grant.id]?.isActive(at: now) == true
            if isInTransfer, !resize.isUnderWay, let standby = standby(for: grant) {
                if holder.connected.isEmpty, standby.outdoes(holder) { replace(grant, by: standby, at: now) }
            } else if mayHaveStandby(lease, holder, at: now) {
                guard !isInTransfer, mayBeginRepair(of: lease, holder, promised: promised, at: now) else {
                    continue
                }
                beginRepair(of: grant, at: now)
                promised += shards(withProcessOf: grant).count
            } else if holder.connected.isEmpty || lease.report.cluster == 0 && !holder.hasGate {
                // The shards of a client without a gate come and go one by one.
                if supervisor.failover.vacate(lease, &spares, at: now) { leases.end(lease.session.shard) }
            }
        }
    }

    /// An operator's action brings its own standbys, with the code that is on the disks now.
    mutating func callOffRepair(on shard: Int, at now: Instant) {
        guard let transfer = standbys.transfers[shard],
            transfer.cause == .repair || transfer.cause == .recycling,
            standbys.table[shard]?.mayBeSwitching(at: now) != true
        else { return }
        for grant in grants(withProcessOf: transfer.grant) {
            for shard in grant.shards { standbys.drop(shard, hasFailed: false, &leases, at: now) }
            standbys.transfers.remove(of: grant)
            repairs[grant.id]?.onCallOff(patience: conditions.moveAfter, at: now)
        }
    }

    /// A successor answers more. An `exec` that cannot set its program aside has to stop it.
    mutating func displace(_ grant: Grant, by shards: Int) {
        standbys.transfers.advance(to: .yielding(to: shards), on: grant.shards[0])
        if !conditions.allowsAges || !leases[grant.shards].contains(where: \.report.canYield) {
            leases.end(grant.shards[0])
        }
    }

    private mutating func replace(_ grant: Grant, by standby: Repair.Process, at now: Instant) {
        if standbys.table[grant.shards[0]]?.isHeard(at: now) == true {
            for grant in grants(withProcessOf: grant) { displace(grant, by: standby.connected.count) }
        }
    }

    /// Without `--processes`, a program has a grant for each shard. The first one names its repair.
    private func grants(withProcessOf grant: Grant) -> [Grant] {
        guard let lease = leases[grant.shards[0]], lease.grant.id == grant.id, lease.phase == .held,
            !lease.isOfClaim, grant.shards.count == 1
        else { return [grant] }
        return leases[leases.shards(ofProcessOn: grant.shards[0])].map(\.grant)
    }

    private func shards(withProcessOf grant: Grant) -> [Int] {
        grants(withProcessOf: grant).flatMap(\.shards)
    }

    private func holder(of lease: Lease) -> Repair.Process {
        Repair.Process(shards(withProcessOf: lease.grant).map { ($0, leases[$0]?.report) })
    }

    private func standby(for grant: Grant) -> Repair.Process? {
        standbys.table[grant.shards[0]]?.isTrial == false
            ? Repair.Process(shards(withProcessOf: grant).map { ($0, standbys.table[$0]?.report) }) : nil
    }

    private func mayHaveStandby(_ lease: Lease, _ holder: Repair.Process, at now: Instant) -> Bool {
        let (grant, shard) = (lease.grant, lease.session.shard)
        guard conditions.allowsJointSwitch, !resize.isUnderWay,
            lease.report.cluster != 0 || lease.report.hasGate,
            !holder.connected.isEmpty || lease.health.darkFor < conditions.moveAfter * Repair.patienceMax,
            lease.report.hasGate || repairs[grant.id]?.isMute != true && !supervisor.failover.wasMoved(shard)
        else { return false }
        // A new coordinator has yet to hear of the room, and finds the standbys of the last one.
        return now < standbys.opensAt || standby(for: grant) != nil
            || supervisor.health.standbys.isRoomComing && lease.report.hasGate
            || !lease.isOfClaim && lease.report.hasGate
                && spares.counts(ableTo: .succeed, at: now).values.reduce(0, +)
                    >= shards(withProcessOf: grant).count
            || spares.all.contains {
                $0.claim.map {
                    $0.size >= grant.shards.count && ($0.hasAdapter || lease.report.hasGate)
                        && fit(ofStandbyOn: grant.shards)($0.host).isEnough
                }
                    == true
            }
    }

    /// A process that answers somewhere leaves half of the day's identifies to those that do not.
    /// - Parameter promised: the shards of the repairs that are under way.
    private func mayBeginRepair(of lease: Lease, _ holder: Repair.Process, promised: Int, at now: Instant)
        -> Bool
    {
        let repair = repairs[grants(withProcessOf: lease.grant)[0].id]
        // One trial tells an outage of Discord from that of a host.
        if supervisor.failover.isMassFailure, !lease.health.isHung, repair != nil {
            return false
        }
        let reserve = UInt64(promised) + (holder.connected.isEmpty ? 0 : (budget.total ?? 0) / 2)
        return now >= max(repair?.notBefore ?? now, standbys.opensAt)
            && pacer.available ?? .max >= reserve + UInt64(shards(withProcessOf: lease.grant).count)
            && (!lease.health.isHung
                || lease.holder.place.flatMap {
                    supervisor.backoff.delay(of: lease.session.shard, for: $0, at: now)
                } == nil)
    }

    private mutating func beginRepair(of grant: Grant, at now: Instant) {
        repairs[grant.id] = repairs[grant.id] ?? Repair(at: grant.holder.instance, now)
        if let bot = grant.holder.place { spares.failures[bot] = now }
        for grant in grants(withProcessOf: grant) { standbys.want(grant, for: .repair, at: now) }
    }

    private mutating func followTransfers(at now: Instant) {
        // A former coordinator may have begun a repair.
        for lease in leases[
            standbys.table.filter { !$1.isTrial && !$1.session.wasGranted(in: term) }.keys.sorted()]
        where lease.phase == .held && lease.isOfClaim && lease.health.isDark && now >= standbys.opensAt
            && standbys.transfers[of: lease.session] == nil
        {
            beginRepair(of: lease.grant, at: now)
        }
        guard !standbys.transfers.isEmpty else { return }
        let lacksRoom = spares.room == 0 && leases.hasVacancy(below: resize.counts.current, at: now)
        for transfer in standbys.transfers.all {
            guard let lease = leases[transfer.grant.shards[0]], lease.grant.id == transfer.grant.id,
                lease.phase == .held
            else { continue }
            if transfer.cause == .repair {
                guard repairs[lease.grant.id] != nil else { continue }
                follow(transfer, of: lease, lacksRoom: lacksRoom, at: now)
            } else if case .yielding(let rival) = transfer.phase, holder(of: lease).connected.count >= rival {
                // The holder has recovered, so its cause begins the transfer anew.
                standbys.transfers.remove(of: transfer.grant)
            }
        }
    }

    /// - Parameter lacksRoom: whether a cluster without any process waits for room.
    private mutating func follow(_ transfer: Transfer, of lease: Lease, lacksRoom: Bool, at now: Instant) {
        let (grant, holder, standby) = (lease.grant, holder(of: lease), standby(for: lease.grant))
        for grant in grants(withProcessOf: grant) { standbys.want(grant, for: .repair, at: now) }
        let verdict = repairs[grant.id]?.judge(
            holder, standby, waitedAt: standbys.waitedAt, patience: conditions.moveAfter, at: now)
        if verdict == .callOff || transfer.phase == .calledOff || lacksRoom && !holder.connected.isEmpty {
            callOffRepair(on: grant.shards[0], at: now)
        } else if verdict == .yield, let standby {
            replace(grant, by: standby, at: now)
        }
    }
}
