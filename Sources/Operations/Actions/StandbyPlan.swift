import GossipCore
import Membership
import Sharding

/// Where the standbys of a pool's processes would run (docs/standbys.md). It keeps count of the shards and of the room at each
/// node while it plans.
struct StandbyPlan {
    typealias Move = (process: [ShardPool.Holder], to: NodeID)

    private let pool: ShardPool
    private let isSupported: Bool
    private var shards: [NodeID: Int] = [:]
    private var room: [NodeID: Int] = [:]
    /// The shards that are moving already.
    private var busy: Set<Int> = []

    /// - Parameter closed: the nodes that give out no shards.
    init(_ pool: ShardPool, closed: Set<NodeID>, level: FeatureLevel) {
        (self.pool, isSupported) = (pool, level >= Feature.standbys.level)
        for holder in pool.sessions { shards[holder.home, default: 0] += 1 }
        for place in pool.health.sparePlaces where !closed.contains(place.node) {
            room[place.node] = place.room
        }
    }

    /// Counts these moves as made.
    mutating func include(_ moves: [ProcessMove]) {
        let homes = Dictionary(pool.sessions.map { ($0.shard, $0.home) }) { first, _ in first }
        for move in moves {
            busy.formUnion(move.shards)
            guard case .standby(let node) = move.way else { continue }
            for home in move.shards.compactMap({ homes[$0] }) { shards[home, default: 0] -= 1 }
            shards[node, default: 0] += move.shards.count
            if move.stage == .asking { room[node, default: 0] -= move.shards.count }
        }
    }

    /// Why none of these bots can have a standby, whatever the room.
    func inability(of holders: [ShardPool.Holder]) -> NoStandbys? {
        guard holders.contains(where: \.report.hasGate) else { return .noAdapter }
        return isSupported ? nil : .lowLevel
    }

    /// The node for the standby of one process: its own, or else the one with the fewest shards.
    func node(for process: [ShardPool.Holder]) -> NodeID? {
        Placement.node(for: process.count, home: process.first?.home, room: room, loads: shards)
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

    /// The moves that even out the shards of the nodes, in order.
    func balancing(movesMax: Int = .max) -> [Move] {
        var (plan, moves) = (self, [Move]())
        var left = ShardPool.processes(of: pool.sessions).filter {
            $0.allSatisfy { $0.report.hasGate && $0.isRunning && !busy.contains($0.shard) }
        }
        while moves.count < movesMax, let (index, node) = plan.bestMove(among: left) {
            moves.append((left.remove(at: index), node))
            plan.apply(moves[moves.count - 1])
        }
        return moves
    }

    /// A move must bring two nodes closer together, so that nothing moves back.
    private func bestMove(among processes: [[ShardPool.Holder]]) -> (Int, NodeID)? {
        let emptiest = Set(processes.map(\.count)).reduce(into: [Int: NodeID]()) {
            $0[$1] = Placement.node(for: $1, home: nil, room: room, loads: shards)
        }
        let moves = processes.enumerated().compactMap {
            index, process -> (index: Int, to: NodeID, gain: Int)? in
            guard let node = emptiest[process.count] else { return nil }
            return (index, node, (shards[process[0].home] ?? 0) - (shards[node] ?? 0) - process.count)
        }
        return moves.filter { $0.gain > 0 }.max { $0.gain < $1.gain }.map { ($0.index, $0.to) }
    }

    private mutating func apply(_ move: Move) {
        shards[move.process[0].home, default: 0] -= move.process.count
        shards[move.to, default: 0] += move.process.count
        room[move.to, default: 0] -= move.process.count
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
        return plan.hasRoom(for: holders, isReturned: isReturned) ? nil : .noRoom
    }

    /// Why a resize that is meant to be live has to stop the bots; nil if it does not.
    func whyNotLive(_ pool: ShardPool, to shards: Int) -> NoStandbys? {
        let holders = pool.sessions.filter { $0.report.switching == nil }
        guard pool.resize == nil, shards > pool.size?.shards ?? 0, !holders.isEmpty else { return nil }
        let plan = plan(pool, emptied: nil)
        guard let reason = plan.inability(of: holders) else {
            return plan.hasRoom(toGrowTo: shards) ? nil : .noRoom
        }
        // The others can still change while they run.
        return holders.count == pool.sessions.count ? reason : nil
    }
}
