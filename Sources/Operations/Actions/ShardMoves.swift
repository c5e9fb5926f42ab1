import GossipCore
import Membership
import Sharding

/// Follows the shards that an action takes from their bots: those under way until they have soaked, and all former ones until
/// the end.
struct ShardMoves: Sendable {
    private typealias Sessions = [Int: ShardPool.Holder]
    private typealias Awaited = (shards: [Int], step: Wait.Step)

    /// The oldest first. All are of one pool.
    private(set) var underWay: [ProcessMove] = []
    private(set) var application: ApplicationID?
    /// The sessions that ran before these moves. Any may belong to a process that moves, so the oldest move awaits them all.
    private var former: Sessions = [:]
    /// The bots that have connected a shard since it moved.
    private var successors: [ApplicationID: Sessions] = [:]
    /// How long the last move of each pool took, without its soak. A pool that is listed has proved the code.
    private var spans: [ApplicationID: Instant.Span] = [:]
    /// Changes whenever the next bots get on with loading their guilds.
    private var loading: [Int] = []
    /// How often each shard has begun to move.
    private(set) var attempts: [Int: Int] = [:]
    /// Their soak does not end.
    var doubted: Set<Int> = []
    /// Tells its standbys from those of former actions.
    let serial: UInt32

    /// Programs that start in the same instant only delay the first of them.
    private static let stagger = Instant.Span.seconds(1)
    /// A host takes an order, and the pool shows that, within this time.
    private static let newsSpan = Instant.Span.seconds(3)

    init(at wall: WallTime) { serial = max(UInt32(truncatingIfNeeded: wall.milliseconds), 1) }

    var isEmpty: Bool { underWay.isEmpty }
    var moved: Set<Int> { Set(successors.values.flatMap(\.keys)) }
    var hasMoved: Bool { !spans.isEmpty }
    var shards: Set<Int> { Set(underWay.flatMap(\.shards)) }

    // MARK: Beginning

    /// Without standbys, each further move is a further outage, so the operator has to ask for it.
    private func bound(in pool: ShardPool, _ options: Rollout.Options) -> Int {
        guard underWay.allSatisfy(\.holder.isOfCluster) else { return 1 }
        return options.parallel ?? (underWay.contains { $0.way == .stop } ? 1 : pool.usualParallel)
    }

    func admitsAnother(in pool: ShardPool, _ input: ActionInput) -> Bool {
        guard let oldest = underWay.first, let newest = underWay.last else { return true }
        guard spans[pool.application] != nil, !oldest.isCanary else { return false }
        guard underWay.count < bound(in: pool, input.options) else { return false }
        // `StepCheck` counts the spares that a stopping bot needs only when it has left.
        guard input.now - newest.beganAt >= Self.stagger, newest.way != .stop || newest.hasLeft else {
            return false
        }
        // The progress of ever new moves would hide one that is stuck.
        guard input.now - oldest.beganAt < input.options.timeout + input.options.soak else { return false }
        return shards.union(pool.holders.lazy.filter(\.isRunning).map(\.shard)).isSuperset(of: former.keys)
    }

    mutating func begin(
        _ holder: ShardPool.Holder, in pool: ShardPool, _ way: ProcessMove.Way, soak: Instant.Span?,
        isCanary: Bool = false,
        _ input: ActionInput
    ) {
        precondition(isEmpty || application == pool.application, "moves of two pools overlap")
        precondition(!shards.contains(holder.shard), "a shard moves twice at once")
        let (process, members) = (holder.report.process, pool.shards(ofProcessOf: holder))
        // A process with a free place may have taken a shard before its own turn came.
        let excused = pool.sessions.filter {
            $0.report.process == process && (process != 0 || $0.home == holder.home)
                && successors[pool.application]?.removeValue(forKey: $0.shard) != nil
        }
        if isEmpty { (application, former) = (pool.application, [:]) }
        for other in isEmpty ? pool.sessions : members where other.isRunning || other.shard == holder.shard {
            former[other.shard] = other
        }
        underWay.append(
            ProcessMove(
                holder: holder, shards: members.map(\.shard), way: way, soak: soak, beganAt: input.now,
                excused: excused.map(\.shard), hadFatalCode: pool.health.fatalCode != nil, isCanary: isCanary)
        )
        attempts[holder.shard, default: 0] += 1
    }

    /// Standbys that are left over must not take over, now or in the next action. No session began at time zero.
    func withdrawStandbys(_ log: inout ActionLog) {
        guard let application, let node = underWay.compactMap(\.standbyNode).first else { return }
        let order = StandbyOrder(serial: serial, node: node)
        log.orders.append(.ask(.succeed(application, shard: 0, since: WallTime(milliseconds: 0), order)))
    }

