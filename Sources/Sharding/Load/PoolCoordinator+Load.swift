import GossipCore

/// Keeps the `LoadLedger` in step with grants and standbys.
extension PoolCoordinator {
    var poolLoad: PoolLoad {
        PoolLoad(
            nodeLoads,
            leases[leases.held].map { lease in
                var report = lease.report
                report.need = need(of: lease)
                return (lease.session.shard, lease.holder.node, report)
            })
    }

    func need(of lease: Lease) -> ClusterNeed? {
        lease.report.load == nil
            ? nil : ledger.need(of: .init(lease.grant.shards, of: resize.counts.count(of: lease.session)))
    }

    /// The beat for the first shard of a process speaks for all.
    mutating func noteLoad(_ report: SessionReport, of session: SessionID, at node: NodeID, _ now: Instant) {
        guard report.load != nil else { return }
        let grant = leases.grant(of: session)
        let shards = ((grant?.shards ?? []) + standbys.shards(of: session)).sorted()
        guard shards.first == session.shard, grant?.phase ?? .held == .held,
            let host = grant?.holder.instance ?? report.standby?.instance
        else { return }
        ledger.onBeat(
            report, of: .init(shards, of: resize.counts.count(of: session)), as: session.grant,
            at: BotPlace(node: node, instance: host), now)
    }

    mutating func reviewLoad(at now: Instant) {
        let nodes = ledger.review(resize.counts, at: now) { [leases, standbys] in
            leases.grant(of: $0)?.phase == .held || !standbys.shards(of: $0).isEmpty
        }
        let former = exchange(&nodeLoads, with: nodes)
        if former != nodes { changed.formUnion(ShardRow.loadKeys(for: max(former.count, nodes.count))) }
    }
}
