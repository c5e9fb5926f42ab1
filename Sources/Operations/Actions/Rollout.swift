package import GossipCore
package import Membership
package import Sharding

/// An operator's action, from its place in the line to its result (docs/actions.md). It asks `StepCheck` before each step. It
/// reads pictures and gives orders, so it outlives a change of coordinator. It only asks bots to leave, so INV-3 does not
/// depend on it.
package struct Rollout: Sendable {
    package enum State: String, Sendable { case running, done, failed, cancelled }

    /// What the node has to do for it, in order.
    package enum Order: Hashable, Sendable {
        case ticket(ActionTicket?)
        case leadRestart(ApplicationID, RestartState)
        case drain, undrain
        /// `take(_:)` gets the answer.
        case ask(ShardRequest)
        /// `take(mayStop:)` gets the answer.
        case prepareStop(isForGood: Bool)
    }

    private enum Phase: Equatable {
        case inLine
        /// This node's vote is made dispensable: before it is drained, and again when its shards have left.
        case voting(isAsked: Bool, mayStop: Bool?)
        /// Spares that may not take a shard any more must drop out of the coordinator's count.
        case settling
        case choosing
        case moving
        case resizing
    }

    package let goal: Goal
    package var options: Options
    package private(set) var state = State.running
    /// What it is waiting for, or how it ended.
    package var message: String {
        ending ?? "Waiting for \(lack.awaited)" + (lack.reason.map { ": \($0)" } ?? "")
    }
    /// What it has done so far, as sentences.
    package private(set) var steps: [String] = []
    package private(set) var done = 0
    package private(set) var total = 0
    /// Whether it has asked for anything that stays after its end.
    package private(set) var hasChanged = false
    private var lack = Lack(awaited: "its turn")
    private var ending: String?
    private var orders: [Order] = []
    private var line: ActionLine
    private var moves = ShardMoves()
    private var phase = Phase.inLine
    private var phaseSince: Instant
    /// Until then, the `exec` of this host may still beat at another node.
    private var hostIsBackAt = Instant.zero
    private var askedAt = Instant.zero
    /// The pool as a restart or a resize found it.
    private var former: ShardPool?
    /// The sessions that a restart has to end, and their processes.
    private var outdated: (sessions: [Int: WallTime], processes: Set<UInt32>) = ([:], [])
    /// The versions that a restart found, by the identity of the cluster.
    private var formerVersions: [String: String] = [:]
    private var needsSpare = false
    /// When a rolling restart that began with a dark shard has last seen one; nil once all have stayed up.
    private var darkAt: Instant?
    /// Whether standbys take over, by the name of the pool. It is decided and said before the pool's first step.
    private var usesStandbys: [String: Bool] = [:]
    /// Tells its standbys from those of former actions.
    private let serial: UInt32
    /// False once it has waited in vain, so that it repairs a bot that is down without further delay.
    private var awaitsConnections = true
    private var standbyHome: String?
    private var hasMoved = false
    private var resizeMode: ResizeMode?
    private var isSoaking = false
    /// Whether a failure has to take back that this node stands aside, or is drained.
    private var undoesDrain = false
    private var hasDrained = false
    /// The names of the voters before this node handed over its vote.
    private var formerVoters: [String]?

    /// Longer than the coordinator remembers a spare.
    private static let settlingSpan = Instant.Span.seconds(7)
    /// The place of a bot that has just been succeeded is free again within this time.
    private static let roomSpan = Instant.Span.seconds(15)
    private static let reconnectSpan = Instant.Span.seconds(15)
    private static let wayOut = "`member-agent doctor` says why it is offline, and --force goes on without it"
    private static let restartedSpare = "a restarted spare"
    package static let unchanged = "Nothing was changed: "
    private static let repetition = Instant.Span.seconds(2)

    package init(_ goal: Goal, _ options: Options, _ assessment: Assessment, at now: Instant) throws(Refusal)
    {
        let picture = assessment.picture
        (self.goal, self.options, phaseSince) = (goal, options, now)
        serial = max(UInt32(truncatingIfNeeded: picture.generatedAt.milliseconds), 1)
        line = ActionLine(goal.kind, of: goal.application.map { ApplicationID(name: $0) }, picture)
        let pools = try Self.pools(for: goal, picture)
        // During another action, the pools do not show what this one will find.
        if !options.isForced, line.predecessor(in: picture) == nil,
            let reason = Self.obstacle(to: goal, pools, StepCheck(assessment))
        {
            throw Refusal(reason)
        }
        if case .restart(_, let shard) = goal { total = shard == nil ? pools.first?.sessions.count ?? 0 : 1 }
        orders = [.ticket(line.ticket)]
    }

    /// Call it after each other method, and after `init`.
    package mutating func takeOrders() -> [Order] { exchange(&orders, with: []) }

    /// A bot that was already asked to leave still does.
    package mutating func cancel() {
        end(.cancelled, goal.movesShards ? "Cancelled after \(progress)" : "Cancelled")
    }

    package mutating func take(mayStop: Bool) {
        if phase == .voting(isAsked: true, mayStop: nil) { phase = .voting(isAsked: true, mayStop: mayStop) }
    }

    /// Only a resize needs the answer. A release is repeated until it shows.
    package mutating func take(_ answer: ShardAnswer) {
        guard state == .running, case .resize(let reply) = answer, let former else { return }
        if let reason = reply.reason { return refuse(reason) }
        let sentences = Self.resizing(former, from: reply.from, to: reply.to, verb: "goes")
        end(.done, sentences.joined(separator: ". "))
    }

    /// Call it several times a second.
    package mutating func advance(_ assessment: Assessment, at now: Instant) {
        guard state == .running else { return }
        let picture = assessment.picture
        let pools = picture.pools.filter { goal.application == nil || $0.name == goal.application }
        // Without a majority, a drain has nothing to keep running.
        let isMoot = (goal == .drain || goal == .leave) && (!picture.status.hasMajority || options.isForced)
        let isBlind = pools.contains {
            goal == .drain || options.isForced && goal.kind == .restart ? $0.source == .stale : $0.isUnsettled
        }
        if !isMoot, !picture.status.hasMajority || isBlind {
            lack = Lack(awaited: "the coordinator")
            if picture.status.hasMajority, !pools.contains(where: { $0.source == .stale }) {
                lack.reason =
                    "it has not heard every shard. Those of a dead host are free when their leases end"
                    + (goal.kind == .restart ? ", and --force does not wait" : "")
            }
            if !picture.status.hasMajority { hostIsBackAt = now + .seconds(6) }
        } else if goal == .evacuate, now < hostIsBackAt {
            lack = Lack(awaited: "this host's processes to report")
        } else if goal == .evacuate, let pool = pools.first(where: { $0.resize != nil }) {
            lack = Lack(awaited: "the end of a resize", reason: Self.resizeIsUnderWay(pool))
        } else if goal.movesShards, let former,
            pools.contains(where: { $0.resize != nil || $0.size?.shards != former.size?.shards })
        {
            fail(
                "A resize has begun, and moves shards without a \(goal.kind). Repeat the command when it is over"
            )
        } else {
            step(pools, StepCheck(assessment), isMoot: isMoot, at: now)
        }
        let soak = isSoaking ? options.soak * Self.firstSoakFactor : .zero
        if state == .running, now - phaseSince > options.timeout + soak { giveUp() }
    }

    private mutating func step(_ pools: [ShardPool], _ check: StepCheck, isMoot: Bool, at now: Instant) {
        switch phase {
        case .inLine:
            if options.isForced || isMoot || line.isTurn(in: check.picture, at: now) {
                return begin(check, at: now)
            }
            let other = line.predecessor(in: check.picture)
            lack = Lack(awaited: other ?? "its turn")
            // Each wait of the other action has a timeout of its own.
            if other != nil, goal.movesShards { phaseSince = now }
        case .voting(let isAsked, let mayStop): vote(check, isAsked: isAsked, mayStop: mayStop, at: now)
        case .settling:
            lack = Lack(awaited: "the spares")
            if now - phaseSince >= Self.settlingSpan { enter(.choosing, at: now) }
        case .choosing:
            if let trouble = moves.trouble(in: pools) {
                take(trouble, at: now)
            } else {
                choose(pools, check, at: now)
            }
        case .moving:
            let loading = moves.loading
            let progress = moves.trouble(in: pools) ?? moves.follow(in: pools, at: now)
            if moves.loading != loading { phaseSince = now }
            standbyHome = moves.standbyNode.map(check.name(of:))
            take(progress, at: now)
        case .resizing: if let pool = pools.first { resize(pool, check, at: now) }
        }
    }

    private mutating func resize(_ pool: ShardPool, _ check: StepCheck, at now: Instant) {
        guard case .resize(_, let shards, let mode) = goal else { return }
        if resizeMode == nil, mode == .live, let reason = check.whyNotLive(pool, to: shards) {
            if awaitsRoom(reason, in: pool, at: now) { return }
            if !options.isForced, let obstacle = check.resize(pool, to: shards, .stepwise) {
                return refuse("\(reason), and \(obstacle)")
            }
            steps.append(Self.manner(reason))
            resizeMode = .stepwise
        }
        resizeMode = resizeMode ?? mode
        ask(
            .resize(pool.application, shards: shards, resizeMode ?? mode), awaited: "the coordinator", at: now
        )
    }

    private mutating func awaitsRoom(_ reason: String?, in pool: ShardPool, at now: Instant) -> Bool {
        if reason == StandbyPlan.noRoom, pool.health.standbys.isRoomComing { phaseSince = now }
        guard reason == StandbyPlan.noRoom, now - phaseSince < min(Self.roomSpan, options.timeout / 2) else {
            return false
        }
        lack = Lack(awaited: "room for a standby")
        return true
    }

    /// Its turn has come, and the mesh may have changed since it was asked for.
    private mutating func begin(_ check: StepCheck, at now: Instant) {
        let pools: [ShardPool]
        do { pools = try Self.pools(for: goal, check.picture) } catch { return refuse(error.reason) }
        if !options.isForced, let reason = Self.obstacle(to: goal, pools, check) { return refuse(reason) }
        switch goal {
        case .drain, .leave: enter(.voting(isAsked: false, mayStop: nil), at: now)
        case .evacuate: enter(.choosing, at: now)
        case .rebalance:
            former = pools.first
            enter(.choosing, at: now)
        case .resize:
            former = pools.first
            enter(.resizing, at: now)
        case .restart(_, let shard):
            guard let pool = pools.first else { return }
            let chosen =
                pool.sessions.first { $0.shard == shard }.map(pool.shards(ofProcessOf:)) ?? pool.sessions
            outdated.sessions = Dictionary(chosen.map { ($0.shard, $0.since) }) { first, _ in first }
            outdated.processes = Set(chosen.map(\.report.process)).subtracting([0])
            (former, total, needsSpare) = (pool, chosen.count, shard == nil && pool.spares > 0)
            formerVersions = check.versions(in: pool).filter {
                shard == nil || $0.key == chosen.first?.cluster?.identity
            }
            enter(shard == nil ? .settling : .choosing, at: now)
            announce(.running)
            guard shard == nil, pool.firstDarkShard != nil else { return }
            (darkAt, total) = (now, options.isForced ? total : pool.size?.shards ?? total)
            orders.append(
                .ask(.release(pool.application, shard: 0, since: WallTime(milliseconds: 0), .restart)))
        }
    }

    // MARK: Shards

    private func isTarget(_ holder: ShardPool.Holder, own: NodeID) -> Bool {
        guard goal != .evacuate else { return holder.home == own }
        // Nobody at a dead host would hear the request.
        if options.isForced, darkAt != nil, holder.shardState == .silent, !holder.isHung { return false }
        return outdated.sessions[holder.shard] == holder.since
            || outdated.processes.contains(holder.report.process)
    }

    private mutating func choose(_ pools: [ShardPool], _ check: StepCheck, at now: Instant) {
        if goal.kind == .rebalance, let pool = pools.first { return balance(pool, check, at: now) }
        let targets = pools.flatMap { pool in
            pool.sessions.filter { isTarget($0, own: check.own) }.map { (pool, $0) }
        }
        if goal == .evacuate {
            total = done + targets.count
        } else {
            let free = darkAt == nil ? 0 : max(total - (pools.first?.sessions.count ?? 0), 0)
            done = max(total - targets.count - free, 0)
        }
        let wanted: Int? = if case .restart(_, let shard) = goal { shard } else { nil }
        // A process that is only not heard may be running well.
        let dark =
            darkAt == nil
            ? nil
            : targets.first { !$1.isRunning && $1.state == .held && ($1.shardState != .silent || $1.isHung) }
        if dark == nil, let pool = pools.first, awaitsRepair(of: pool, at: now) { return }
        guard let (pool, holder) = targets.first(where: { $1.shard == wanted }) ?? dark ?? targets.first
        else {
            if wanted == nil, awaitsDarkShards(in: pools, check) { return }
            guard goal == .evacuate else {
                steps += pools.compactMap { Self.change(from: formerVersions, to: check.versions(in: $0)) }
                return end(.done, "Restarted \(shardCount)")
            }
            return enter(.voting(isAsked: false, mayStop: nil), at: now)
        }
        let emptied = goal == .evacuate ? check.own : nil
        let missing = check.release(of: holder, in: pool, emptied: emptied)
        if !options.isForced,
            let missing = missing
                ?? (needsSpare && pool.spares == 0 ? Lack(awaited: Self.restartedSpare) : nil)
        {
            return lack = missing
        }
        guard goal != .evacuate || hasDrained else {
            return enter(.voting(isAsked: false, mayStop: nil), at: now)
        }
        // A process that has not logged in has not shown its adapter either.
        if usesStandbys[pool.name] == nil, missing == nil, dark == nil || holder.report.hasGate {
            let reason = Self.whyNoStandbys(
                for: pool.sessions.filter { isTarget($0, own: check.own) }, in: pool, goal, options, check)
            if awaitsRoom(reason, in: pool, at: now) { return }
            usesStandbys[pool.name] = reason == nil
            steps.append(Self.manner(reason))
        }
        let process = pool.shards(ofProcessOf: holder)
        var order: StandbyOrder?
        if usesStandbys[pool.name] == true, holder.report.hasGate, process.contains(where: \.isRunning) {
            guard let node = check.plan(pool, emptied: emptied).node(for: process) else {
                if pool.health.standbys.isRoomComing { phaseSince = now }
                return lack = Lack(awaited: "room for a standby", reason: "--no-standby needs none")
            }
            order = StandbyOrder(serial: serial, node: node)
        } else if usesStandbys[pool.name] == true, holder.report.hasGate {
            let name = pool.name(of: process)
            if awaitsConnections, !holder.isRetry,
                now - phaseSince < min(Self.reconnectSpan, options.timeout / 2)
            {
                return lack = Lack(awaited: "\(name) to connect again")
            }
            awaitsConnections = false
            steps.append("The process of \(name) is not connected, so it stops without a standby")
        }
        let isFirst = goal != .evacuate && !hasMoved && targets.count > process.count
        let soak = options.soak * (isFirst ? Self.firstSoakFactor : 1)
        moves.begin(
            holder, in: pool, goal == .evacuate ? .move : .restart, standbys: order,
            soak: goal == .evacuate && missing != nil ? nil : soak)
        enter(.moving, at: now)
    }

    /// The dark shards have to prove the version. Otherwise each repetition would bring a broken one to a further shard.
    private mutating func awaitsRepair(of pool: ShardPool, at now: Instant) -> Bool {
        guard let since = darkAt, !options.isForced else { return false }
        if let dark = pool.firstDarkShard {
            (darkAt, isSoaking, lack) = (now, false, Self.darkness(of: dark, in: pool))
        } else if now - since < options.soak * Self.firstSoakFactor {
            (isSoaking, lack) = (true, Lack(awaited: "the repaired shards to stay up"))
        } else {
            darkAt = nil
            enter(.choosing, at: now)
        }
        return true
    }

    private static func darkness(of shard: Int, in pool: ShardPool) -> Lack {
        Lack(
            awaited: "\(pool.name(of: [shard])) to connect",
            reason: wayOut)
    }

    /// An action that has moved shards succeeds only when all shards run, whatever has stopped them.
    private mutating func awaitsDarkShards(in pools: [ShardPool], _ check: StepCheck) -> Bool {
        guard hasMoved || done > 0, !options.isForced else { return false }
        for pool in pools where usesStandbys[pool.name] != nil || goal != .evacuate {
            guard let dark = pool.firstDarkShard ?? check.firstUnprovenShard(of: pool) else { continue }
            lack = Self.darkness(of: dark, in: pool)
            return true
        }
        return false
    }

    private mutating func balance(_ pool: ShardPool, _ check: StepCheck, at now: Instant) {
        let planned = check.plan(pool, emptied: nil).balancing
        total = done + planned.reduce(0) { $0 + $1.process.count }
        guard let (process, node) = planned.first else {
            // The places of a host that has just started are not all offered at once.
            guard now - phaseSince >= Self.settlingSpan else { return lack = Lack(awaited: "the spares") }
            if awaitsDarkShards(in: [pool], check) { return }
            return end(.done, hasMoved ? "Moved \(shardCount)" : Self.balanced)
        }
        if !options.isForced, let missing = check.release(of: process[0], in: pool, emptied: nil) {
            return lack = missing
        }
        moves.begin(
            process[0], in: pool, .move, standbys: StandbyOrder(serial: serial, node: node),
            soak: options.soak)
        enter(.moving, at: now)
    }

    private mutating func take(_ progress: ShardMoves.Progress, at now: Instant) {
        switch progress {
        case .asking(let request, let awaited): ask(request, awaited: awaited, at: now)
        case .waiting(let awaited):
            lack = Lack(awaited: awaited, reason: darkAt == nil || options.isForced ? nil : Self.wayOut)
        case .soaking(let awaited): (lack, isSoaking) = (Lack(awaited: awaited), true)
        case .failed(let reason): fail(reason)
        case .done(let sentences):
            (steps, hasMoved) = (steps + sentences, true)
            done = min(done + sentences.count, total)
            enter(.choosing, at: now)
        }
    }

    private mutating func ask(_ request: ShardRequest, awaited: String, at now: Instant) {
        lack = Lack(awaited: awaited)
        guard askedAt == .zero || now - askedAt >= Self.repetition else { return }
        (askedAt, hasChanged) = (now, true)
        orders.append(.ask(request))
    }

    // MARK: This node

    private mutating func vote(_ check: StepCheck, isAsked: Bool, mayStop: Bool?, at now: Instant) {
        lack = check.handover ?? Lack(awaited: "another node to take over the vote")
        // Even by force, a vote is not handed to voters that cannot use it.
        let isRefused = mayStop == false || !isAsked && check.handover != nil && options.isForced
        if isRefused {
            if !options.isForced, !hasDrained { return refuse(Self.voteIsNeeded) }
        } else if !isAsked {
            guard check.handover == nil else { return }
            if !hasDrained { undoesDrain = !check.picture.status.isDrained }
            formerVoters = check.voterNames
            orders.append(.prepareStop(isForGood: goal == .leave || check.isVoteNeeded))
            return phase = .voting(isAsked: true, mayStop: nil)
        } else if mayStop == nil {
            // The node has a limit of its own, which allows for slow disks.
            return phaseSince = now
        } else if check.isVoteNeeded, !options.isForced {
            return
        }
        if let former = formerVoters.take(), former != check.voterNames {
            let names = Phrase.list(check.voterNames.map { "\(node: $0)" }, shown: 5).plain
            steps.append(
                check.voterNames.count == 1 ? "The only voter is \(names) now" : "The voters are \(names) now"
            )
        }
        if goal == .leave { return end(.done, "This node is leaving") }
        let isDrained = exchange(&hasDrained, with: true)
        if !isDrained { orders.append(.drain) }
        if goal == .evacuate, !isDrained { return enter(.settling, at: now) }
        hasChanged = true
        let result = goal == .drain ? "This node gives out no more shards" : "No shard runs at this node"
        guard !isRefused, !check.isVoteNeeded else {
            return end(.failed, "\(result). Do not stop it yet: \(Self.voteIsNeeded)")
        }
        guard goal == .evacuate else {
            return end(.done, result + ". Its bots keep running until you stop them")
        }
        let free = check.picture.pools.filter(\.wasUsed).reduce(0) {
            $0 + max(($1.size?.shards ?? 0) - $1.sessions.count, 0)
        }
        let loss = free == 0 ? "" : ". " + Phrase.count(free, "shard has", "shards have").plain + " no bot"
        end(.done, result + ", and its host can be switched off" + loss)
    }

    // MARK: Its end

    private var shardCount: String { Phrase.count(total, "shard", "shards").plain }
    private var progress: String { "\(done) of \(shardCount)" }

    private mutating func enter(_ next: Phase, at now: Instant) {
        (phase, phaseSince, askedAt, isSoaking) = (next, now, .zero, false)
    }

    private mutating func announce(_ state: RestartState) {
        guard case .restart(_, shard: nil) = goal, let former else { return }
        hasChanged = true
        orders.append(.leadRestart(former.application, state))
    }

    private mutating func giveUp() {
        let reason =
            "waiting for \(lack.awaited) after \(Int(options.timeout.seconds)) s"
            + (lack.reason.map { ": \($0)" } ?? "")
        guard hasChanged else { return refuse("gave up " + reason) }
        guard phase == .resizing else { return fail("Gave up " + reason) }
        end(
            .failed,
            "No coordinator has answered, so the resize may or may not have begun. `member-agent shards` tells"
        )
    }

    private mutating func refuse(_ reason: String) {
        if undoesDrain { orders.append(.undrain) }
        hasChanged = false
        end(.failed, Self.unchanged + reason)
    }

    private mutating func fail(_ reason: String) {
        var sentences = ["Stopped after \(progress)", reason]
        if let shard = moves.leaving {
            sentences.append("The bot of \(shard) was already asked to stop, and still does")
        }
        if let home = moves.lastHome { sentences.append("Read the log of the shard's last bot, at \(home)") }
        if let standbyHome {
            let command = moves.cluster.map { ": `member-agent shards --why \($0)`" } ?? ""
            sentences.append("Read the log of the standby, at \(standbyHome)" + command)
        }
        if lack.awaited == Self.restartedSpare {
            sentences.append("Read the spares' logs. Those at a drained node do not count")
        }
        // Its bots are the best spares for a shard that has found no other.
        if undoesDrain { orders.append(.undrain) }
        if goal == .evacuate {
            sentences.append(
                undoesDrain
                    ? "The node gives out shards again"
                    : "The node stays drained until `member-agent drain --undo`")
        }
        end(.failed, sentences.joined(separator: ". "))
    }

    private mutating func end(_ result: State, _ message: String) {
        guard state == .running else { return }
        (state, ending) = (result, message)
        switch result {
        case .running, .done: announce(.done)
        case .cancelled: announce(.cancelled)
        case .failed: announce(lack.awaited == Self.restartedSpare ? .lostSpares : .failed)
        }
        if result == .cancelled, undoesDrain, !hasDrained { orders.append(.undrain) }
        // A node that leaves keeps its turn until it is gone.
        if goal != .leave || result != .done { orders.append(.ticket(nil)) }
    }
}