    // MARK: Following

    /// Whether a shard that has moved has lost its connection. Nothing else goes on meanwhile.
    func awaitsSuccessor(_ input: ActionInput, mayForce: Bool, _ log: inout ActionLog) throws(Fault) -> Bool {
        var isWaiting = false
        log.clues = []
        for pool in input.pools {
            guard let moved = successors[pool.application] else { continue }
            let sessions = Self.sessions(of: pool)
            let troubled = moved.values.filter {
                sessions[$0.shard]?.since != $0.since || sessions[$0.shard]?.isRunning == false
            }
            let leaving = underWay.filter {
                $0.way == .stop && !$0.hasLeft && pool.application == application
            }
            for successor in troubled.sorted(by: { $0.shard < $1.shard }) {
                let (holder, name) = (sessions[successor.shard], pool.label(of: [successor]))
                log.clues = leaving.map { .leaving(pool.label(of: [$0.holder])) }
                if let node = successor.homeName { log.clues.append(.lastBot(node: node)) }
                guard holder?.since == successor.since else {
                    log.clues.append(.output(of: successor.hostedIdentity))
                    throw .lostAgain(name)
                }
                if let code = holder?.closeCode, code.isFatal { throw .closed(name, code) }
                (isWaiting, log.wait) = (true, .shards(name, .reconnect, mayForce: mayForce))
            }
        }
        return isWaiting
    }

    /// Takes each move one step further. The log tells what the oldest one waits for.
    mutating func follow(in pool: ShardPool, _ input: ActionInput, mayForce: Bool, _ log: inout ActionLog)
        throws(Fault)
    {
        precondition(!isEmpty && pool.application == application)
        let (sessions, busy) = (Self.sessions(of: pool), shards)
        try checkStandbys(in: pool, sessions, input, &log)
        let summary = pool.health.standbys
        var progress =
            underWay.contains { $0.standbyNode != nil }
            ? [summary.count, summary.ready, summary.loadingGuilds] : []
        for place in underWay.indices.reversed() {
            var move = underWay[place]
            defer { (underWay[place], log.clues) = (move, move.clues(in: pool, input.check)) }
            let watched =
                move.shards.filter { former[$0] != nil }
                + (place == 0 ? former.keys.filter { !busy.contains($0) } : [])
            move.lastHome = sessions[move.holder.shard]?.homeName ?? move.lastHome
            if sessions[move.holder.shard]?.since == move.holder.since {
                log.wait = ask(for: &move, in: pool, input, &log)
            } else if let (shards, step) = try follow(
                &move, watched.sorted(), in: pool, sessions, input, &log)
            {
                log.wait = .shards(
                    pool.label(of: shards), step, mayForce: mayForce && move.stage == .connecting)
                if case .load(let guilds) = step { progress.append(guilds) }
            }
        }
        if !progress.isEmpty, exchange(&loading, with: progress) != progress { log.onProgress(at: input.now) }
        // Neither a soak nor the wait for Discord's turns is a lack of progress.
        let soak =
            underWay.contains { $0.hasLeft && $0.stage != .connecting } ? input.options.firstSoak : .zero
        log.grace = max(log.grace, pool.lastTurn(of: busy) + soak)
        log.timeLeft = pool.timeToMove(
            log.total - log.done, atOnce: bound(in: pool, input.options),
            each: (spans[pool.application] ?? ShardPool.usualStart) + input.options.soak)
        underWay.removeAll { $0.stage == .done }
    }

    private mutating func checkStandbys(
        in pool: ShardPool, _ sessions: Sessions, _ input: ActionInput, _ log: inout ActionLog
    ) throws(Fault) {
        let summary = pool.health.standbys
        let waiting = underWay.filter {
            $0.way != .stop && sessions[$0.holder.shard]?.since == $0.holder.since
        }
        if let failure = summary.failure, failure.serial == serial,
            let move = waiting.first(where: { $0.shards.contains(failure.shard) }) ?? waiting.first
        {
            log.clues = move.clues(in: pool, input.check)
            throw .standbyEnded(pool.label(of: move.shards))
        }
        guard summary.count >= waiting.reduce(0, { $0 + $1.shards.count }) else { return }
        for (place, move) in underWay.enumerated()
        where move.standbyNode != nil && input.now - move.beganAt >= Self.newsSpan {
            underWay[place].stage = .standingBy
        }
    }

