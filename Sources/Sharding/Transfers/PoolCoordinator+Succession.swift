import GossipCore

/// Shows `Succession` the pool, and carries out its commands.
extension PoolCoordinator {
    var standbys: Standbys { succession.standbys }

    mutating func withSuccession<Result>(at now: Instant, _ call: (inout Succession, PoolFacts) -> Result)
        -> Result
    {
        let result = call(&succession, facts(at: now))
        for command in succession.takeCommands() {
            switch command {
            case .refuse(let session): leases.refuse(session)
            case .end(let shard): leases.end(shard)
            case .vacate(let lease):
                if supervisor.failover.vacate(lease, &spares, at: now) { leases.end(lease.session.shard) }
            case .avoid(let place): spares.failures[place] = now
            }
        }
        return result
    }

    mutating func dropStandby(on shard: Int, hasFailed: Bool, at now: Instant) {
        withSuccession(at: now) { $0.dropStandby(on: shard, hasFailed: hasFailed, $1) }
    }

    /// Each decision sees the leases that the earlier ones have ended.
    /// - Parameter failing: shards that have had no connection for too long.
    mutating func repair(_ failing: [Int], at now: Instant) {
        withSuccession(at: now) { [term] in $0.reviewRepairs(in: term, $1) }
        if !resize.isUnderWay, !standbys.transfers.isEmpty {
            let lacksRoom = spares.room == 0 && leases.hasVacancy(below: resize.counts.current, at: now)
            for transfer in standbys.transfers.all {
                withSuccession(at: now) { $0.follow(transfer, lacksRoom: lacksRoom, $1) }
            }
        }
        var promised = standbys.transfers.all.reduce(0) {
            $0 + ($1.cause == .repair ? $1.grant.shards.count : 0)
        }
        var seen: Set<SessionID> = []
        for lease in leases[failing] where lease.phase == .held && seen.insert(lease.grant.id).inserted {
            withSuccession(at: now) { $0.onFailing(lease, promised: &promised, $1) }
        }
    }

    private func facts(at now: Instant) -> PoolFacts {
        PoolFacts(
            leases: leases, resize: resize, spares: spares, ledger: ledger, supervisor: supervisor,
            conditions: conditions,
            identifiesLeft: pacer.available ?? .max, identifiesReserved: (budget.total ?? 0) / 2, now: now)
    }
}
