import GossipCore

/// Chooses the processes to replace because they have outgrown `--max-memory`: one at a time, and only while nothing else moves
/// (docs/operating/load.md). It is in memory only.
struct Recycling: Sendable {
    enum Decision {
        case replace(Grant)
        case callOff(Grant)
    }

    private enum Obstacle { case noGate, tooOften, failing, otherStandbys, fewIdentifies, noRoom }

    /// A cluster may have three attempts in a row, and then one in this time.
    private static let period = Instant.Span.seconds(1_800)
    /// A standby that makes no progress for so long is called off.
    private static let patience = Instant.Span.seconds(600)

    /// By first shard: when all of its attempts are paid off.
    private var clearAt: [Int: Instant] = [:]
    private var beganAt = Instant.zero

    mutating func review(_ standbys: Standbys, _ pool: PoolFacts) -> Decision? {
        let now = pool.now
        guard pool.conditions.allowsJointSwitch, !pool.resize.isUnderWay, now >= standbys.opensAt else {
            return nil
        }
        let transfers = standbys.transfers.all
        if let transfer = transfers.first(where: { $0.cause == .recycling }) {
            guard let grant = pool.leases.grant(of: transfer.grant.id), grant.phase == .held else {
                return nil
            }
            let progressAt = standbys.table[grant.shards[0]].map { max($0.progressAt, standbys.waitedAt) }
            let hasStalled =
                now - (progressAt ?? beganAt) > (progressAt == nil ? Transfers.keepSpan : Self.patience)
            let isInTheWay = pool.hasVacancy && pool.spares.room == 0
            return transfer.decision == .callOff || hasStalled || isInTheWay
                ? .callOff(grant) : .replace(grant)
        }
        guard !pool.hasVacancy, !transfers.contains(where: { $0.isActive(at: now) }) else { return nil }
        let due = pool.leases.held.lazy.compactMap { pool.leases[$0] }.filter { [self] in
            $0.report.load?.hasOutgrownLimit == true && $0.session.shard == $0.grant.shards[0]
                && obstacle(for: $0, standbys, pool) == nil
        }
        guard let lease = due.max(by: { $0.report.load?.memory ?? 0 < $1.report.load?.memory ?? 0 }) else {
            return nil
        }
        let shard = lease.session.shard
        (clearAt[shard], beganAt) = (max(clearAt[shard] ?? now, now) + Self.period, now)
        return .replace(lease.grant)
    }

    private func obstacle(for lease: Lease, _ standbys: Standbys, _ pool: PoolFacts) -> Obstacle? {
        let shards = lease.grant.shards
        if !lease.report.hasGate { return .noGate }
        if (clearAt[shards[0]] ?? pool.now) - pool.now > Self.period * 2 { return .tooOften }
        if pool.leases[shards].contains(where: \.health.isDark) { return .failing }
        // A former coordinator has begun with it.
        if standbys.table[shards[0]]?.isTrial == false { return nil }
        if !standbys.table.isEmpty { return .otherStandbys }
        if pool.identifiesLeft < pool.identifiesReserved + UInt64(shards.count) { return .fewIdentifies }
        let (claims, fit) = (
            pool.spares.waiting(at: pool.now).compactMap(\.claim), pool.fit(ofStandbyOn: shards)
        )
        return claims.contains { $0.size >= shards.count && fit($0.host).isEnough } ? nil : .noRoom
    }
}