    private func ask(
        for move: inout ProcessMove, in pool: ShardPool, _ input: ActionInput, _ log: inout ActionLog
    ) -> Wait {
        let (shard, since) = (move.holder.shard, move.holder.since)
        // A new coordinator can show a session again that seemed to be over.
        if move.hasLeft { move.stage = .asking }
        switch move.way {
        case .stop:
            let reason: LeaveReason = input.goal.kind == .restart ? .restart : .move
            log.ask(
                .release(pool.application, shard: shard, since: since, reason), last: &move.askedAt,
                at: input.now)
            return .shards(pool.label(of: [shard]), .stop)
        case .standby(let node):
            var order = StandbyOrder(serial: serial, node: node)
            (order.purpose, order.generation) = (move.isCanary ? .canary : .move, input.generation ?? 0)
            log.ask(
                .succeed(pool.application, shard: shard, since: since, order), last: &move.askedAt,
                at: input.now)
            return .shards(pool.label(of: move.shards), move.standbyStep(pool.health.standbys))
        }
    }

    /// Follows a move whose bot has left.
    /// - Returns: nil when it is done.
    private mutating func follow(
        _ move: inout ProcessMove, _ watched: [Int], in pool: ShardPool, _ sessions: Sessions,
        _ input: ActionInput,
        _ log: inout ActionLog
    ) throws(Fault) -> Awaited? {
        let target = move.holder
        guard let soak = move.soak else {
            log.steps.append("S\(pool.name(of: [target]).dropFirst()) has no bot")
            finish(&move, shards: 1, in: pool, at: input.now, &log)
            return nil
        }
        let moved = watched.compactMap { sessions[$0] }.filter {
            isUp($0) && $0.since != former[$0.shard]?.since
        }
        for holder in moved where !input.isOutdated(holder) {
            successors[pool.application, default: [:]][holder.shard] = holder
        }
        if let dark = ([target.shard] + watched).first(where: { sessions[$0].map(isUp) != true }) {
            let holder = sessions[dark]
            (move.stage, move.lastHome) = (.connecting, holder?.homeName ?? move.lastHome)
            if holder?.since != former[dark]?.since, let fault = move.fault(of: dark, holder, in: pool) {
                throw fault
            }
            guard let holder else { return ([dark], .grant) }
            let guilds = Int(holder.report.loadingGuilds)
            return ([dark], holder.isRunning && guilds > 0 ? .load(guilds: guilds) : .connect)
        }
        let since = if case .soaking(let since) = move.stage { since } else { input.now }
        move.stage = .soaking(since: since)
        guard input.now - since >= soak else { return (move.shards, .soak(soak)) }
        guard doubted.isDisjoint(with: move.shards) else {
            log.onProgress(at: input.now)
            return (move.shards, .verdict)
        }
        if input.goal.kind == .restart, target.report.process != 0,
            sessions.values.contains(where: { $0.report.process == target.report.process })
        {
            move.lastHome = target.homeName
            throw .notRestarted(pool.label(of: [target]))
        }
        for shard in move.excused { successors[pool.application]?[shard] = sessions[shard] }
        for holder in moved { former[holder.shard] = holder }
        log.steps += ShardPool.processes(of: moved).map { Self.arrival(of: $0, in: pool, input.check) }
        finish(&move, shards: moved.count, in: pool, at: input.now, &log)
        return nil
    }

    private static func arrival(of process: [ShardPool.Holder], in pool: ShardPool, _ check: StepCheck)
        -> String
    {
        let place = "\(process[0].shardState.rawValue) at \(process[0].homeName ?? "another node")"
        guard let name = pool.clusterName(of: process) else {
            return "S\(pool.name(of: process).dropFirst()) \(process.count == 1 ? "is" : "are") \(place)"
        }
        let version = check.versions(in: pool)[process[0].cluster?.identity ?? ""] ?? ""
        return "\(name) is \(place)" + (version.isEmpty ? "" : ", with version \(version)")
    }

    /// If the former bot reported its connection, it is not enough that the next one beats.
    private func isUp(_ holder: ShardPool.Holder) -> Bool {
        let before = former[holder.shard]
        return holder.isRunning && (holder.report.loadingGuilds == 0 || holder.since == before?.since)
            && (holder.shardState == .connected || before?.shardState != .connected)
    }

    private mutating func finish(
        _ move: inout ProcessMove, shards: Int, in pool: ShardPool, at now: Instant, _ log: inout ActionLog
    ) {
        (move.stage, move.lastHome) = (.done, nil)
        spans[pool.application] = now - (move.beganAt + (move.soak ?? .zero))
        log.done = min(log.done + shards, log.total)
        log.beginWait(at: now)
    }

    private static func sessions(of pool: ShardPool) -> Sessions {
        Dictionary(pool.sessions.map { ($0.shard, $0) }) { first, _ in first }
    }
}
