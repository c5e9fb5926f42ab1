import GossipCore
import Membership
import Sharding

/// Where the standbys of a pool's processes would run (docs/operating/deploying.md). It keeps count of the load and of the room at each
/// node while it plans.
struct StandbyPlan {
    typealias Move = (process: [ShardPool.Holder], to: NodeID)

    private let pool: ShardPool
    private let isSupported: Bool
    private var scales: HostScales
    private var headroom: [NodeID: Int] = [:]
    private var room: [NodeID: Int] = [:]
    /// The shards that are moving already.
    private var busy: Set<Int> = []

    /// - Parameter closed: the nodes that give out no shards.
    init(_ pool: ShardPool, closed: Set<NodeID>, level: FeatureLevel) {
        (self.pool, isSupported) = (pool, level >= Feature.standbys.level)
        scales = HostScales(pool)
        for host in pool.nodeLoads { headroom[host.node] = host.headroom }
        for place in pool.health.sparePlaces where !closed.contains(place.node) {
            room[place.node] = place.room
        }
    }

    /// Counts these moves as made.
    mutating func include(_ moves: [ProcessMove]) {
        let sessions = Dictionary(pool.sessions.map { ($0.shard, $0) }) { first, _ in first }
        for move in moves {
            busy.formUnion(move.shards)
            guard case .standby(let node) = move.way else { continue }
            let process = move.shards.map { sessions[$0] ?? move.holder }
            scales.move(process, to: node)
            if move.stage == .asking { reserve((process, node)) }
        }
    }

    /// Why none of these bots can have a standby, whatever the room.
    func inability(of holders: [ShardPool.Holder]) -> NoStandbys? {
        guard holders.contains(where: \.report.hasGate) else { return .noAdapter }
        return isSupported ? nil : .lowLevel
    }

    /// The node for the standby of one process: its own, or else the one with the least load.
    func node(for process: [ShardPool.Holder]) -> NodeID? {
        node(for: process, home: process[0].home)
    }

    private func node(for process: [ShardPool.Holder], home: NodeID?) -> NodeID? {
        let fitting = room.filter { headroom[$0.key] ?? .max >= process[0].report.need?.memory ?? 0 }
        let loads = Dictionary(
            uniqueKeysWithValues: fitting.keys.map { ($0, scales.level(of: $0, with: process)) })
        return Placement.node(for: process.count, home: home, room: fitting, loads: loads)
    }

    /// Why these processes have no standbys, if that is for lack of room.
    func shortage(for holders: [ShardPool.Holder], isReturned: Bool) -> NoStandbys? {
        guard !hasRoom(for: holders, isReturned: isReturned) else { return nil }
        var roomy = self
        roomy.headroom = [:]
        guard roomy.hasRoom(for: holders, isReturned: isReturned) else { return .noRoom }
        // One large process must not cost the others their standbys.
        return ShardPool.processes(of: holders).contains { node(for: $0) != nil } ? nil : .noMemory
    }

    /// Whether there is room for each of these shards' processes in turn.
    /// - Parameter isReturned: whether a process's place is free again for the next one.
    func hasRoom(for holders: [ShardPool.Holder], isReturned: Bool) -> Bool {
        var plan = self
        for process in ShardPool.processes(of: holders) {
            guard let node = plan.node(for: process) else { return false }
            if !isReturned { plan.apply((process, node)) }
        }
        return true
    }

    /// The moves that even out the load of the nodes, in order.
    /// - Parameter moved: the shards that this action has moved. Figures waver, and must not take them back.
    func balancing(except moved: Set<Int> = [], movesMax: Int = .max) -> [Move] {
        var (plan, moves) = (self, [Move]())
        var left = ShardPool.processes(of: pool.sessions).filter {
            $0.allSatisfy {
                $0.report.hasGate && $0.isRunning && !busy.contains($0.shard) && !moved.contains($0.shard)
            }
        }
        while moves.count < movesMax, let (index, node) = plan.bestMove(among: left) {
            moves.append((left.remove(at: index), node))
            plan.apply(moves[moves.count - 1])
        }
        return moves
    }

