import GossipCore
import Membership
import Sharding

/// A picture, arranged for the questions that the rules ask.
struct Evidence {
    /// Without the stopped bots.
    let picture: FleetPicture
    let stoppedBots: [StoppedBot]
    /// The bots that were just resumed, and whose hosts still have time to claim their shards.
    let resuming: Set<ApplicationID>
    var settings: Settings { picture.settings }
    var findings: Findings { picture.findings }
    let living: [MemberRecord]
    private let deadNodes: Set<NodeID>
    /// When each node that has left did so.
    private(set) var stops: [NodeID: WallTime] = [:]
    /// Clusters without a heartbeat, although their node is here.
    private(set) var silent: [FleetPicture.Cluster] = []
    /// Clusters that are down because their node is gone.
    private(set) var orphans: [NodeID: [FleetPicture.Cluster]] = [:]
    /// Clusters that are neither known to be up nor down: their node was restarted.
    private(set) var unheardCount = 0
    /// Clusters that are up, but wait for a number.
    private(set) var pending: [FleetPicture.Cluster] = []
    /// Clusters that are up, but report shards that are not connected.
    private(set) var partlyConnected: [FleetPicture.Cluster] = []
    /// Clusters for which two bots send heartbeats.
    private(set) var shared: [FleetPicture.Cluster] = []
    /// Clusters that are blocks of shards. Their problems are those of their pools.
    private(set) var blocks: [FleetPicture.Cluster] = []
    /// What the judge remembers.
    var meshOnsets = OnsetLog()
    var watches: [ApplicationID: PoolWatch] = [:]
    var phases: [String: ClusterPhase] = [:]

    init(_ whole: FleetPicture) {
        picture = whole.withoutStoppedBots
        stoppedBots = whole.pools.filter(\.stop.isStopped).map { StoppedBot($0, whole) }
        resuming = Set(picture.pools.filter(whole.isResting).map(\.application))
        living = picture.members.lazy.map(\.record).filter { $0.state == .alive }
        deadNodes = Set(picture.members.lazy.filter { $0.record.state == .dead }.map(\.record.id))
        for place in picture.members.indices where picture.members[place].record.state == .left {
            stops[picture.members[place].record.id] = picture.members[place].sinceWall
        }
        for fleet in picture.fleets {
            for cluster in fleet.clusters where !cluster.isRetired {
                if cluster.block != nil {
                    blocks.append(cluster)
                    if cluster.number == nil { pending.append(cluster) }
                    continue
                }
                if picture.findings.sharedIdentities.contains(where: {
                    $0.text.utf8.elementsEqual(cluster.identity.utf8)
                }) {
                    shared.append(cluster)
                }
                switch cluster.down {
                case .missedBeats, .disconnected: silent.append(cluster)
                case .nodeDead, .left: orphans[cluster.home, default: []].append(cluster)
                case nil where !cluster.isUp: unheardCount += 1
                case nil:
                    if cluster.number == nil { pending.append(cluster) }
                    if cluster.shards.contains(where: { !$0.isUp }) { partlyConnected.append(cluster) }
                }
            }
        }
    }

    var now: WallTime { picture.generatedAt }

    /// How long ago this was, in seconds.
    func age(of time: WallTime) -> Double {
        Double(now.milliseconds - min(now.milliseconds, time.milliseconds)) / 1_000
    }

    /// The name of a node, also of one that left.
    func name(of node: NodeID) -> Phrase {
        picture.members.first { $0.record.id == node }.map { "\(node: $0.record.name)" }
            ?? "\(findings.voterNames[node] ?? String(node.description.prefix(8)))"
    }

    /// Whether a host was set up anew: a node with the same name started when this one died, or later.
    func isReplaced(_ dead: Member) -> Bool {
        // The death is noticed some seconds late.
        picture.members.contains { member in
            member.record.state == .alive && member.record.name == dead.record.name
                && member.sinceWall.milliseconds + 60_000 > dead.sinceWall.milliseconds
        }
    }

    /// The names of the living nodes that give out no shards.
    var drainedNodes: [String] {
        zip(living, picture.nodeNotices.values(of: living) { $0.isDrained }).filter { $1 == true }.map(
            \.0.name
        ).sorted()
    }

    /// The pools with a known size that were used at least once.
    var usedPools: [ShardPool] { picture.pools.filter { $0.size != nil && $0.wasUsed } }

    /// Whether there are stopped bots, and no sign of another.
    var isAllStopped: Bool {
        !stoppedBots.isEmpty && usedPools.isEmpty
            && picture.fleets.allSatisfy {
                $0.clusters.allSatisfy { $0.isRetired || $0.down == nil && !$0.isInTotals }
            }
    }

