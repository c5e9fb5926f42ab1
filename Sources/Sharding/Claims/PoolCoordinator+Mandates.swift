import GossipCore

/// Prepares hosts for the loss of the majority (docs/internals/fail-open.md).
extension PoolCoordinator {
    private var givesMandates: Bool {
        conditions.allowsAges && (terms.asksWitness || terms.runsWithoutMajority)
    }

    func mandate(for lease: Lease, _ report: SessionReport) -> Mandate? {
        guard givesMandates, report.canYield else { return nil }
        var mandate = Mandate(.run)
        if terms.asksWitness {
            mandate.kind = supervisor.health.standbys.unsignedAt == nil ? .witness : .stop
            mandate.rank = min(term << 24 | min(lease.grant.serial, 1 << 24 - 1), Mandate.rankMax)
        }
        (mandate.buckets, mandate.identifies) = (size?.buckets ?? 1, share(of: lease))
        return mandate
    }

    private func share(of lease: Lease) -> Int {
        Mandate.share(
            of: Int(UInt32(clamping: pacer.available ?? 0)), for: lease.grant.shards.count,
            among: resize.counts.count(of: lease.session))
    }

    /// A node with a bot that could take a cluster over, and would give no sign of that.
    func unsignedNode(at now: Instant) -> NodeID? {
        guard givesMandates, terms.asksWitness else { return nil }
        let holders = leases.held.compactMap { shard in
            leases[shard].flatMap { $0.seat.hasBeaten && !$0.report.hasSigns ? $0.holder.node : nil }
        }
        return holders.min() ?? standbys.table.values.filter { $0.report?.hasSigns == false }.map(\.node)
            .min()
            ?? spares.waiting(at: now).filter { $0.claim?.hasSigns != true }.map(\.place.node).min()
    }

    /// A host that has fallen silent may be spending its share.
    mutating func holdSharesBack(at now: Instant) {
        for shard in givesMandates ? leases.held : [] {
            guard let lease = leases[shard], lease.holder.instance != 0,
                lease.report.canYield || lease.seat.heardAt == nil,
                lease.grant.deadline - now < ShortLease.grace
            else { continue }
            hostTurns.holdBack(share(of: lease), for: lease.grant, at: conditions.time)
        }
        pacer.heldBack = hostTurns.heldBack(at: conditions.time)
    }
}
