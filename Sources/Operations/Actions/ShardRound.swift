import GossipCore
import Membership
import Sharding

/// Chooses the processes that a restart, an evacuation or a rebalance moves. The first one goes alone, and proves the code
/// on the disks. After it, several clusters may be under way at once.
struct ShardRound: Sendable {
    enum Result {
        case ended(Ending)
        /// An evacuation is ready to drain the node, or has emptied it.
        case needsVote
    }

    private enum Job {
        case restart(RestartScope)
        case evacuation(isDrained: Bool)
        case rebalance
    }

    private enum Stage {
        /// Spares that may not take a shard any more must drop out of the coordinator's count.
        case settling
        /// No move is under way.
        case choosing
        case moving
    }

    private var job: Job
    private var stage = Stage.choosing
    private var moves: ShardMoves
    private var manner = MoveManner()
    private var probation = Probation()
    private var canary: Canary?
    private var hasHadCanary = false
    private let formerSize: Int?
    private let beganAt: Instant

    /// Longer than the coordinator remembers a spare.
    private static let settlingSpan = Instant.Span.seconds(7)

    init(_ input: ActionInput, resuming former: ActionCheckpoint? = nil, _ log: inout ActionLog) {
        precondition(input.goal.movesShards)
        moves = ShardMoves(at: input.check.picture.generatedAt)
        beganAt = input.now
        formerSize = input.pools.first?.size?.shards
        guard case .restart(_, let shard) = input.goal else {
            job = input.goal == .evacuate ? .evacuation(isDrained: false) : .rebalance
            return
        }
        let pool = input.pools[0]
        job = .restart(RestartScope(shard: shard, of: pool, resuming: former, input, &log))
        canary = former?.scope?.canary.map { Canary($0, serial: moves.serial, input) }
        // Room under `exec` runs no code that would have to restart first.
        let startsAtOnce =
            pool.hasOnlyClusters && pool.spares == pool.health.standbys.room && pool.firstDarkShard == nil
        if shard == nil, !startsAtOnce { stage = .settling }
    }

    var restart: RestartScope? { if case .restart(let scope) = job { scope } else { nil } }

    /// Whether a newer deploy may end this round now.
    func mayGiveWay(at now: Instant) -> Bool { canary?.isUndecided(at: now) != true }

    mutating func onDrained() {
        guard case .evacuation(isDrained: false) = job else {
            preconditionFailure("only an evacuation drains, and once")
        }
        (job, stage) = (.evacuation(isDrained: true), .settling)
    }

    func onEnd(_ state: Rollout.State, _ log: inout ActionLog) {
        precondition(state != .done || moves.isEmpty, "an action has succeeded with a move under way")
        if canary?.isReturning != true { moves.withdrawStandbys(&log) }
        canary?.dismissReserve(&log)
        restart?.announce(state, &log)
    }

    /// - Returns: nil while it goes on.
    mutating func advance(_ input: ActionInput, _ log: inout ActionLog) -> Result? {
        precondition(moves.isEmpty == (stage != .moving))
        if input.goal != .evacuate,
            input.pools.contains(where: { $0.resize != nil || $0.size?.shards != formerSize })
        {
            return .ended(.stopped(.resizeBegan))
        }
        if canary?.isReturning == true, let pool = input.pools.first {
            return canary?.followReturn(pool, at: input.now, &log).map { .ended(.stopped($0)) }
        }
        let isRepairing = restart?.isRepairing == true && !input.options.isForced
        do throws(Fault) {
            try judge(input, &log)
            if try moves.awaitsSuccessor(input, mayForce: isRepairing, &log) { return nil }
            switch stage {
            case .settling:
                log.wait = input.pools.allSatisfy(\.hasOnlyClusters) ? .hosts : .spares
                if log.waited(at: input.now) >= Self.settlingSpan { enter(.choosing, input, &log) }
            case .choosing:
                if case .rebalance = job { return balance(input, &log) }
                return choose(input, &log)
            case .moving:
                guard let pool = input.pools.first(where: { $0.application == moves.application }) else {
                    return nil
                }
                try moves.follow(in: pool, input, mayForce: isRepairing, &log)
                if moves.isEmpty {
                    canary.take()?.dismissReserve(&log)
                    enter(.choosing, input, &log)
                } else if !isRepairing, moves.admitsAnother(in: pool, input) {
                    addMove(in: pool, input)
                }
            }
        } catch {
            if canary?.turnBack(after: error, at: input.now) != true { return .ended(.stopped(error)) }
        }
        return nil
    }

