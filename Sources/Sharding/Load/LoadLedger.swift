import GossipCore

/// A coordinator's account of what hosts have, and what clusters need (docs/operating/load.md). It is in memory only.
struct LoadLedger: Sendable {
    /// Shards under a count.
    struct Cluster: Hashable, Sendable {
        let first: Int
        let size: Int
        let count: Int

        init(_ shards: [Int], of count: Int) {
            (first, size, self.count) = (shards.first ?? 0, max(shards.count, 1), max(count, 1))
        }

        fileprivate var guildShare: Double { Double(size) / Double(count) }
    }

    private struct Host: Sendable {
        var node: NodeID
        var load: HostLoad
        var heardAt: Instant
    }

    private var hosts: [UInt64: Host] = [:]
    private var needs: [Cluster: ClusterNeed] = [:]
    /// Where each cluster has last run.
    private var homes: [Cluster: UInt64] = [:]
    /// By count, as of the last review.
    private var averages: [Int: (need: ClusterNeed, guildShare: Double)] = [:]
    /// By host and grant: the memory that a process is expected to take beyond its last figure.
    private var pending: [UInt64: [SessionID: Int]] = [:]

    /// What it last needed. For one that has never run, the others of its count tell, or else those of a former count.
    func need(of cluster: Cluster) -> ClusterNeed? {
        needs[cluster]
            ?? (averages[cluster.count] ?? averages.min { $0.key < $1.key }?.value).map {
                $0.need.scaled(by: cluster.guildShare / $0.guildShare)
            }
    }

    private mutating func updateAverages() {
        averages = Dictionary(grouping: needs, by: \.key.count).mapValues { all in
            let (sum, shards) = (
                all.reduce(ClusterNeed()) { $0 + $1.value }, all.reduce(0) { $0 + $1.key.size }
            )
            let need = ClusterNeed(
                memory: sum.memory / all.count, bareMemory: sum.bareMemory / all.count,
                processor: sum.processor / all.count)
            return (need, Double(shards) / Double(all.count * all[0].key.count))
        }
    }

    private func headroom(of id: UInt64, _ host: Host) -> Int {
        host.load.freeMemory - host.load.reserve - (pending[id]?.values.reduce(0, +) ?? 0)
    }

    /// How each host would fare with this cluster. Without figures, all is well.
    /// - Parameter wasStopped: whether it was just stopped on purpose. Its host may not have reported the freed memory yet.
    func fit(of cluster: Cluster, wasStopped: Bool = false) -> (UInt64) -> Placement.Fit {
        let need = need(of: cluster)?.memory ?? 0
        return { id in
            guard let host = hosts[id] else { return .easy }
            let left = headroom(of: id, host) - need
            let percent = (left + host.load.reserve) * 100 / max(host.load.memory, 1)
            if left < 0, wasStopped, homes[cluster] == id { return .short(by: 0) }
            return left < 0 ? .short(by: -left) : percent < 30 ? .tight((30 - percent) / 5) : .easy
        }
    }

    mutating func onClaim(_ claim: ClusterClaim, at node: NodeID, _ now: Instant) {
        guard var load = claim.hostLoad, hosts.count < PoolSize.shardsMax else { return }
        load.outdatedHosts = claim.load == 0 && claim.otherVersion != nil ? 1 : 0
        if hosts[claim.host] == nil { hosts = hosts.filter { !claim.isOfHost($0.key) } }
        hosts[claim.host] = Host(
            node: node, load: load, heardAt: now)
    }

    mutating func onStart(of cluster: Cluster, as grant: SessionID, at host: UInt64) {
        if let need = need(of: cluster) { pending[host, default: [:]][grant] = need.memory }
    }

    mutating func onBeat(
        _ report: SessionReport, of cluster: Cluster, as grant: SessionID, at place: BotPlace, _ now: Instant
    ) {
        guard let load = report.load, let hostLoad = report.hostLoad else { return }
        let host = place.instance
        hosts[host] = Host(
            node: place.node, load: hostLoad, heardAt: now)
        var need = need(of: cluster) ?? ClusterNeed()
        let isSettled = load.isSettled && report.standby == nil
        need.memory =
            load.hasOutgrownLimit ? load.freshMemory : isSettled ? load.memory : max(need.memory, load.memory)
        if report.standby == nil { homes[cluster] = host }
        if isSettled { need.processor = load.processor }
        if load.freshMemory > 0 { need.bareMemory = load.bareMemory }
        if load.memory > 0, !report.isTrial { needs[cluster] = need }
        pending[host, default: [:]][grant] = need.memory > load.memory ? need.memory - load.memory : nil
    }

    mutating func onEnd(of grant: SessionID) { for host in pending.keys { pending[host]?[grant] = nil } }

    /// Forgets what has ended.
    /// - Returns: the hosts, by node.
    mutating func review(_ counts: ShardCounts, at now: Instant, isRunning: (SessionID) -> Bool) -> [NodeLoad]
    {
        // A host beats or claims every 5 s at least.
        hosts = hosts.filter { now - $1.heardAt < .seconds(8) }
        pending = pending.mapValues { $0.filter { isRunning($0.key) } }.filter { !$1.isEmpty }
        if counts.former == nil, needs.keys.contains(where: { $0.count == counts.current }) {
            needs = needs.filter { $0.key.count == counts.current }
        }
        homes = homes.filter { needs[$0.key] != nil }
        updateAverages()
        var nodes: [NodeID: NodeLoad] = [:]
        for (id, host) in hosts {
            var sum = nodes[host.node] ?? NodeLoad(node: host.node, headroom: .min)
            (sum.hosts, sum.load, sum.headroom) = (
                sum.hosts + 1, sum.load + host.load, max(sum.headroom, headroom(of: id, host))
            )
            nodes[host.node] = sum
        }
        return nodes.values.sorted { $0.node < $1.node }
    }
}
