package import GossipCore
package import Membership
package import Sharding

// What an action is for, and whether it can begin.
extension Rollout {
    package enum Goal: Hashable, Sendable {
        /// Without a shard: all of them, and the spares.
        case restart(application: String, shard: Int?)
        /// All shards of this node's bots.
        case evacuate
        /// Processes move from the nodes with the most shards to those with the fewest.
        case rebalance(application: String)
        case drain
        /// When it is done, the caller stops the node.
        case leave
        /// It is done when the pool has the new number. The coordinator moves the shards.
        case resize(application: String, shards: Int, ResizeMode)

        package var kind: ActionTicket.Kind {
            switch self {
            case .restart: .restart
            case .evacuate: .evacuation
            case .rebalance: .rebalance
            case .drain: .drain
            case .leave: .leave
            case .resize: .resize
            }
        }

        package var application: String? {
            switch self {
            case .restart(let name, _), .resize(let name, _, _), .rebalance(let name): name
            case .evacuate, .drain, .leave: nil
            }
        }

        /// For the log, such as `restart of shard 3 of default`.
        package var words: String {
            switch self {
            case .restart(let name, let shard?): "restart of shard \(shard) of \(name)"
            case .resize(let name, let shards, _): "resize of \(name) to \(shards) shards"
            default: "\(kind)" + (application.map { " of \($0)" } ?? "")
            }
        }

        package var isDeploy: Bool { if case .restart(_, nil) = self { true } else { false } }

        /// Whether it takes shards from their bots.
        package var movesShards: Bool { kind == .restart || kind == .evacuation || kind == .rebalance }
    }

    package struct Options: Hashable, Sendable {
        /// For each wait, beside the soak.
        package var timeout = Instant.Span.seconds(Rollout.timeoutSeconds)
        /// How long each shard must stay up before the next follows.
        package var soak = Instant.Span.seconds(Rollout.soakSeconds)
        /// Whether it goes on although a step may do harm, and without waiting for other actions.
        package var isForced = false
        /// False for a version that cannot run beside the former one.
        package var allowsStandbys = true
        /// How many clusters may be under way at once, after the first. nil for half of them, up to `usualParallel`, and
        /// for one without standbys.
        package var parallel: Int?
        /// Names one push. A deploy with a new name supersedes the one that is under way.
        package var deployID: String?

        var firstSoak: Instant.Span { soak * Rollout.firstSoakFactor }

        package init() {}
    }

    package struct Refusal: Error, Hashable {
        package var isNotFound = false
        package var reason: String

        package init(isNotFound: Bool = false, _ reason: String) {
            (self.isNotFound, self.reason) = (isNotFound, reason)
        }
    }

    package static let timeoutSeconds = 180
    /// A bot that crashes right after READY must not count as a success.
    package static let soakSeconds = 5
    /// The first shard of a rolling restart soaks this much longer.
    package static let firstSoakFactor = 3
    /// With a turn every 5.6 s, so many clusters use all turns if each needs 45 s to start, load and soak.
    package static let usualParallelMax = 8

    static let voteIsNeeded = """
        the majority needs the vote of this node, and no other can take it. One must run that is admitted, not drained, and \
        without --no-vote
        """