    /// Looks for signs that the new version of a restart is bad.
    private mutating func judge(_ input: ActionInput, _ log: inout ActionLog) throws(Fault) {
        guard var scope = restart, let pool = input.pools.first else { return }
        let busy = moves.shards
        scope.onMoves(of: busy, canary: canary)
        job = .restart(scope)
        if scope.shard == nil, pool.hasOnlyClusters {
            let clusters = ShardPool.processes(of: pool.sessions.filter(\.isOfCluster)).map { $0[0] }
            let done = clusters.count {
                $0.isRunning && !busy.contains($0.shard) && !scope.contains($0, isForced: false)
            }
            log.clusters = (
                done,
                pool.firstDarkShard == nil ? clusters.count : max(clusters.count, log.clusters?.total ?? 0)
            )
        }
        log.clues = []
        try canary?.watch(pool, input, &log)
        try scope.checkFailures(input)
        if input.isJudged { try probation.check(pool, scope, at: input.now) }
        moves.doubted = input.isJudged ? probation.doubted : []
    }

    private mutating func enter(_ next: Stage, _ input: ActionInput, _ log: inout ActionLog) {
        precondition(next != stage)
        stage = next
        log.beginWait(at: input.now)
    }

    private func targets(in pool: ShardPool, _ input: ActionInput) -> [ShardPool.Holder] {
        guard let restart else { return pool.sessions.filter { $0.home == input.emptied } }
        return pool.sessions.filter { restart.contains($0, isForced: input.options.isForced) }
    }

    // MARK: While no move is under way

    private mutating func choose(_ input: ActionInput, _ log: inout ActionLog) -> Result? {
        let left = input.pools.map { (pool: $0, shards: targets(in: $0, input)) }.filter {
            !$0.shards.isEmpty
        }
        let count = left.reduce(0) { $0 + $1.shards.count }
        var urgent: ShardPool.Holder?
        if var scope = restart {
            let free = scope.isRepairing ? max(log.total - (input.pools.first?.sessions.count ?? 0), 0) : 0
            log.done = max(log.total - count - free, 0)
            urgent = left.first?.shards.first { $0.shard == scope.shard || scope.needsRepair($0) }
            defer { job = .restart(scope) }
            if urgent == nil, scope.awaitsRepair(input, &log) { return nil }
        } else {
            log.total = log.done + count
        }
        // The canary of a resumed deploy has soaked again by now.
        canary.take()?.dismissReserve(&log)
        guard let (pool, shards) = left.first else { return finish(input, &log) }
        let holder = urgent ?? shards[0]
        // Its host has not heard of this generation.
        if input.isOutdated(holder), moves.attempts[holder.shard] ?? 0 >= 3 {
            return .ended(.stopped(.notRestarted(pool.label(of: [holder]))))
        }
        let lack = input.check.release(of: holder, in: pool, emptied: input.emptied)
        if !input.options.isForced, lack != nil || restart?.needsSpare == true && pool.spares == 0 {
            log.wait = lack.map(Wait.check) ?? .restartedSpare
            return nil
        }
        if case .evacuation(isDrained: false) = job { return .needsVote }
        // A process that has not logged in has not shown its adapter either.
        if lack == nil, restart?.needsRepair(holder) != true || holder.report.hasGate {
            guard manner.decide(for: shards, in: pool, input, &log) else { return nil }
        }
        guard let way = manner.way(for: holder, in: pool, input, &log) else { return nil }
        // No coordinator makes the next process wait until its host has heard of the deploy.
        if way == .stop, input.generation != nil, holder.isOfCluster, input.now - beganAt < .seconds(3) {
            return nil
        }
        if way != .stop, !hasHadCanary {
            canary = Canary(replacing: holder, in: pool, serial: moves.serial, input)
            hasHadCanary = canary != nil
        }
        let isFirst = restart != nil && !moves.hasMoved && count > pool.shards(ofProcessOf: holder).count
        let soak = isFirst ? input.options.firstSoak : input.options.soak * (canary == nil ? 1 : 2)
        moves.begin(
            holder, in: pool, way, soak: restart == nil && lack != nil ? nil : soak, isCanary: canary != nil,
            input)
        log.movedPools.insert(pool.name)
        enter(.moving, input, &log)
        return nil
    }

