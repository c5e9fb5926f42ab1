package import GossipCore
package import Membership
package import Sharding

/// An operator's restart or evacuation: it takes shards from their bots one by one, each only when the one before runs again
/// (docs/actions.md). It reads pictures and makes requests, so it outlives a change of coordinator. It only asks bots to leave,
/// so INV-3 does not depend on it.
package struct Rollout: Sendable {
    package enum Goal: Hashable, Sendable {
        /// Without a shard: all of them, and the spares.
        case restart(application: String, shard: Int?)
        /// All shards of this node's bots.
        case evacuate
    }

    package enum State: String, Sendable { case running, done, failed, cancelled }

    private struct Target: Hashable, Sendable {
        var application: String
        var shard: Int
        /// When the session that is to end began.
        var since: WallTime

        var name: String {
            "shard \(shard)" + (application == ShardApplication.defaultName ? "" : " of \(application)")
        }
    }

    private enum Phase: Sendable {
        /// Spares that may not take a shard any more must drop out of the coordinator's count.
        case settling
        case choosing
        /// `others` were running before, and may belong to the same process.
        case moving(Target, others: [Int], successor: (since: WallTime, runsSince: Instant)?)
        /// The node must also be dispensable as a voter.
        case finishing
    }

    package let goal: Goal
    package private(set) var state = State.running
    /// What it is waiting for, or how it ended.
    package var message: String { ending ?? "Waiting for \(awaited)" }
    /// What it has done so far, as sentences.
    package private(set) var steps: [String] = []
    package private(set) var done = 0
    package private(set) var total = 0
    private var awaited = "the spares"
    private var ending: String?
    /// The node of the last bot on the shard that is moving.
    private var lastHome: String?
    private var phase = Phase.settling
    private var phaseSince: Instant
    private var askedAt = Instant.zero
    private var targets: [Target] = []
    private var needsSpare = true
    private let timeout: Instant.Span

    /// Longer than the coordinator remembers a spare.
    private static let settlingSpan = Instant.Span.seconds(7)
    /// A bot that crashes right after READY must not count as a success.
    private static let stableSpan = Instant.Span.seconds(5)
    private static let restartedSpare = "a restarted spare"
    private static let repetition = Instant.Span.seconds(2)
    package static let timeoutSeconds = 180

    package struct Refusal: Error, Hashable {
        package var isNotFound = false
        package var reason: String

        package init(isNotFound: Bool = false, _ reason: String) {
            (self.isNotFound, self.reason) = (isNotFound, reason)
        }
    }

    /// - Parameter timeout: for each wait.
    package init(_ goal: Goal, _ picture: FleetPicture, timeout: Instant.Span, at now: Instant)
        throws(Refusal)
    {
        (self.goal, self.timeout, phaseSince) = (goal, timeout, now)
        guard picture.status.hasMajority else { throw Refusal("the voters have no majority") }
        guard picture.meshLevel >= Feature.actions.level else {
            throw Refusal(
                "the mesh needs feature level \(Feature.actions.level.number): finish the upgrade first")
        }
        guard case .restart(let name, let shard) = goal else { return }
        guard let pool = picture.pools.first(where: { $0.name == name }) else {
            throw Refusal(isNotFound: true, "this node has no application \(name)")
        }
        guard pool.source != .stale, let size = pool.size?.shards else {
            throw Refusal("the pool has no coordinator or no size")
        }
        if let shard, shard >= size {
            throw Refusal(isNotFound: true, "the pool has shards 0 to \(size - 1)")
        }
        guard pool.resize == nil else { throw Refusal("a resize is under way") }
        if let other = pool.restart, shard == nil {
            throw Refusal("a rolling restart is under way at \(other.leader)")
        }
        targets = Self.targets(in: pool) { shard == nil || $0.shard == shard }
        guard !targets.isEmpty else {
            throw Refusal(shard.map { "shard \($0) has no bot" } ?? "no shard has a bot")
        }
        total = targets.count
        needsSpare = shard == nil && pool.health.spares > 0
        guard shard == nil else {
            phase = .choosing
            return
        }
        // Otherwise each repetition of a failed restart would bring the broken version to a further shard.
        let running = Set(pool.holders.lazy.filter(\.isRunning).map(\.shard))
        if let dark = (0..<size).first(where: { !running.contains($0) }) {
            throw Refusal("shard \(dark) is offline: bring it back first, or restart single shards")
        }
        if !needsSpare, picture.hasLostSpares(of: pool.application) {
            throw Refusal(
                "the spares have not come back since the last restart: start one first, or restart single shards"
            )
        }
    }

    /// What the other nodes learn of a rolling restart.
    package var orderState: RestartState {
        switch state {
        case .running: .running
        case .done: .done
        case .cancelled: .cancelled
        case .failed: awaited == Self.restartedSpare ? .lostSpares : .failed
        }
    }

    /// Whether all shards have left this node. The caller then makes sure of its vote, and calls `finish`.
    package var isFinishing: Bool { if case .finishing = phase { state == .running } else { false } }

    package mutating func finish(mayStop: Bool) {
        guard state == .running else { return }
        if mayStop { return end(.done, "No shard runs at this node, and its host can be switched off") }
        end(
            .failed,
            "No shard runs at this node, but the majority needs its vote. Another node must run that is admitted, not drained, and without --no-vote"
        )
    }

    /// A bot that was already asked to leave still does.
    package mutating func cancel() { if state == .running { end(.cancelled, "Cancelled after \(progress)") } }

    /// Call it several times a second.
    /// - Returns: a request to pass to the coordinator. Its answer does not matter, since it is repeated until it shows.
    package mutating func advance(_ picture: FleetPicture, at now: Instant) -> ShardRequest? {
        guard state == .running else { return nil }
        var request: ShardRequest?
        let pools = picture.pools.filter { pool in
            if case .restart(let name, _) = goal { pool.name == name } else { true }
        }
        if !picture.status.hasMajority || pools.contains(where: \.isUnsettled) {
            awaited = "the coordinator"
        } else if pools.contains(where: { $0.resize != nil }) {
            awaited = "the end of a resize"
        } else {
            switch phase {
            case .settling: if now - phaseSince >= Self.settlingSpan { enter(.choosing, at: now) }
            case .choosing: choose(pools, own: picture.status.own.id, at: now)
            case .moving(let target, let others, let successor):
                guard let pool = pools.first(where: { $0.name == target.application }) else { break }
                request = follow(target, others, successor, in: pool, at: now)
            case .finishing: return nil
            }
        }
        if state == .running, now - phaseSince > timeout {
            fail("Gave up waiting for \(awaited) after \(Int(timeout.seconds)) s")
        }
        return request
    }

    private mutating func choose(_ pools: [ShardPool], own: NodeID, at now: Instant) {
        if goal == .evacuate {
            targets = pools.flatMap { Self.targets(in: $0) { $0.home == own } }
            total = done + targets.count
        } else {
            // The others were restarted with another shard of their process, or by somebody else.
            let present = Set(pools.flatMap { Self.targets(in: $0) { _ in true } })
            targets.removeAll { !present.contains($0) }
            done = total - targets.count
        }
        guard let target = targets.first, let pool = pools.first(where: { $0.name == target.application })
        else {
            if goal != .evacuate {
                return end(.done, "Restarted \(total == 1 ? "1 shard" : "\(total) shards")")
            }
            awaited = "another node to take over the vote"
            return enter(.finishing, at: now)
        }
        guard !needsSpare || pool.health.spares > 0 else {
            awaited = goal == .evacuate ? "a spare on another host" : Self.restartedSpare
            return
        }
        let others = pool.holders.filter { $0.isRunning && $0.shard != target.shard }.map(\.shard)
        enter(.moving(target, others: others, successor: nil), at: now)
    }

    private mutating func follow(
        _ target: Target, _ others: [Int], _ successor: (since: WallTime, runsSince: Instant)?,
        in pool: ShardPool,
        at now: Instant
    ) -> ShardRequest? {
        let holder = pool.holders.first { $0.shard == target.shard }
        lastHome = holder?.homeName ?? lastHome
        if holder?.since == target.since {
            awaited = "the bot of \(target.name) to stop"
            guard now - askedAt >= Self.repetition else { return nil }
            askedAt = now
            return .release(
                pool.application, shard: target.shard, since: target.since,
                goal == .evacuate ? .move : .restart)
        }
        guard let holder, holder.isRunning else {
            phase = .moving(target, others: others, successor: nil)
            awaited = holder == nil ? "a bot to take \(target.name)" : "\(target.name) to connect"
            if let code = pool.health.fatalCode {
                fail("Discord refuses \(target.name) with close code \(code.number)")
            }
            if pool.health.loops.contains(where: { $0.shard == target.shard }) {
                fail("The bot of \(target.name) keeps crashing")
            }
            return nil
        }
        let runsSince = successor.flatMap { $0.since == holder.since ? $0.runsSince : nil } ?? now
        phase = .moving(target, others: others, successor: (holder.since, runsSince))
        let running = Set(pool.holders.lazy.filter(\.isRunning).map(\.shard))
        if let dark = others.first(where: { !running.contains($0) }) {
            awaited = "shard \(dark) to connect"
        } else if now - runsSince < Self.stableSpan {
            awaited = "\(target.name) to stay up"
        } else {
            done += 1
            steps.append(
                "S\(target.name.dropFirst()) is \(holder.shardState.rawValue) at \(holder.homeName ?? "another node")"
            )
            enter(.choosing, at: now)
        }
        return nil
    }

    private static func targets(in pool: ShardPool, where isChosen: (ShardPool.Holder) -> Bool) -> [Target] {
        pool.holders.filter { $0.state != .grace && isChosen($0) }
            .map { Target(application: pool.name, shard: $0.shard, since: $0.since) }
    }

    private var progress: String { "\(done) of \(total == 1 ? "1 shard" : "\(total) shards")" }

    private mutating func enter(_ next: Phase, at now: Instant) {
        (phase, phaseSince, askedAt, lastHome) = (next, now, .zero, nil)
    }

    private mutating func fail(_ reason: String) {
        var sentences = ["Stopped after \(progress)", reason]
        if let lastHome { sentences.append("Read the log of the shard's last bot, at \(lastHome)") }
        if awaited == Self.restartedSpare {
            sentences.append("Read the spares' logs. Those at a drained node do not count")
        }
        if goal == .evacuate { sentences.append("The node stays drained until `member-agent drain --undo`") }
        end(.failed, sentences.joined(separator: ". "))
    }

    private mutating func end(_ state: State, _ message: String) {
        (self.state, ending) = (state, message)
    }
}

extension ShardPool {
    /// Whether it is unknown where some bot runs, as after a change of coordinator.
    fileprivate var isUnsettled: Bool {
        source == .stale || holders.contains { $0.state == .held && $0.lastBeat.milliseconds == 0 }
    }
}
