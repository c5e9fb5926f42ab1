import GossipCore

/// Carries out the `Repair` of each grant that `Failover` finds failing.
extension PoolCoordinator {
    /// - Parameter failing: shards that have had no connection for too long.
    mutating func repair(_ failing: [Int], at now: Instant) {
        repairs = repairs.filter { leases.grant(of: $0) != nil && now - $1.notBefore < Repair.memory }
        for transfer in standbys.transfers.all where transfer.cause == .repair { follow(transfer, at: now) }
        var seen: Set<SessionID> = []
        for lease in leases[failing] where lease.phase == .held && seen.insert(lease.grant.id).inserted {
            let (grant, holder) = (lease.grant, holder(on: lease.session.shard))
            let isInTransfer = standbys.transfers[of: grant.id]?.isActive(at: now) == true
            if isInTransfer, !resize.isUnderWay, let standby = standby(for: grant) {
                if holder.connected.isEmpty, standby.outdoes(holder) {
                    displace(grant, by: standby.connected.count)
                }
            } else if mayHaveStandby(lease, at: now) {
                if !isInTransfer, mayBeginRepair(of: lease, holder, at: now) {
                    beginRepair(of: grant, at: now)
                }
            } else if holder.connected.isEmpty || lease.report.cluster == 0 && !holder.hasGate {
                // The shards of a client without a gate come and go one by one.
                if supervisor.failover.vacate(lease, &spares, at: now) { leases.end(grant.shards[0]) }
            }
        }
    }

    /// An operator's action brings its own standbys, with the code that is on the disks now.
    mutating func callOffRepair(on shard: Int, at now: Instant) {
        guard let transfer = standbys.transfers[shard], transfer.cause == .repair,
            standbys.table[shard]?.mayBeSwitching(at: now) != true
        else { return }
        standbys.drop(shard, hasFailed: false, &leases, at: now)
        standbys.transfers.remove(transfer)
        repairs[transfer.grant.id]?.onCallOff(patience: conditions.moveAfter, at: now)
    }

    /// A successor answers more. An `exec` that cannot set its program aside has to stop it.
    mutating func displace(_ grant: Grant, by shards: Int) {
        standbys.transfers.advance(to: .yielding(to: shards), on: grant.shards[0])
        if !conditions.allowsAges || !leases[grant.shards].contains(where: \.report.canYield) {
            leases.end(grant.shards[0])
        }
    }

    private func holder(on shard: Int) -> Repair.Process {
        Repair.Process(leases.shards(ofProcessOn: shard).map { ($0, leases[$0]?.report) })
    }

    private func standby(for grant: Grant) -> Repair.Process? {
        standbys.table[grant.shards[0]]?.isTrial == false
            ? Repair.Process(grant.shards.map { ($0, standbys.table[$0]?.report) }) : nil
    }

    private func mayHaveStandby(_ lease: Lease, at now: Instant) -> Bool {
        let (grant, shard) = (lease.grant, lease.session.shard)
        guard conditions.allowsJointSwitch, !resize.isUnderWay, lease.report.cluster != 0,
            leases.shards(ofProcessOn: shard) == grant.shards,
            lease.report.hasGate || repairs[grant.id]?.isMute != true && !supervisor.failover.wasMoved(shard)
        else { return false }
        // A new coordinator has yet to hear of the room, and finds the standbys of the last one.
        return now < standbys.opensAt || standby(for: grant) != nil
            || supervisor.health.standbys.isRoomComing && lease.report.hasGate
            || spares.all.contains {
                $0.claim.map { $0.size >= grant.shards.count && ($0.hasAdapter || lease.report.hasGate) }
                    == true
            }
    }

    /// A process that answers somewhere leaves half of the day's identifies to those that do not.
    private func mayBeginRepair(of lease: Lease, _ holder: Repair.Process, at now: Instant) -> Bool {
        let reserve = holder.connected.isEmpty ? 0 : (budget.total ?? 0) / 2
        return now >= max(repairs[lease.grant.id]?.notBefore ?? now, standbys.opensAt)
            && pacer.available ?? .max >= reserve + UInt64(lease.grant.shards.count)
            && (!lease.health.isHung
                || lease.holder.place.flatMap {
                    supervisor.backoff.delay(of: lease.session.shard, for: $0, at: now)
                } == nil)
    }

    private mutating func beginRepair(of grant: Grant, at now: Instant) {
        repairs[grant.id] = repairs[grant.id] ?? Repair(at: grant.holder.instance, now)
        if let bot = grant.holder.place { spares.failures[bot] = now }
        standbys.want(grant, for: .repair, at: now)
    }

    private mutating func follow(_ transfer: Transfer, at now: Instant) {
        guard let grant = leases.grant(of: transfer.grant.id), grant.phase == .held else { return }
        let (shard, standby) = (grant.shards[0], standby(for: grant))
        let holder = holder(on: shard)
        standbys.want(grant, for: .repair, at: now)
        let verdict = repairs[grant.id]?.judge(
            holder, standby, waitedAt: standbys.waitedAt, patience: conditions.moveAfter, at: now)
        // A cluster without any process goes first.
        let takesRoom =
            !holder.connected.isEmpty && spares.room == 0
            && leases.hasVacancy(below: resize.counts.current, at: now)
        if verdict ?? .callOff == .callOff || transfer.phase == .calledOff || takesRoom {
            callOffRepair(on: shard, at: now)
        } else if verdict == .yield, standbys.table[shard].map({ now - $0.heardAt < .seconds(2) }) == true {
            displace(grant, by: standby?.connected.count ?? 0)
        }
    }
}