    /// What the action would do if it began now, as sentences. It changes nothing.
    /// - Throws: if it would be refused, or would have to wait.
    package static func preview(_ goal: Goal, _ options: Options, _ assessment: Assessment) throws(Refusal)
        -> [String]
    {
        let (picture, check) = (assessment.picture, StepCheck(assessment))
        let pools = try pools(for: goal, options, picture)
        if !options.isForced {
            let line = ActionLine(goal.kind, of: goal.application.map { ApplicationID(name: $0) }, picture)
            if let other = line.predecessor(in: picture) { throw Refusal("\(other) is under way") }
            if let reason = obstacle(to: goal, pools, check) ?? laterWait(goal, pools, check) {
                throw Refusal(reason)
            }
        }
        let handsOver = check.isVoteNeeded || goal == .leave && check.isVoter && check.voterNames.count > 1
        let vote =
            handsOver
            ? ["This node would hand over its vote. If no further node can take it, the voters become fewer"]
            : []
        switch goal {
        case .restart(_, let shard):
            return pools.flatMap { pool in
                let chosen =
                    pool.sessions.first { $0.shard == shard }.map(pool.shards(ofProcessOf:)) ?? pool.sessions
                let reason = whyNoStandbys(for: chosen, in: pool, goal, options, check)
                return ["S\(pool.name(of: chosen).dropFirst()) would restart", manner(reason, verb: "would")]
            }
        case .rebalance:
            let moves = pools.flatMap { pool in
                check.plan(pool, emptied: nil).balancing().map {
                    "S\(pool.name(of: $0.process).dropFirst()) would move to \(check.name(of: $0.to))"
                }
            }
            return moves.isEmpty ? [balanced] : moves
        case .evacuate:
            let moves = pools.flatMap { pool -> [String] in
                let own = pool.sessions.filter { $0.home == check.own }
                let reason = whyNoStandbys(for: own, in: pool, goal, options, check)
                return own.isEmpty
                    ? []
                    : [
                        "S\(pool.name(of: own).dropFirst()) would move to spares",
                        manner(reason, verb: "would"),
                    ]
            }
            return vote + moves + ["This node would give out no more shards"]
        case .drain: return vote + ["This node would give out no more shards"]
        case .leave: return vote + ["This node would leave the mesh"]
        case .resize(_, let shards, let mode):
            return pools.flatMap { pool in
                let reason = mode == .live ? check.whyNotLive(pool, to: shards) : nil
                return (reason.map { [manner($0, verb: "would")] } ?? [])
                    + resizing(pool, from: pool.size?.shards ?? 0, to: shards)
            }
        }
    }

    static func resizeIsUnderWay(_ pool: ShardPool) -> String {
        "a resize is under way. If it is stuck, turn it back with `member-agent resize \(pool.name) \(pool.resize?.formerShards ?? 0)`"
    }

    static let balanced = "No move to a host with room would spread the load more evenly"

    static func whyNoStandbys(
        for holders: [ShardPool.Holder], in pool: ShardPool, _ goal: Goal, _ options: Options,
        _ check: StepCheck
    ) -> NoStandbys? {
        guard options.allowsStandbys else { return .turnedOff }
        return check.whyNoStandbys(for: holders, in: pool, emptied: goal == .evacuate ? check.own : nil)
    }

    /// Says how shards change hands.
    /// - Parameter reason: why that is without standbys.
    static func manner(_ reason: NoStandbys?, verb: String = "will") -> String {
        reason.map { "Each bot \(verb) stop before the next one starts, because \($0)" }
            ?? "Standbys \(verb) take over without a gap"
    }

    static func resizing(_ pool: ShardPool, from former: Int, to shards: Int, verb: String = "would go")
        -> [String]
    {
        let count = Phrase.count(shards, "shard", "shards").plain
        guard former != shards else { return ["\(pool.name) has \(count) already"] }
        let missing = pool.missingBots(for: shards)
        return ["\(pool.name) \(verb) from \(former) to \(count)"]
            + (shards > former && missing > 0 && !pool.health.standbys.isRoomElastic
                ? ["Start \(Phrase.count(missing, "more bot", "more bots").plain)"] : [])
    }

