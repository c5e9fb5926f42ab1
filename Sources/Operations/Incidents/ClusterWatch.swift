import GossipCore
package import Membership
import Sharding

/// What the judge remembers of a pool's clusters from before their outages.
struct ClusterWatch: Sendable {
    private struct Memory: Sendable {
        var home: NodeID
        var guilds: Int?
        var isStarting = false
        /// The nodes that went out of reach while they ran it, and still are.
        var lostHomes: Set<NodeID> = []
    }

    private var clusters: [String: Memory] = [:]
    /// The shortest time from a grant to the first connection. Longer ones include a wait for a turn.
    private(set) var startSeconds: Double?

    /// Where it was last up.
    func origin(of cluster: FleetPicture.Cluster) -> NodeID? { clusters[cluster.identity]?.home }
    func lostHomes(of cluster: FleetPicture.Cluster) -> Set<NodeID> {
        clusters[cluster.identity]?.lostHomes ?? []
    }
    func guilds(of cluster: FleetPicture.Cluster) -> Int? { clusters[cluster.identity]?.guilds }

    /// - Parameter log: passes the origins on to nodes that have not watched.
    mutating func look(at pool: ShardPool, _ evidence: Evidence, _ log: inout OnsetLog) {
        let former = exchange(&clusters, with: [:])
        // A fast failover can end while the node is only suspect.
        let unreachable = Set(
            evidence.picture.members.lazy.filter { $0.record.state == .suspect || $0.record.state == .dead }
                .map(\.record.id))
        for cluster in evidence.clusters(of: pool) {
            var memory = former[cluster.identity] ?? Memory(home: cluster.home)
            if cluster.isUp || memory.guilds == nil, let guilds = cluster.guildCount {
                memory.guilds = guilds
            }
            if cluster.isUp || evidence.isDead(cluster.home) { memory.home = cluster.home }
            if !cluster.isUp {
                let key = Shards.hash("origin/" + cluster.identity)
                if !evidence.isDead(memory.home) { memory.home = log.current(key)?.node ?? memory.home }
                if evidence.isDead(memory.home) { log.note(key, node: memory.home) }
                memory.lostHomes.insert(memory.home)
            }
            memory.lostHomes.formIntersection(unreachable)
            if !cluster.isUp || memory.isStarting {
                let first = pool.holder(of: cluster.shardIDs.first)
                if let first, memory.isStarting, first.shardState == .connected {
                    startSeconds = min(startSeconds ?? .infinity, evidence.age(of: first.since))
                }
                memory.isStarting = first?.shardState == .starting
            }
            clusters[cluster.identity] = memory
        }
    }
}

extension FleetPicture.Cluster {
    /// nil unless its program has reported some.
    package var guildCount: Int? { metrics.flatMap { $0.guilds > 0 ? Int(min($0.guilds, 1e12)) : nil } }
}

extension ShardPool {
    package func holder(of shard: Int?) -> Holder? {
        let place = holders.partitioningIndex { $0.shard >= shard ?? .max }
        return place < holders.count && holders[place].shard == shard ? holders[place] : nil
    }
}

extension Array {
    /// The first index from which on the condition holds, by binary search.
    func partitioningIndex(where condition: (Element) -> Bool) -> Int {
        var (low, high) = (0, count)
        while low < high {
            let middle = (low + high) / 2
            if condition(self[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
