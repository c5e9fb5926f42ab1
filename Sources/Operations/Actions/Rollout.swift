package import GossipCore
package import Membership
package import Sharding

/// An operator's action, from its place in the line to its result (docs/reference/actions.md). It asks `StepCheck` before each step. It
/// reads pictures and gives orders, so it outlives a change of coordinator. It only asks bots to leave, so INV-3 does not
/// depend on it.
///
/// ```
/// restart, rebalance   inLine → moving → ended
/// a superseded deploy  inLine → moving → following → ended
/// drain, leave         inLine → voting → ended
/// evacuation           inLine → moving (until a shard can go) → voting → moving → voting → ended
/// resize               inLine → resizing → ended
/// ```
///
/// After a restart of its node, one that moves shards begins again with `resuming`.
package struct Rollout: Sendable {
    package enum State: String, Sendable { case running, done, failed, cancelled }

    /// What the node has to do for it, in order.
    package enum Order: Hashable, Sendable {
        case ticket(ActionTicket?)
        case leadRestart(ApplicationID, RestartState)
        case leadDeploy(ApplicationID, Deploy.News)
        case drain, undrain
        /// `take(_:)` gets the answer.
        case ask(ShardRequest)
        /// `take(mayStop:)` gets the answer.
        case prepareStop(isForGood: Bool)
    }

    private enum Phase {
        /// Its node has to hear the tickets of the others before it takes a new one.
        case resuming
        case inLine(ActionLine)
        case voting(VoteHandover, next: ShardRound?)
        case moving(ShardRound)
        case resizing(ResizeStart)
        /// A newer deploy at another node does its work.
        case following
        case ended(Ending)
    }

    package let goal: Goal
    package var options: Options
    private var phase: Phase
    private var log: ActionLog
    private var drain = NodeDrain()
    /// What the node's former run has left of it.
    private var former: ActionCheckpoint?
    private var generation = Generation()
    /// Until then, the `exec` of this host may still beat at another node.
    private var hostIsBackAt = Instant.zero

    package static let unchanged = "Nothing was changed: "

    package init(_ goal: Goal, _ options: Options, _ assessment: Assessment, at now: Instant) throws(Refusal)
    {
        let picture = assessment.picture
        let line = ActionLine(goal.kind, of: goal.application.map { ApplicationID(name: $0) }, picture)
        (self.goal, self.options, phase, log) = (goal, options, .inLine(line), ActionLog(at: now))
        let pools = try Self.pools(for: goal, options, picture)
        // During another action, the pools do not show what this one will find.
        if !options.isForced, line.predecessor(in: picture) == nil,
            let reason = Self.obstacle(to: goal, pools, StepCheck(assessment))
        {
            throw Refusal(reason)
        }
        if case .restart(_, let shard) = goal {
            log.total = shard == nil ? pools.first?.sessions.count ?? 0 : 1
        }
        log.orders = [.ticket(line.ticket)]
    }

    /// Continues the action of this node's former run.
    package init?(resuming checkpoint: ActionCheckpoint, wall: WallTime, at now: Instant) {
        guard let goal = checkpoint.goal else { return nil }
        (self.goal, options, former) = (goal, checkpoint.options, checkpoint)
        (phase, log) = (.resuming, checkpoint.log(at: now))
        log.wait = .coordinator
        generation.number = checkpoint.generation
        if checkpoint.isExpired(at: wall) {
            end(.stopped(.nodeWasAway))
        } else {
            log.steps.append("Resuming after a restart of the node")
        }
    }

    /// nil if there is nothing to resume.
    package func checkpoint(startedAt: WallTime, at wall: WallTime) -> ActionCheckpoint? {
        guard state == .running, goal.movesShards else { return nil }
        let scope = if case .moving(let round) = phase { round.restart?.targets } else { former?.scope }
        // A push that still waits for its turn has to replace all processes.
        var checkpoint = ActionCheckpoint(
            goal, generation.nextPush ?? options, log, scope: generation.nextPush == nil ? scope : nil,
            startedAt: startedAt, at: wall)
        checkpoint.generation = generation.nextPush == nil ? generation.number : nil
        return checkpoint
    }

    private var ending: Ending? { if case .ended(let ending) = phase { ending } else { nil } }
    package var state: State { ending?.state ?? .running }
    /// What it is waiting for, or how it ended.
    package var message: String { ending?.message(of: goal, log, drain) ?? "Waiting for " + log.wait.words() }
    /// What it has done so far, as sentences.
    package var steps: [String] { log.steps }
    package var done: Int { log.done }
    package var total: Int { log.total }
    /// An estimate; nil unless shards are moving.
    package var timeLeft: Instant.Span? { state == .running ? log.timeLeft : nil }
    /// Whether it has asked for anything that stays after its end.
    package var hasChanged: Bool { log.hasChanged }
    package var isRefused: Bool { if case .refused = ending { true } else { false } }

    /// The identity of the cluster whose last lines show why it has stopped.
    package var failedCluster: String? {
        guard case .stopped(let fault) = ending, fault.isOfCode else { return nil }
        for case .output(let identity) in log.clues { return identity }
        return nil
    }

    /// Somebody has asked for the same goal again. Only a new push begins a deploy anew; all callers get the same result.
    package mutating func onRepetition(with new: Options) {
        if goal.isDeploy, generation.onPush(new, after: options) { return }
        if new.isForced { options.isForced = true }
    }

    /// Call it after each other method, and after `init`.
    package mutating func takeOrders() -> [Order] { exchange(&log.orders, with: []) }

    /// A bot that was already asked to leave still does.
    package mutating func cancel() { if state == .running { end(.cancelled) } }

    package mutating func take(mayStop: Bool) {
        guard case .voting(var vote, let next) = phase else { return }
        vote.onAnswer(mayStop: mayStop)
        phase = .voting(vote, next: next)
    }

    /// Only a resize needs the answer. A release is repeated until it shows.
    package mutating func take(_ answer: ShardAnswer) {
        if case .resizing(let start) = phase, case .resize(let reply) = answer {
            end(start.ending(after: reply))
        }
    }

    /// Call it several times a second.
    package mutating func advance(_ assessment: Assessment, at now: Instant) {
        guard state == .running else { return }
        let picture = assessment.picture
        let pools = picture.pools.filter { goal.application == nil || $0.name == goal.application }
        if goal.movesShards,
            pools.contains(where: {
                $0.stop.isStopped && (goal != .evacuate || log.movedPools.contains($0.name))
            })
        {
            log.clues = []
            return end(.stopped(.botStopped))
        }
        if !picture.status.hasMajority { hostIsBackAt = now + .seconds(6) }
        if let wait = pause(picture, pools, at: now) {
            log.wait = wait
        } else {
            step(
                ActionInput(
                    goal: goal, options: options, pools: pools, check: StepCheck(assessment), now: now,
                    generation: generation.number))
        }
        if state == .running, log.waited(at: now) > options.timeout + log.grace { giveUp() }
        assert(done <= total, "more shards have moved than there are")
    }

    /// Without a majority, a drain has nothing to keep running.
    private func isMoot(_ picture: FleetPicture) -> Bool {
        (goal == .drain || goal == .leave) && (!picture.status.hasMajority || options.isForced)
    }

    /// Why no step can be based on this picture.
    private func pause(_ picture: FleetPicture, _ pools: [ShardPool], at now: Instant) -> Wait? {
        if isMoot(picture) { return nil }
        if !picture.status.hasMajority || pools.contains(where: { $0.source == .stale }) {
            return .coordinator
        }
        let needsAllShards = goal != .drain && !(options.isForced && goal.kind == .restart)
        if needsAllShards, pools.contains(where: \.isUnsettled) {
            return .unheardShards(mayForce: goal.kind == .restart)
        }
        guard goal == .evacuate else { return nil }
        return now < hostIsBackAt ? .ownProcesses : pools.first { $0.resize != nil }.map(Wait.endOfResize)
    }

    /// Ends the work for this generation if there is a newer push, here or at another node.
    private mutating func givesWay(_ input: ActionInput) -> Bool {
        let isSuperseded = if case .following = phase { false } else { generation.successor(input) != nil }
        guard isSuperseded || generation.nextPush != nil else { return false }
        if case .moving(let round) = phase {
            guard round.mayGiveWay(at: input.now) || generation.nextPush?.isForced == true else {
                return false
            }
            round.onEnd(.cancelled, &log)
        }
        giveWay(at: input.now)
        return true
    }

    private mutating func giveWay(at now: Instant) {
        if hasChanged {
            log.steps.append("A newer deploy supersedes the first, and begins again with all processes")
        }
        (log.done, log.timeLeft, log.clues, former) = (0, nil, [], nil)
        guard let push = generation.nextPush.take() else {
            log.orders.append(.ticket(nil))
            return enter(.following, at: now)
        }
        options = push
        generation.retire()
        enter(.resuming, at: now)
    }

    private mutating func step(_ input: ActionInput) {
        if givesWay(input) { return }
        switch phase {
        case .following:
            if let ending = generation.followSuccessor(input, &log) { end(ending) }
        case .resuming:
            let line = ActionLine(
                goal.kind, of: goal.application.map { ApplicationID(name: $0) }, input.check.picture)
            log.orders.append(.ticket(line.ticket))
            hostIsBackAt = input.now + .seconds(6)
            enter(.inLine(line), at: input.now)
        case .inLine(var line):
            let picture = input.check.picture
            if options.isForced || isMoot(picture) || line.isTurn(in: picture, at: input.now) {
                return begin(input)
            }
            // The leader of an earlier deploy gives way when it sees the new generation.
            if options.deployID != nil, input.pools.first?.restart != nil { generation.begin(input, &log) }
            let other = line.predecessor(in: picture)
            (phase, log.wait) = (.inLine(line), .turn(after: other))
            // Each wait of the other action has a timeout of its own.
            if other != nil, goal.movesShards { log.onProgress(at: input.now) }
        case .voting(var vote, let next):
            let result = vote.advance(input, &drain, &log)
            phase = .voting(vote, next: next)
            if let result { onVote(result, next: next, input) }
        case .moving(var round):
            let result = round.advance(input, &log)
            phase = .moving(round)
            switch result {
            case .ended(let ending) where generation.nextPush != nil:
                if case .stopped(let fault) = ending {
                    log.steps.append("The earlier push has failed. " + fault.sentence(goal, log.wait))
                }
                round.onEnd(ending.state, &log)
                giveWay(at: input.now)
            case .ended(let ending): end(ending)
            case .needsVote:
                enter(.voting(VoteHandover(), next: drain.isOrdered ? nil : round), at: input.now)
            case nil: break
            }
        case .resizing(var start):
            let ending = start.advance(input, &log)
            phase = .resizing(start)
            if let ending { end(ending) }
        case .ended: preconditionFailure("an action that has ended takes no step")
        }
    }

    /// Its turn has come, and the mesh may have changed since it was asked for.
    private mutating func begin(_ input: ActionInput) {
        var input = input
        // The checks of each step suffice for the rest of an action that has begun.
        if let former, hasChanged {
            guard goal == .evacuate || !input.pools.isEmpty else { return end(.stopped(.nodeWasAway)) }
            if former.scope == nil { input.generation = generation.begin(input, &log) }
            return enter(.moving(ShardRound(input, resuming: former, &log)), at: input.now)
        }
        let pools: [ShardPool]
        do { pools = try Self.pools(for: goal, options, input.check.picture) } catch {
            return end(.refused(error.reason))
        }
        if !options.isForced, let reason = Self.obstacle(to: goal, pools, input.check) {
            return end(.refused(reason))
        }
        input.generation = generation.begin(input, &log)
        let next: Phase =
            switch goal {
            case .drain, .leave: .voting(VoteHandover(), next: nil)
            case .resize(_, let shards, let mode): .resizing(ResizeStart(pools[0], to: shards, mode))
            case .restart, .evacuate, .rebalance: .moving(ShardRound(input, &log))
            }
        enter(next, at: input.now)
    }

    private mutating func onVote(_ result: VoteHandover.Result, next: ShardRound?, _ input: ActionInput) {
        if result == .kept, !options.isForced, !drain.isOrdered, !hasChanged {
            return end(.refused(Self.voteIsNeeded))
        }
        if goal == .leave { return end(.leaving) }
        if !exchange(&drain.isOrdered, with: true) { log.orders.append(.drain) }
        if var round = next {
            round.onDrained()
            return enter(.moving(round), at: input.now)
        }
        log.hasChanged = true
        if result == .kept || input.check.isVoteNeeded { return end(.drainedWithVote) }
        let free = input.pools.filter(\.wasUsed).reduce(0) {
            $0 + max(($1.size?.shards ?? 0) - $1.sessions.count, 0)
        }
        end(goal == .drain ? .drained : .evacuated(freeShards: free))
    }

    private mutating func enter(_ next: Phase, at now: Instant) {
        precondition(state == .running, "an action ends once")
        phase = next
        log.beginWait(at: now)
    }

    private mutating func giveUp() {
        guard hasChanged else {
            return end(.refused("gave up waiting for " + log.wait.words(after: options.timeout)))
        }
        if case .resizing = phase { return end(.resizeUnanswered) }
        end(.stopped(.timeout(options.timeout)))
    }

    private mutating func end(_ ending: Ending) {
        precondition(state == .running, "an action ends once")
        if drain.isUndone(by: ending) { log.orders.append(.undrain) }
        if case .refused = ending { log.hasChanged = false }
        if case .moving(let round) = phase { round.onEnd(ending.state, &log) }
        generation.end(goal, ending, &log)
        phase = .ended(ending)
        // A node that leaves keeps its turn until it is gone.
        if goal != .leave || state != .done { log.orders.append(.ticket(nil)) }
    }
}