    /// A move must bring two nodes closer together, so that nothing moves back. The fullest node goes first.
    private func bestMove(among processes: [[ShardPool.Holder]]) -> (Int, NodeID)? {
        let byHome = Dictionary(grouping: processes.indices) { processes[$0][0].home }
        let emptiest = room.keys.map { scales.level(of: $0) }.min() ?? .max
        for (home, indexes) in byHome.sorted(by: {
            (scales.level(of: $1.key), $0.value[0]) < (scales.level(of: $0.key), $1.value[0])
        }) {
            let moves = indexes.compactMap { index -> (index: Int, to: NodeID, gain: Int)? in
                let process = processes[index]
                guard scales.ceiling(moving: process, from: home) > emptiest else { return nil }
                return node(for: process, home: nil).map {
                    (
                        index, $0,
                        scales.ceiling(moving: process, from: home) - scales.level(of: $0, with: process)
                    )
                }
            }
            if let best = moves.filter({ $0.gain > 0 }).max(by: { $0.gain < $1.gain }) {
                return (best.index, best.to)
            }
        }
        return nil
    }

    private mutating func apply(_ move: Move) {
        scales.move(move.process, to: move.to)
        reserve(move)
    }

    private mutating func reserve(_ move: Move) {
        room[move.to, default: 0] -= move.process.count
        headroom[move.to]? -= move.process[0].report.need?.memory ?? 0
    }

    /// Whether a live resize would find places.
    func hasRoom(toGrowTo count: Int) -> Bool {
        pool.health.standbys.hasRoom(
            toGrowBy: count - (pool.size?.shards ?? 0),
            largestProcess: ShardPool.processes(of: pool.sessions).map(\.count).max() ?? 0)
    }
}

extension ShardPool {
    /// These shards by process, in order.
    static func processes(of holders: [ShardPool.Holder]) -> [[ShardPool.Holder]] {
        Dictionary(grouping: holders) { $0.report.process == 0 ? -1 - $0.shard : Int($0.report.process) }
            .values.sorted { $0[0].shard < $1[0].shard }
    }
}

extension StepCheck {
    func plan(_ pool: ShardPool, emptied: NodeID?) -> StandbyPlan {
        StandbyPlan(pool, closed: drained.union(emptied.map { [$0] } ?? []), level: picture.meshLevel)
    }

    /// Why these bots have to stop before the next ones start; nil if standbys take over.
    func whyNoStandbys(for holders: [ShardPool.Holder], in pool: ShardPool, emptied: NodeID?) -> NoStandbys? {
        let plan = plan(pool, emptied: emptied)
        if let reason = plan.inability(of: holders) { return reason }
        if pool.budget?.available ?? .max < holders.count { return .fewIdentifies }
        let isReturned = emptied == nil && !holders.contains { drained.contains($0.home) }
        return plan.shortage(for: holders, isReturned: isReturned)
    }

    /// Why a resize that is meant to be live has to stop the bots; nil if it does not.
    func whyNotLive(_ pool: ShardPool, to shards: Int) -> NoStandbys? {
        let holders = pool.sessions.filter { $0.report.switching == nil }
        guard pool.resize == nil, shards > pool.size?.shards ?? 0, !holders.isEmpty else { return nil }
        let plan = plan(pool, emptied: nil)
        guard let reason = plan.inability(of: holders) else {
            guard plan.hasRoom(toGrowTo: shards) else { return .noRoom }
            return pool.size.flatMap { pool.load.shortage(growingFrom: $0.shards, to: shards, isLive: true) }
                .map { _ in .noMemory }
        }
        // The others can still change while they run.
        return holders.count == pool.sessions.count ? reason : nil
    }
}
