import GossipCore

/// The coordinator's side of leases that a host renews itself while its node, the only voter, does not (docs/internals/fail-open.md).
/// Such a lease runs out only during a time in which the host could have heard otherwise, so INV-3 holds.
struct KeptLeases: Sendable {
    /// As the pool's register has them.
    var keepers: [NodeID] = []
    private var candidate: NodeID?
    /// When the last decided renewal of the register was asked for.
    var decidedAt = Instant.zero
    private var doubtedAt = Instant.zero
    private static let proofLife = Instant.Span.seconds(2)

    /// A host counts its own renewal from up to this long after the beat that failed.
    private static let margin = Instant.Span.seconds(4)

    /// Whether a beat that asks to keep its lease may be answered. The next coordinator has to know of it first.
    mutating func admits(_ node: NodeID, _ conditions: PoolConditions) -> Bool {
        guard conditions.onlyVoter == node, !keepers.contains(node) else { return true }
        candidate = node
        return false
    }

    /// A host gives the lease of an ended program back if its beat is answered, so the answer must prove that a new grant
    /// can be written.
    /// - Returns: whether the register was renewed since the first such question.
    mutating func provesWrites(at now: Instant) -> Bool {
        if now - doubtedAt > Self.proofLife { doubtedAt = now }
        return decidedAt >= doubtedAt
    }

    func update(_ record: inout PoolRecord, _ leases: LeaseTable, _ conditions: PoolConditions) {
        if !record.keepers.isEmpty, leases.isRead, Self.shards(leases).isEmpty {
            record.keepers.removeAll { $0 != conditions.onlyVoter }
        }
        if let candidate, candidate == conditions.onlyVoter, !record.keepers.contains(candidate) {
            record.keepers = record.keepers.suffix(PoolRecord.keepersMax - 1) + [candidate]
        }
    }

    /// Their hosts may have renewed them until now.
    func prolong(_ leases: inout LeaseTable, _ terms: ShardTerms, at now: Instant) {
        guard !keepers.isEmpty else { return }
        let deadline = now + (terms.promise + terms.grace + Self.margin).withClockMargin
        for shard in Self.shards(leases) { leases.updateGrant(on: shard) { $0.keptUntil = deadline } }
    }

    private static func shards(_ leases: LeaseTable) -> [Int] {
        (0..<leases.reach).filter { leases[$0]?.grant.keptUntil != nil && !leases.isFree($0) }
    }
}