    /// The pools that an action concerns.
    /// - Throws: if it makes no sense, even by force.
    static func pools(for goal: Goal, _ options: Options, _ picture: FleetPicture) throws(Refusal)
        -> [ShardPool]
    {
        if goal == .drain || goal == .leave { return picture.pools }
        let pool = picture.pools.first { $0.name == goal.application }
        if let name = goal.application, pool == nil {
            throw Refusal(isNotFound: true, "this node has no application \(name)")
        }
        if pool?.stop.isStopped == true {
            throw Refusal("the bot is stopped. `member-agent resume` starts the code that is on the disks")
        }
        guard picture.status.hasMajority else { throw Refusal("the voters have no majority") }
        guard !goal.movesShards || picture.meshLevel >= Feature.actions.level else {
            throw Refusal(
                "the mesh needs feature level \(Feature.actions.level.number): finish the upgrade first")
        }
        guard let pool else { return picture.pools }
        guard pool.source != .stale, let size = pool.size else {
            throw Refusal("the pool has no coordinator or no size")
        }
        if case .resize(_, let shards, let mode) = goal {
            let guilds = Dictionary(pool.holders.map { ($0.shard, $0.report.guilds ?? 0) }) { first, _ in
                first
            }
            let refusal = ResizeReply.refusal(
                of: shards, mode, size, former: pool.resize?.formerShards, pool.discord, guilds: guilds)
            if let reason = refusal?.reason { throw Refusal(reason) }
        }
        if goal.kind == .rebalance, pool.resize != nil { throw Refusal(resizeIsUnderWay(pool)) }
        guard case .restart(_, let shard) = goal else { return [pool] }
        if let shard, shard >= size.shards {
            throw Refusal(isNotFound: true, "the pool has shards 0 to \(size.shards - 1)")
        }
        guard pool.resize == nil else { throw Refusal(resizeIsUnderWay(pool)) }
        if let other = pool.restart, shard == nil, other.leader != picture.status.own.name,
            options.deployID == nil || picture.meshLevel < Feature.canaries.level
        {
            throw Refusal("a rolling restart is under way at \(other.leader)")
        }
        // Hosts whose clusters are all in back-off count as spares.
        guard
            shard == nil && pool.wasUsed && pool.spares > 0
                || pool.sessions.contains(where: { $0.state == .held && (shard == nil || $0.shard == shard) })
        else {
            throw Refusal(shard.map { "shard \($0) has no bot" } ?? "no shard has a bot")
        }
        return [pool]
    }

    /// Why the action as a whole would do harm. An evacuation waits for what it lacks instead.
    static func obstacle(to goal: Goal, _ pools: [ShardPool], _ check: StepCheck) -> String? {
        let vote = check.isVoteNeeded && !check.hasSuccessor ? voteIsNeeded : check.bridge
        switch goal {
        case .evacuate: return vote
        case .rebalance:
            guard let pool = pools.first, !pool.sessions.isEmpty else { return nil }
            let plan = check.plan(pool, emptied: nil)
            return plan.inability(of: pool.sessions)?.description
                ?? check.identifies(plan.balancing().reduce(0) { $0 + $1.process.count }, in: pool)?.reason
        case .drain: return check.drain ?? vote
        case .leave: return check.leave ?? vote
        case .resize(_, let shards, let mode):
            return pools.first.flatMap { check.resize($0, to: shards, mode) }
        case .restart(_, let shard?):
            guard let pool = pools.first, let holder = pool.sessions.first(where: { $0.shard == shard })
            else { return nil }
            return check.release(of: holder, in: pool, emptied: nil)?.reason
        case .restart:
            guard let pool = pools.first else { return nil }
            if pool.spares == 0, pool.firstDarkShard == nil, check.picture.hasLostSpares(of: pool.application)
            {
                return
                    "the spares have not come back since the last restart: start one first, or restart single shards"
            }
            return
                (check.spares(for: pool.sessions, in: pool, emptied: nil)
                ?? check.identifies(pool.sessions.count, in: pool))?.reason
        }
    }

    /// What an action that may begin would wait for, sooner or later.
    private static func laterWait(_ goal: Goal, _ pools: [ShardPool], _ check: StepCheck) -> String? {
        if case .resize(_, let shards, let mode) = goal, let pool = pools.first,
            shards > pool.size?.shards ?? 0
        {
            let isLive = mode == .live && check.whyNotLive(pool, to: shards) == nil
            if mode == .live, !isLive, let reason = check.resize(pool, to: shards, .stepwise) {
                return reason
            }
            let unable = pool.sessions.filter { isLive && $0.report.switching == nil && !$0.report.hasGate }
            if !unable.isEmpty {
                return "the bots of \(pool.name(of: unable)) cannot change while they run. Leave out --live"
            }
            let missing = pool.missingBots(for: shards)
            if missing > 0, !pool.health.standbys.isRoomElastic {
                return "it would wait for \(Phrase.count(missing, "more bot", "more bots").plain)"
            }
        }
        guard goal.application == nil else { return nil }
        for pool in pools where goal == .evacuate {
            let own = pool.sessions.filter { $0.home == check.own }
            if pool.resize != nil { return resizeIsUnderWay(pool) }
            if let lack = check.spares(for: own, in: pool, emptied: check.own)
                ?? check.identifies(own.count, in: pool)
            {
                return lack.reason
            }
        }
        return check.handover?.reason
    }
}