    private mutating func balance(_ input: ActionInput, _ log: inout ActionLog) -> Result? {
        guard let pool = input.pools.first else { return nil }
        let planned = input.check.plan(pool, emptied: nil).balancing(except: moves.moved)
        log.total = log.done + planned.reduce(0) { $0 + $1.process.count }
        guard let (process, node) = planned.first else {
            // The places of a host that has just started are not all offered at once.
            log.wait = .spares
            return log.waited(at: input.now) < Self.settlingSpan ? nil : finish(input, &log)
        }
        if !input.options.isForced, let lack = input.check.release(of: process[0], in: pool, emptied: nil) {
            log.wait = .check(lack)
            return nil
        }
        moves.begin(process[0], in: pool, .standby(at: node), soak: input.options.soak, input)
        log.movedPools.insert(pool.name)
        enter(.moving, input, &log)
        return nil
    }

    /// An action that has moved shards succeeds only when all shards run, whatever has stopped them.
    private func finish(_ input: ActionInput, _ log: inout ActionLog) -> Result? {
        log.timeLeft = nil
        let hasMoved = !log.movedPools.isEmpty || log.done > 0
        if restart?.shard == nil, hasMoved, !input.options.isForced {
            for pool in input.pools where log.movedPools.contains(pool.name) || input.goal != .evacuate {
                guard let dark = pool.firstDarkShard ?? input.check.firstUnprovenShard(of: pool) else {
                    continue
                }
                log.wait = .shards(pool.label(of: [dark]), .connect, mayForce: true)
                return nil
            }
        }
        switch job {
        case .evacuation: return .needsVote
        case .rebalance: return .ended(hasMoved ? .moved : .balanced)
        case .restart(let scope):
            if input.isJudged, probation.lacksTraffic {
                log.steps.append("There were too few commands to compare the new version with the old one")
            }
            log.steps += input.pools.compactMap {
                Rollout.change(from: scope.targets.formerVersions, to: input.check.versions(in: $0))
            }
            let versions = Set(input.pools.flatMap { input.check.versions(in: $0).values })
            return .ended(.restarted(version: versions.count == 1 ? versions.first ?? "" : ""))
        }
    }

    // MARK: Beside other moves

    /// Begins a further move if one lacks nothing. Any other waits until it can go alone.
    private mutating func addMove(in pool: ShardPool, _ input: ActionInput) {
        guard let (process, way) = furtherMove(in: pool, input), process[0].isOfCluster,
            input.check.release(of: process[0], in: pool, emptied: input.emptied) == nil,
            input.check.identifies(moves.shards.count + process.count, in: pool) == nil
        else { return }
        moves.begin(process[0], in: pool, way, soak: input.options.soak, input)
    }

    private func furtherMove(in pool: ShardPool, _ input: ActionInput) -> (
        [ShardPool.Holder], ProcessMove.Way
    )? {
        var plan = input.check.plan(pool, emptied: input.emptied)
        plan.include(moves.underWay)
        if case .rebalance = job {
            return plan.balancing(except: moves.moved, movesMax: 1).first.map {
                ($0.process, .standby(at: $0.to))
            }
        }
        let busy = moves.shards
        let load = Dictionary(moves.underWay.map { ($0.holder.home, 1) }, uniquingKeysWith: +)
        let left = ShardPool.processes(of: targets(in: pool, input).filter { !busy.contains($0.shard) })
        // The last shard goes last (docs/bots/calls.md). The hosts share the memory and the processor time that the starts take.
        let processes = left.prefix(max(left.count - 1, 1))
            .filter {
                $0.allSatisfy(\.isRunning) && !(input.isOutdated($0[0]) && moves.attempts[$0[0].shard] != nil)
            }
            .sorted { (load[$0[0].home] ?? 0, $0[0].shard) < (load[$1[0].home] ?? 0, $1[0].shard) }
        guard manner.usesStandbys(in: pool) else { return processes.first.map { ($0, .stop) } }
        for process in processes where process[0].report.hasGate {
            // A host that is full of standbys has room again soon, and keeps its clusters.
            let home = process[0].home
            let mustLeave = home == input.emptied || input.check.drained.contains(home)
            if let node = plan.node(for: process), node == home || mustLeave {
                return (process, .standby(at: node))
            }
        }
        return nil
    }
}
