import GossipCore

/// Paces the standbys for processes that have outgrown `--max-memory`. It is in memory only.
struct Recycling: Sendable {
    /// A cluster may have three attempts in a row, and then one in this time.
    private static let period = Instant.Span.seconds(1_800)
    /// A standby that makes no progress for so long is called off.
    static let patience = Instant.Span.seconds(600)

    /// By first shard: when all of its attempts are paid off.
    private var clearAt: [Int: Instant] = [:]
    private(set) var beganAt = Instant.zero

    func allows(_ shard: Int, at now: Instant) -> Bool { (clearAt[shard] ?? now) - now <= Self.period * 2 }

    mutating func onAttempt(on shard: Int, at now: Instant) {
        (clearAt[shard], beganAt) = (max(clearAt[shard] ?? now, now) + Self.period, now)
    }
}

/// Replaces those processes, one at a time, and only while nothing else moves (docs/operating/load.md).
extension PoolCoordinator {
    mutating func recycle(at now: Instant) {
        guard !nodeLoads.isEmpty, conditions.allowsJointSwitch, !resize.isUnderWay, now >= standbys.opensAt
        else { return }
        let (transfers, isWhole) = (
            standbys.transfers.all, !leases.hasVacancy(below: resize.counts.current, at: now)
        )
        if let transfer = transfers.first(where: { $0.cause == .recycling }) {
            guard let grant = leases.grant(of: transfer.grant.id), grant.phase == .held else { return }
            let progressAt = standbys.table[grant.shards[0]].map { max($0.progressAt, standbys.waitedAt) }
            let hasStalled =
                now - (progressAt ?? recycling.beganAt)
                > (progressAt == nil ? Transfers.keepSpan : Recycling.patience)
            standbys.want(grant, for: .recycling, at: now)
            if transfer.phase == .calledOff || hasStalled || !isWhole && spares.room == 0 {
                callOffRepair(on: grant.shards[0], at: now)
            }
        } else if isWhole, !transfers.contains(where: { $0.isActive(at: now) }) {
            let due = leases.held.lazy.compactMap { [leases] in leases[$0] }.filter { [self] in
                mayRecycle($0, at: now)
            }
            guard let lease = due.max(by: { $0.report.load?.memory ?? 0 < $1.report.load?.memory ?? 0 })
            else { return }
            recycling.onAttempt(on: lease.session.shard, at: now)
            standbys.want(lease.grant, for: .recycling, at: now)
        }
    }

    /// It leaves half of the day's identifies to shards that do not answer.
    private func mayRecycle(_ lease: Lease, at now: Instant) -> Bool {
        let shards = lease.grant.shards
        guard lease.report.load?.hasOutgrownLimit == true, lease.session.shard == shards[0],
            lease.report.hasGate,
            recycling.allows(shards[0], at: now), !leases[shards].contains(where: \.health.isDark)
        else { return false }
        // A former coordinator has begun with it.
        if standbys.table[shards[0]]?.isTrial == false { return true }
        let fit = fit(ofStandbyOn: shards)
        return standbys.table.isEmpty
            && pacer.available ?? .max >= (budget.total ?? 0) / 2 + UInt64(shards.count)
            && spares.waiting(at: now).contains {
                $0.claim.map { $0.size >= shards.count && fit($0.host).isEnough } == true
            }
    }
}
