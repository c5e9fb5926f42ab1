import GossipCore

/// Finds the clusters that a claim could get now. `Resize` says which shards may be granted, so INV-3 does not depend on this.
struct ClusterChoice {
    struct Cluster {
        var shards: [Int]
        var generation: UInt8

        func key(_ counts: ShardCounts) -> LoadLedger.Cluster {
            .init(
                shards, of: generation == counts.generation ? counts.current : counts.former ?? counts.current
            )
        }
    }

    let claim: ClusterClaim
    let leases: LeaseTable
    let resize: Resize
    let now: Instant
    private var counts: ShardCounts { resize.counts }

    /// - Returns: the best first. In a resize, also the groups whose dark shards can only come back under the new count.
    func vacant() -> (clusters: [Cluster], dueGroups: Set<Int>) {
        let new = clusters(of: counts.current, counts.generation)
        guard let count = counts.former else { return (new, []) }
        let due = resize.joint == nil ? dueGroups(formerCount: count) : []
        let former = clusters(of: count, counts.generation ^ 1).filter {
            due.isDisjoint(with: groups(of: $0.shards))
        }
        // A cluster that has crashed moves on only if there are processes for all the clusters that replace it.
        let movesOn = !resize.isLive && resize.waiting * count >= claim.size * counts.current
        let (first, second) = movesOn ? (new, former) : (former, new)
        let taken = groups(of: first.flatMap(\.shards))
        return (first + second.filter { taken.isDisjoint(with: groups(of: $0.shards)) }, due)
    }

    /// In a live resize, a new cluster that has dark shards, and others whose guilds still run in former clusters. It starts as
    /// a standby, so it gets the dark ones at once, and the others without a gap.
    func straddling(_ standbys: Standbys) -> [Int] {
        let due = dueGroups(formerCount: counts.groups)
        guard !due.isEmpty else { return [] }
        func isDark(_ shard: Int) -> Bool { leases.isFree(shard) && isOpen(shard, counts.generation) }
        func canSwitch(_ shard: Int) -> Bool {
            isKept(shard % counts.groups, counts.generation ^ 1)
                && leases.isFree(shard) == (shard >= counts.groups)
        }
        return blocks(of: counts.current).lazy.map { $0.filter { !isKept($0, counts.generation) } }.first {
            shards in
            shards.contains { due.contains($0 % counts.groups) && isDark($0) } && claim.accepts(shards)
                && shards.contains(where: canSwitch)
                && shards.allSatisfy { standbys.table[$0] == nil && (isDark($0) || canSwitch($0)) }
        } ?? []
    }

    /// Whole blocks, and then the shards that are left in blocks where other processes run.
    private func clusters(of count: Int, _ generation: UInt8) -> [Cluster] {
        var (whole, left) = ([[Int]](), [Int]())
        for block in blocks(of: count) {
            let open = block.filter { isOpen($0, generation) }
            if open.count == block.count {
                whole.append(open)
            } else if !open.isEmpty, block.allSatisfy({ open.contains($0) || isKept($0, generation) }) {
                left += open
            }
        }
        let parts = stride(from: 0, to: left.count, by: claim.size).map {
            Array(left[$0...].prefix(claim.size))
        }
        return (whole + parts).map { Cluster(shards: $0, generation: generation) }
    }

    private func isOpen(_ shard: Int, _ generation: UInt8) -> Bool {
        guard leases.isFree(shard) || leases[shard].map(claim.mayReplace) == true else { return false }
        return !resize.isUnderWay
            || resize.generation(of: shard, prefersFormer: generation != counts.generation, leases, at: now)
                == generation
    }

    /// Whether a living process has the shard. The leases of a dead one end some moments apart.
    private func isKept(_ shard: Int, _ generation: UInt8) -> Bool {
        guard let lease = leases[shard], lease.phase == .held else { return false }
        return lease.seat.hasBeaten && now < lease.grant.promisedUntil
            && (!resize.isUnderWay || lease.session.generation == generation)
    }

    /// Unless both counts are multiples of the cluster's size, new clusters straddle former ones.
    private func dueGroups(formerCount: Int) -> Set<Int> {
        let moved = Set((0..<counts.groups).filter { resize.hasLeftFormerCount($0, leases) })
        var due = groups(of: (0..<counts.current).filter(leases.isFree)).intersection(moved)
        for block in blocks(of: formerCount) where !moved.isDisjoint(with: groups(of: block)) {
            due.formUnion(groups(of: block.filter(leases.isFree)).subtracting(moved))
        }
        return groups(
            of: blocks(of: counts.current).filter { !due.isDisjoint(with: groups(of: $0)) }.joined())
    }

    private func blocks(of count: Int) -> [Range<Int>] {
        stride(from: 0, to: count, by: claim.size).map { claim.block(of: $0, count: count) }
    }

    private func groups(of shards: some Sequence<Int>) -> Set<Int> { Set(shards.map { $0 % counts.groups }) }
}