    var needsShards: Bool { !usedPools.isEmpty || findings.isAskedForShards && !isAllStopped }

    /// Whether the picture shows a pool as its coordinator knows it.
    func isInView(_ pool: ShardPool) -> Bool {
        picture.status.hasMajority && findings.pools[pool.application] ?? .present == .present
    }

    func isDead(_ node: NodeID) -> Bool { deadNodes.contains(node) }
    func clusters(of pool: ShardPool) -> [FleetPicture.Cluster] {
        blocks.filter { $0.block?.application == pool.application }
    }

    /// Whether the node of a bot is gone. The coordinator may say so some seconds later.
    func isLost(_ holder: ShardPool.Holder) -> Bool {
        holder.state == .lost || holder.state == .held && deadNodes.contains(holder.home)
    }

    /// The age in seconds of the oldest outage among the shards that were lost with a node.
    func oldestOutage(at node: NodeID) -> Double {
        let onsets = picture.pools.flatMap { pool in
            pool.holders.filter { isLost($0) && $0.home == node }
                .compactMap { watches[pool.application]?.outage(of: $0.shard) }
        }
        return onsets.map { $0.age(at: picture.now).seconds }.max() ?? 0
    }

    func names(of nodes: [NodeID]) -> Phrase { .list(Set(nodes).sorted().map(name(of:))) }

    /// `tokyo-1`, or `tokyo-1 (asia #3)` if the clusters of the bots are known.
    func location(of holders: [ShardPool.Holder]) -> Phrase {
        let nodes = names(of: holders.map(\.home))
        let identities = Set(holders.compactMap(\.cluster?.identity))
        guard !identities.isEmpty else { return nodes }
        let clusters = picture.fleets.flatMap(\.clusters).filter { identities.contains($0.identity) }
        return clusters.isEmpty ? nodes : "\(nodes) (\(.list(clusters.map { "\(cluster: $0)" })))"
    }

    /// What is not heard since a node is gone. These bots may run on.
    /// - Parameter told: by application, the shards to leave out.
    func losses(of node: NodeID, besides told: [String: Set<Int>] = [:]) -> [Phrase] {
        var losses = Self.byFleet(orphans[node] ?? []).map(Self.areUnheard)
        for pool in picture.pools {
            let lost = pool.holders.filter {
                isLost($0) && $0.home == node && told[pool.name]?.contains($0.shard) != true
            }.map(\.shard)
            if !lost.isEmpty {
                let who = affected(lost, of: pool)
                let unheard: Phrase = who.clusters.isEmpty ? "not heard" : "\(shards: "not heard", of: pool)"
                losses.append("\(who.name) \(who.are) \(unheard)")
            }
        }
        return losses
    }

    /// `asia #3 is down`, `12 clusters of europe are down`.
    static func areDown(_ clusters: [FleetPicture.Cluster]) -> Phrase {
        "\(named(clusters)) \(clusters.count == 1 ? "is" : "are") down"
    }

    static func areUnheard(_ clusters: [FleetPicture.Cluster]) -> Phrase {
        "\(named(clusters)) \(clusters.count == 1 ? "is" : "are") not heard"
    }

    /// Names few clusters of a fleet, and counts many.
    static func named(_ clusters: [FleetPicture.Cluster]) -> Phrase {
        guard clusters.count > 4, let fleet = clusters.first?.fleet else {
            return .list(clusters.map { "\(cluster: $0)" })
        }
        return "\(clusters.count) clusters of \(fleet: fleet)"
    }

    static func byFleet(_ clusters: [FleetPicture.Cluster]) -> [[FleetPicture.Cluster]] {
        Dictionary(grouping: clusters, by: \.fleet).sorted { $0.key < $1.key }.map(\.value)
    }

    /// `Shard 3`, `Shards 0, 4 and 6 of music`, to begin a sentence.
    static func shards(_ shards: [Int], of pool: ShardPool) -> Phrase {
        // A long list names the shards of each cluster as a range.
        var runs: [[Int]] = []
        for shard in shards {
            if shards.count > 8, runs.last?.last == shard - 1 {
                runs[runs.count - 1].append(shard)
            } else {
                runs.append([shard])
            }
        }
        var parts: [Phrase] = runs.map { $0.count == 1 ? "\($0[0])" : "\($0[0]) to \($0[$0.count - 1])" }
        if runs.count > 8 { parts = parts.prefix(7) + ["\(runs.dropFirst(7).joined().count) more"] }
        let list = Phrase.list(parts, shown: 8).plain
        let suffix = pool.name == ShardApplication.defaultName ? "" : " of \(pool.name)"
        return "\(shards: (shards.count == 1 ? "Shard " : "Shards ") + list + suffix, of: pool)"
    }
}
