import GossipCore
import Membership
import Sharding

/// Weighs the load of each node against its size, in its scarcer resource. Without figures, it counts shards.
struct HostScales {
    private typealias Weight = SIMD2<Double>

    /// Below half a processor in all, the figures for processors are noise.
    private static let processorMin = 50

    private var loads: [NodeID: Weight] = [:]
    /// Empty without figures.
    private var sizes: [NodeID: Weight] = [:]

    init(_ pool: ShardPool) {
        let load = pool.load
        let weighsProcessors = load.hosts.reduce(0) { $0 + $1.need.processor } >= Self.processorMin
        for host in pool.nodeLoads {
            // Beside other busy programs, the bot still gets a share.
            let processor = max(host.load.usableProcessor, host.load.processor / 4, 1)
            sizes[host.node] = [
                Double(max(host.load.usableMemory - host.load.reserve, 1)),
                weighsProcessors ? Double(processor) : .infinity,
            ]
        }
        if !load.isComplete || pool.health.sparePlaces.contains(where: { sizes[$0.node] == nil }) {
            sizes = [:]
        }
        for process in ShardPool.processes(of: pool.sessions) {
            let weight = weight(of: process)
            loads[process[0].home, default: .zero] += weight
        }
    }

    private func weight(of process: [ShardPool.Holder]) -> Weight {
        guard !sizes.isEmpty, let need = process.first?.report.need else {
            return [Double(process.count), 0]
        }
        return [Double(need.memory), Double(need.processor)]
    }

    private func level(_ load: Weight, at node: NodeID) -> Int {
        Int(min((load / (sizes[node] ?? .one)).max(), 1e9) * 1e6)
    }

    func level(of node: NodeID, with process: [ShardPool.Holder] = []) -> Int {
        level((loads[node] ?? .zero) + weight(of: process), at: node)
    }

    /// The level that the target has to stay below. Figures waver, so with them a move has to gain half of what it moves.
    func ceiling(moving process: [ShardPool.Holder], from home: NodeID) -> Int {
        let (load, weight) = (loads[home] ?? .zero, weight(of: process))
        return level(sizes.isEmpty ? load : load - weight / 2, at: home)
    }

    mutating func move(_ process: [ShardPool.Holder], to node: NodeID) {
        let weight = weight(of: process)
        loads[process[0].home, default: .zero] -= weight
        loads[node, default: .zero] += weight
    }
}
