import GossipCore

/// What `Succession` may read of the other parts of the coordinator. It lives for one call: the tables would be copied if they
/// changed meanwhile.
struct PoolFacts {
    let leases: LeaseTable
    let resize: Resize
    let spares: Spares
    let ledger: LoadLedger
    let supervisor: PoolSupervisor
    let conditions: PoolConditions
    /// `.max` if it is unknown.
    let identifiesLeft: UInt64
    /// The part of the day's identifies that is kept for shards that do not answer.
    let identifiesReserved: UInt64
    let now: Instant

    /// Whether a shard waits for a process.
    var hasVacancy: Bool { leases.hasVacancy(below: resize.counts.current, at: now) }

    func fit(ofStandbyOn shards: [Int]) -> (UInt64) -> Placement.Fit {
        ledger.fit(of: .init(shards, of: resize.counts.current))
    }

    /// Without `--processes`, a program has a grant for each shard. The first one names its repair.
    func grants(withProcessOf grant: Grant) -> [Grant] {
        guard let lease = leases[grant.shards[0]], lease.grant.id == grant.id, lease.phase == .held,
            !lease.isOfClaim, grant.shards.count == 1
        else { return [grant] }
        return leases[leases.shards(ofProcessOn: grant.shards[0])].map(\.grant)
    }

    func shards(withProcessOf grant: Grant) -> [Int] {
        grants(withProcessOf: grant).flatMap(\.shards)
    }

    func holder(of lease: Lease) -> Repair.Process {
        Repair.Process(shards(withProcessOf: lease.grant).map { ($0, leases[$0]?.report) })
    }
}

/// What the coordinator has to do for `Succession`.
enum LeaseCommand: Sendable {
    /// A standby has ended, so its request must get no shard.
    case refuse(SessionID)
    /// Ends the grant on this shard.
    case end(shard: Int)
    /// Ends a failing lease, if a restart or a spare can help.
    case vacate(Lease)
    /// A process has failed there, so other places get the next leases.
    case avoid(BotPlace)
}
