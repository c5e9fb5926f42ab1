package import GossipCore
package import Membership
import Sharding

/// What calls need of a picture of the mesh.
package struct MeshMap: Sendable {
    package struct Node: Sendable {
        package var name: String
        package var address: Address
        var level: FeatureLevel

        var takesCalls: Bool { level >= Feature.calls.level }

        package init(name: String, address: Address, level: FeatureLevel = .current) {
            (self.name, self.address, self.level) = (name, address, level)
        }
    }

    var own: NodeID
    /// The living ones.
    package private(set) var nodes: [NodeID: Node]
    var pools: [ShardPool]

    package init(own: NodeID, nodes: [NodeID: Node], pools: [ShardPool]) {
        (self.own, self.nodes, self.pools) = (own, nodes, pools)
    }

    package init(_ picture: FleetPicture) {
        self.init(own: picture.status.own.id, nodes: [:], pools: picture.pools)
        for member in picture.members.map(\.record) + [picture.status.own] where !member.state.isGone {
            // A node whose notice has not arrived yet is tried.
            let level = picture.nodeNotices.level(of: member.id) ?? .current
            nodes[member.id] = Node(name: member.name, address: member.gossip, level: level)
        }
    }

    func pool(of application: ApplicationID) -> ShardPool? { pools.first { $0.application == application } }
}

/// The nodes that may have a target of a call. The map may be a moment old, so each of them decides which of its processes is one.
struct CallRoute: Sendable {
    /// This node comes first.
    private(set) var nodes: [NodeID]
    /// The wanted shards that each one has, by the map.
    private(set) var shards: [NodeID: [Int]] = [:]
    /// The size of the pool.
    let count: Int
    private let pool: ShardPool?

    /// - Returns: nil if the pool has no such shard.
    init?(_ call: Call, _ map: MeshMap) {
        pool = map.pool(of: call.application)
        count = pool?.size?.shards ?? 0
        let counts = [count, pool?.resize?.formerShards ?? 0].filter { $0 > 0 }
        var holders = pool?.holders ?? []
        switch call.target {
        case .all: break
        case .logs:
            // An `exec` without shards still has the output of its former processes.
            let others = map.nodes.filter { $0.key != map.own && $0.value.level >= Feature.logs.level }
            nodes = [map.own] + others.keys.sorted()
            return
        case .shard(let number):
            guard number < counts.max() ?? PoolSize.shardsMax else { return nil }
            holders = holders.filter { $0.shard == number }
        case .guild(let guild):
            let numbers = counts.map { Shard.number(of: guild, among: $0) }
            holders = holders.filter { numbers.contains($0.shard) }
        }
        nodes = [map.own]
        for holder in holders where map.nodes[holder.home] != nil {
            if shards[holder.home] == nil, holder.home != map.own { nodes.append(holder.home) }
            shards[holder.home, default: []].append(holder.shard)
        }
        // A new coordinator learns where a bot is from its next beat.
        if holders.contains(where: { $0.state == .held && $0.home == NodeID(high: 0, low: 0) }) {
            nodes += map.nodes.filter { $0.value.takesCalls && $0.key != map.own && shards[$0.key] == nil }
                .keys.sorted()
        }
    }

    /// Whether a shard for which nobody has answered is between two processes, and not down.
    /// - Parameter idle: the nodes with a process that serves no shard.
    func isSwitching(_ shard: Int, for target: Call.Target, idle: Set<NodeID>) -> Bool {
        holders(of: [shard], for: target).contains {
            let canSwitch = $0.report.hasGate || $0.report.switching != nil && pool?.resize != nil
            // The old lease ends a moment before the new one begins.
            return canSwitch && idle.contains($0.home) && ($0.shardState == .connected || $0.state == .grace)
        }
    }

    /// Keeps this node, and those that have one of these shards.
    mutating func narrow(to wanted: [Int], for target: Call.Target, without barred: Set<NodeID>) {
        let homes = Set(holders(of: wanted, for: target).map(\.home)).subtracting(barred)
        nodes = nodes.prefix(1) + nodes.dropFirst().filter(homes.contains)
    }

    /// In a resize, the guilds of a shard may still be with one of the former count.
    private func holders(of shards: [Int], for target: Call.Target) -> [ShardPool.Holder] {
        var numbers = Set(shards)
        if let former = pool?.resize?.formerShards, former > 0 {
            let counts = ShardCounts(current: former, former: count)
            numbers.formUnion(shards.filter { target != .shard($0) }.flatMap(counts.successors))
        }
        return pool?.holders.filter { numbers.contains($0.shard) } ?? []
    }

    /// The shards of the pool whose guilds are not all among those of `answered`, and that are not `excused`.
    func missing(for target: Call.Target, answered: [Shard], excused: Set<Int>) -> [Int] {
        switch target {
        case .shard(let number): return answered.isEmpty && excused.isEmpty ? [number] : []
        case .guild(let guild):
            return answered.isEmpty && excused.isEmpty && count > 0
                ? [Shard.number(of: guild, among: count)] : []
        case .logs: return []
        case .all: break
        }
        var missing = Set(0..<count).subtracting(excused)
        // In a resize, shards of another count stand in for those with which they share guilds, if all of them have answered.
        for (other, shards) in Dictionary(grouping: Set(answered), by: \.count) where count > 0 {
            let divisor = Shard.divisor(count, other)
            let whole = Dictionary(grouping: shards) { $0.number % divisor }.filter {
                $0.value.count == other / divisor
            }
            missing = missing.filter { whole[$0 % divisor] == nil }
        }
        return missing.sorted()
    }
}
