package import GossipCore

/// The load of a pool at one moment, and what follows from it (docs/operating/load.md). The coordinator and the other nodes conclude alike.
package struct PoolLoad: Sendable {
    package struct Cluster: Sendable {
        package var shards: [Int]
        package var node: NodeID?
        package var report: SessionReport

        package var need: ClusterNeed { report.need ?? ClusterNeed() }
    }

    package struct Host: Sendable {
        package var figures: NodeLoad
        package var clusters: [Cluster]

        package var need: ClusterNeed { clusters.reduce(ClusterNeed()) { $0 + $1.need } }
        /// With the other programs.
        package var busyPercent: Int {
            min(
                100 - (figures.load.usableProcessor - need.processor) * 100 / max(figures.load.processor, 1),
                100)
        }
        package var isBusy: Bool { busyPercent >= 85 }
        /// The headroom once its standbys and ending processes are gone.
        package var lastingHeadroom: Int { figures.load.usableMemory - figures.load.reserve - memory }
        /// A process over `--max-memory` has more than the next one needs.
        package var memory: Int {
            clusters.reduce(0) { $0 + max($1.need.memory, $1.report.load?.memory ?? 0) }
        }
        /// How many further clusters its flags allow.
        package var places: Int { figures.load.processesMax - clusters.count }
        package var isTight: Bool { lastingHeadroom < figures.load.reserve }
    }

    package let hosts: [Host]
    /// Each shard of a client without `exec --processes` counts as one.
    package let clusters: [Cluster]

    package init(_ nodes: [NodeLoad], _ shards: [(shard: Int, node: NodeID?, report: SessionReport)]) {
        var (clusters, places) = ([Cluster](), [UInt32: Int]())
        for (shard, node, report) in shards {
            if report.cluster != 0, let place = places[report.process] {
                clusters[place].shards.append(shard)
            } else {
                places[report.process] = clusters.count
                clusters.append(Cluster(shards: [shard], node: node, report: report))
            }
        }
        let byNode = nodes.isEmpty ? [:] : Dictionary(grouping: clusters, by: \.node)
        (self.clusters, hosts) = (clusters, nodes.map { Host(figures: $0, clusters: byNode[$0.node] ?? []) })
    }

    /// Whether every cluster and its host have figures.
    package var isComplete: Bool {
        !clusters.isEmpty
            && hosts.reduce(0) { $0 + $1.clusters.count { $0.report.need != nil } } == clusters.count
    }

    package var areAllFull: Bool { !hosts.isEmpty && hosts.allSatisfy { $0.isBusy || $0.isTight } }

    // MARK: Event loops

    package var lagging: [Cluster] { clusters.filter(\.report.hasSlowLoop) }

    /// The median delay in microseconds, the higher of two; nil while a process is too young to tell.
    var delay: UInt64? {
        let delays = clusters.compactMap(\.report.loopDelay).sorted()
        return delays.isEmpty || delays.count < measuring ? nil : delays[delays.count / 2]
    }

    private var measuring: Int {
        clusters.count { $0.report.loopDelay != nil || $0.report.load?.delayMilliseconds != nil }
    }

    /// Whether more shards would shorten the delays. All shards have about as many guilds, so if few loops lag, the cause is a
    /// guild or the bot's code. On a busy host they wait for each other.
    package var lacksShards: Bool {
        let lagging = lagging
        guard lagging.count > 1 || measuring == 1 || lagging.first?.report.cluster == 0 else { return false }
        let hasIdle = hosts.contains { !$0.isBusy }
        let crowded = hosts.filter { $0.isBusy && ($0.clusters.count > 1 || !hasIdle) }.map(\.figures.node)
        let count = lagging.count { $0.node.map(crowded.contains) != true }
        return count > 0 && count * 2 >= measuring
    }

    // MARK: Memory

    /// A largest host whose clusters would not all fit on the others.
    package var irreplaceable: Host? {
        let largest = [
            hosts.max { $0.need.memory < $1.need.memory },
            hosts.max { $0.figures.load.memory < $1.figures.load.memory },
        ]
        return largest.compactMap(\.self).first { !canDo(without: [$0]) }
    }

    private func canDo(without lost: [Host]) -> Bool {
        var rooms = hosts.filter { host in !lost.contains { $0.figures.node == host.figures.node } }.map {
            (memory: $0.lastingHeadroom, places: $0.places)
        }
        return lost.flatMap(\.clusters).map(\.need.memory).sorted(by: >).allSatisfy { need in
            guard let best = rooms.indices.filter({ rooms[$0].places > 0 }).max(by: { rooms[$0] < rooms[$1] })
            else { return false }
            rooms[best] = (rooms[best].memory - need, rooms[best].places - 1)
            return rooms[best].memory >= 0
        }
    }

    /// - Returns: the processes that a pool of this size would have no memory for; nil if all fit, or figures are missing.
    package func shortage(growingFrom former: Int, to shards: Int, isLive: Bool) -> (
        processes: Int, memory: Int
    )? {
        guard isComplete, let size = clusters.map(\.shards.count).max() else { return nil }
        let each = max(
            clusters.reduce(0) { $0 + $1.need.scaled(by: Double(former) / Double(shards)).memory }
                / clusters.count, 1)
        let count = (shards + size - 1) / size
        // So many new processes run before the first old one ends.
        let beside = !isLive ? 0 : shards % former == 0 ? shards / former : count
        let now = hosts.reduce(0) { $0 + max($1.lastingHeadroom, 0) / each }
        let later = hosts.reduce(0) { $0 + max($1.lastingHeadroom + $1.memory, 0) / each }
        let last = isLive ? ((clusters.map(\.need.memory).max() ?? 0) + each - 1) / each : 0
        let missing = max(beside - now, count + last - later)
        return missing > 0 ? (missing, each) : nil
    }

    /// One more or fewer than there are, or as many. The gap between both rules outlasts a daily peak of twice the load.
    /// - Returns: nil while figures are missing.
    package func wishedHosts(shards: Int, wishedShards: Int) -> Int? {
        guard isComplete else { return nil }
        let count = hosts.reduce(0) { $0 + $1.figures.hosts }
        let isWhole = clusters.reduce(0) { $0 + $1.shards.count } == shards
        if areAllFull || hosts.count > 1 && irreplaceable != nil
            || !isWhole && hosts.allSatisfy({ $0.places <= 0 })
            || wishedShards > shards && shortage(growingFrom: shards, to: wishedShards, isLive: true) != nil
        {
            // If two empty hosts do not help, a third will not either.
            return hosts.count(where: \.clusters.isEmpty) < 2 ? count + 1 : count
        }
        let bySize = hosts.sorted { $0.figures.load.usableMemory > $1.figures.load.usableMemory }
        let (rest, need) = (
            bySize.dropFirst(2).reduce(HostLoad()) { $0 + $1.figures.load },
            hosts.reduce(ClusterNeed()) { $0 + $1.need }
        )
        let hasTooMany =
            isWhole && wishedShards == shards && clusters.allSatisfy { $0.report.load?.isSettled == true }
            && need.memory * 5 < rest.usableMemory * 2 && need.processor * 5 < rest.usableProcessor * 2
            && canDo(without: Array(bySize.prefix(2)))
        // Three hosts keep a majority when one fails.
        return hasTooMany && count > 3 ? count - 1 : count
    }
}
