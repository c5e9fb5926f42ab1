import GossipCore

/// The change of a pool's number of shards, as the pool's coordinator drives it (docs/internals/resizing.md).
///
/// The groups of shards move to the new count one after the other, up to `max_concurrency` at a time. The bots of a group are
/// told to stop, and its new shards are granted once no other session shares guilds with them. A group moves only when
/// enough bots are there for its new shards.
///
/// A live resize stops no bot. The new shards of a group go to standbys, and its one bot changes to the new count when all
/// of them are ready (`step`).
struct Resize: Sendable {
    /// A shard to grant, and the generation of its session.
    typealias Place = (shard: Int, generation: UInt8)

    enum Choice {
        case place(Place)
        /// There is none now.
        case none
        /// Ask again in a moment.
        case later
    }

    /// What follows from a beat.
    enum Step {
        case goOn(Switching.Order?)
        /// The bot has changed to the current count.
        case hasMoved
        /// The bot handles events under a count that its session does not have.
        case stop
    }

    private var state = ResizeState()
    var counts: ShardCounts { state.counts }
    var isLive: Bool { state.isLive }
    /// nil unless it is live, and goes to a number that is no multiple.
    var joint: JointSwitch?
    /// What an operator asked for, until the pool's register has it.
    private var wanted: (shards: Int, isLive: Bool)?
    /// How many more bots the next group needs.
    private(set) var missingBots = 0

    /// The next shard that `choose` looks at; nil between two passes.
    private var cursor: Int?
    private var passedAt = Instant.zero
    /// Bots without a shard.
    private(set) var waiting = 0

    /// The longest time between a bot's announcement and the end of its former connection. Until then, new bots of its
    /// group must stand by.
    private static let changeSpan = Instant.Span.seconds(30)
    /// When a bot last announced its change. A new coordinator assumes that one did just before.
    private var changedAt: Instant?

    /// A pass looks at all shards, so there are at most so many a second.
    private static let passPeriod = Instant.Span.milliseconds(100)

    var isUnderWay: Bool { counts.former != nil }
    var isGrowing: Bool { counts.current > counts.former ?? .max }
    /// Whether the bots that wait have been counted.
    var isInPass: Bool { cursor != nil }

    // MARK: The register

    /// Takes an operator's request for another number of shards.
    /// - Returns: nil until the register has that number; the node asks again.
    mutating func request(_ shards: Int, _ mode: ResizeMode) -> ResizeReply? {
        let (current, former) = (counts.current, counts.former)
        guard current > 0 else { return nil }
        if let wanted, wanted.shards != shards {
            // The present number can be asked for as soon as the register has the wanted one.
            return shards == current ? nil : ResizeReply(.underWay, from: current, to: wanted.shards)
        }
        if let refusal = ResizeReply(refusing: shards, mode, current: current, former: former) {
            return refusal
        }
        if let former, max(former, current) % min(former, current) != 0 {
            // A joint switch needs all shards under the former count. Without it, they would all stop together.
            if mode == .live, joint == nil { return ResizeReply(.underWay, from: former, to: current) }
            if mode == .stepwise, joint != nil, shards == current || joint?.grantsFormer != true {
                return ResizeReply(.notMultiple, from: shards == current ? former : current, to: shards)
            }
        }
        if shards == current {
            // The number stays. Only the mode changes, for the bots that are left.
            if former != nil, isLive != (mode == .live) {
                wanted = (shards, mode == .live)
                return nil
            }
            return ResizeReply(.accepted, from: former ?? current, to: current)
        }
        wanted = (shards, mode == .live)
        return nil
    }

    /// Updates the pool's record. `adopt` follows when that is decided.
    mutating func update(_ record: inout PoolRecord, _ leases: LeaseTable, at now: Instant) {
        if let wanted {
            record.resize(to: wanted.shards, isLive: wanted.isLive)
        } else if record.formerShards != nil, isCurrent(record), leases.isRead,
            state.isEnding || isDone(leases, at: now)
        {
            record.phase = .steady
            state.onAllMoved()
        }
    }

    /// A renewal of unknown outcome may have changed the record without an `adopt`.
    private func isCurrent(_ record: PoolRecord) -> Bool {
        (record.formerShards, record.generation) == (counts.former, counts.generation)
    }

    /// The register has this record now.
    mutating func adopt(_ record: PoolRecord, at now: Instant) {
        guard let shards = record.size?.shards else { return }
        let former = counts
        state.onDecision(shards: shards, record.phase, generation: record.generation)
        if let wanted, wanted.shards == shards, wanted.isLive == isLive || !isUnderWay { self.wanted = nil }
        joint = isLive && counts.isUneven ? (counts == former ? joint : nil) ?? JointSwitch(counts) : nil
        guard counts != former else { return }
        if isLive, joint == nil { changedAt = now }
        missingBots = 0
    }

    /// Whether all sessions have the new count, and each group has one.
    private func isDone(_ leases: LeaseTable, at now: Instant) -> Bool {
        if isChanging(at: now) || joint?.mayEnd(leases, at: now) == false { return false }
        var isEmpty = true
        var areAllMoved = true
        for group in 0..<counts.groups {
            var isMoved = false
            for place in counts.places(of: group) {
                guard let lease = leases[place] else { continue }
                if counts.isFormer(lease.session) || lease.mayHaveFormer(at: now) || mayStandBy(lease) {
                    return false
                }
                isMoved = true
                isEmpty = false
            }
            areAllMoved = areAllMoved && isMoved
        }
        return areAllMoved || isEmpty
    }

    /// Whether a bot may still have to be told when to begin.
    private func mayStandBy(_ lease: Lease) -> Bool {
        lease.report.switching?.isStandby ?? (isLive && !lease.seat.hasBeaten)
    }

    /// How many shards run under the new count.
    func progress(_ leases: LeaseTable) -> ResizeProgress? {
        guard let former = counts.former else { return nil }
        let moved = (0..<min(counts.current, leases.reach)).count { shard in
            leases[shard].map {
                $0.phase == .held && !counts.isFormer($0.session) && !mayStandBy($0) && !$0.health.isDark
            }
                ?? false
        }
        let unable = (0..<former).count { shard in
            guard isLive, let lease = leases[shard], lease.seat.hasBeaten else { return false }
            // A program that has just started has not said hello yet.
            if lease.report.cluster != 0, lease.report.gateway == .starting { return false }
            let isAble = joint == nil ? lease.report.switching != nil || lease.report.hasGate : lease.hasSteps
            return counts.isFormer(lease.session) && !isAble
        }
        return ResizeProgress(
            formerShards: former, movedShards: moved, missingBots: missingBots, unableBots: unable)
    }

    // MARK: Granting

    /// Begins a pass over the bots that wait, if it is time.
    /// - Parameter waiting: how many bots have no shard.
    mutating func beginPass(waiting: Int, at now: Instant) {
        guard isUnderWay, now - passedAt >= Self.passPeriod else { return }
        passedAt = now
        cursor = 0
        self.waiting = waiting
    }

    /// Chooses a shard for a bot: that of its instance, else the lowest free one.
    /// - Parameter canStandBy: whether the bot can wait with its events until it is told to begin.
    mutating func choose(
        for instance: UInt64, canStandBy: Bool, _ leases: LeaseTable, at now: Instant
    ) -> Choice {
        guard cursor != nil else { return .later }
        if let own = leases.shard(ofInstance: instance),
            let place = place(own, canStandBy: canStandBy, leases, at: now)
        {
            waiting -= 1
            return .place(place)
        }
        while let shard = cursor, shard < max(counts.current, counts.former ?? 0) {
            cursor = shard + 1
            guard leases[shard].map({ $0.phase == .freeing }) ?? true,
                let place = place(shard, canStandBy: canStandBy, leases, at: now)
            else { continue }
            waiting -= 1
            return .place(place)
        }
        // A growing pool needs every bot that it can get.
        return counts.current > counts.former ?? 0 ? .later : .none
    }

    /// The generation under which a host may get a shard now; nil if it may not.
    /// - Parameter prefersFormer: decides for a group without any session.
    func generation(of shard: Int, prefersFormer: Bool, _ leases: LeaseTable, at now: Instant) -> UInt8? {
        place(shard, canStandBy: false, prefersFormer: prefersFormer, leases, at: now)?.generation
    }

    func hasLeftFormerCount(_ group: Int, _ leases: LeaseTable) -> Bool {
        !hasFormerCount(group, prefersFormer: true, leases)
    }

    mutating func onGrant(ofShards count: Int) { waiting -= count }

    /// The place of a shard under the count that its group has now; nil if the group has no such shard, or if
    /// another session may share guilds with it.
    private func place(
        _ shard: Int, canStandBy: Bool, prefersFormer: Bool? = nil, _ leases: LeaseTable, at now: Instant
    ) -> Place? {
        if let joint, !state.isEnding {
            guard let isFormer = joint.grantsFormer, shard < (isFormer ? counts.former ?? 0 : counts.current)
            else { return nil }
            return (shard, counts.generation ^ (isFormer ? 1 : 0))
        }
        let group = shard % counts.groups
        if let first = leases[group], first.phase != .freeing, !hasSucceeded(first),
            isLive || isChanging(at: now) && !counts.isFormer(first.session)
        {
            // The bot of the group runs on, or its instance is back.
            if shard == group { return (shard, first.session.generation) }
            let canSwitch = first.phase == .held && first.report.switching != nil
            return canStandBy && canSwitch && shard < counts.current ? (shard, counts.generation) : nil
        }
        let isFormer = hasFormerCount(group, prefersFormer: prefersFormer, leases)
        guard shard < (isFormer ? counts.former ?? 0 : counts.current) else { return nil }
        for place in counts.places(of: group) where place != shard {
            guard let lease = leases[place] else { continue }
            if counts.isFormer(lease.session) != isFormer { return nil }
            if lease.mayHaveFormer(at: now) { return nil }
        }
        return (shard, isFormer ? counts.generation ^ 1 : counts.generation)
    }

    /// Whether the first shard of a group has the new count in a process of its own, so that no bot handles former events.
    private func hasSucceeded(_ first: Lease) -> Bool {
        first.report.hasGate && !counts.isFormer(first.session)
    }

    /// Whether the shards of a group are still granted under the former count.
    private func hasFormerCount(_ group: Int, prefersFormer: Bool?, _ leases: LeaseTable) -> Bool {
        if state.isEnding || state.moving.contains(group) { return false }
        var hasFormer = false
        for place in counts.places(of: group) {
            guard let lease = leases[place], lease.phase != .freeing else { continue }
            if !counts.isFormer(lease.session) { return false }
            hasFormer = true
        }
        return hasFormer || prefersFormer ?? (waiting < counts.size(of: group))
    }

    // MARK: Moving

    /// Ends the pass, and tells the bots of the next groups to stop.
    /// - Parameters:
    ///   - buckets: `max_concurrency`. Groups move side by side only if their shards identify in different buckets.
    ///   - standbys: the shards that have a standby, or room for one.
    ///   - lacksRoom: whether the next standby waits for a place, and none will become free.
    /// - Returns: the shards that changed.
    mutating func endPass(
        _ leases: inout LeaseTable, _ pacer: IdentifyPacer, buckets: Int, standbys: Int = 0,
        lacksRoom: Bool = false, at now: Instant
    ) -> [Int] {
        guard cursor != nil else { return [] }
        cursor = nil
        if isLive {
            missingBots = max(
                (0..<counts.current).count { leases[$0] == nil } - waiting - standbys, lacksRoom ? 1 : 0)
            return []
        }
        guard !state.isEnding else { return [] }
        var left = pacer.available ?? .max
        for group in state.moving.sorted() {
            let (held, stopping) = census(of: group, leases)
            let missing = counts.size(of: group) - held
            if missing == 0 { state.onGroupHeld(group) }
            // The bots that were told to stop come back. The other shards go to bots that wait.
            waiting -= max(missing - stopping.count, 0)
            left -= min(left, UInt64(max(missing, 0)))
        }
        missingBots = max(-waiting, 0)
        var changed: [Int] = []
        var busy = Set((0..<counts.current).filter { isStarting($0, leases, at: now) }.map { $0 % buckets })
        for group in 0..<counts.groups where state.moving.count < buckets && !state.moving.contains(group) {
            let (held, running) = census(of: group, leases)
            // A shard that is being granted or freed is soon held or free.
            guard !running.isEmpty, running.allSatisfy({ leases[$0]?.phase == .held }) else { continue }
            let size = counts.size(of: group)
            let more = max(size - held - running.count, 0)
            missingBots = max(more - waiting, 0)
            guard missingBots == 0, left >= size, covers(running, size, with: left, leases) else { break }
            let needed = counts.shards(of: group, below: counts.current).map { $0 % buckets }
            guard busy.isDisjoint(with: needed), needed.allSatisfy({ pacer.isNear($0, at: now) }) else {
                continue
            }
            busy.formUnion(needed)
            for shard in running { leases.end(shard) }
            changed += running
            state.onGroupStopped(group)
            waiting -= more
            left -= UInt64(size)
        }
        return changed
    }

    /// Stops the former bots of these groups, because a new cluster with dark shards needs them. The last ones that were
    /// stopped must run again first, or the whole pool would go dark at once.
    /// - Returns: their shards.
    func clear(_ groups: Set<Int>, _ leases: inout LeaseTable, at now: Instant) -> [Int] {
        let running = groups.sorted().flatMap { census(of: $0, leases).former }
        guard !running.isEmpty,
            (0..<leases.reach).compactMap({ leases[$0] }).allSatisfy({
                $0.phase == .held && (counts.isFormer($0.session) || $0.health.hasStarted(at: now))
            })
        else { return [] }
        for shard in running { leases.end(shard) }
        return running
    }

    /// Whether the identifies are also enough for the other shards of the processes that stop.
    private func covers(_ stopping: [Int], _ size: Int, with left: UInt64, _ leases: LeaseTable) -> Bool {
        left >= size + leases.reach
            || left >= size + Set(stopping.flatMap(leases.shards(ofProcessOn:))).subtracting(stopping).count
    }

    /// Whether a shard of the new count has lost its former bot, and is not connected yet.
    private func isStarting(_ shard: Int, _ leases: LeaseTable, at now: Instant) -> Bool {
        if state.moving.contains(shard % counts.groups) { return true }
        // While a pool shrinks, stopping the next group frees the bot that a free shard needs.
        guard let lease = leases[shard] else {
            return counts.current > counts.former ?? 0 && hasMovedOn(shard % counts.groups, leases)
        }
        return !counts.isFormer(lease.session) && !(lease.phase == .held && lease.health.hasStarted(at: now))
    }

    /// Whether no bot of the former count is left in a group.
    private func hasMovedOn(_ group: Int, _ leases: LeaseTable) -> Bool {
        !counts.places(of: group).contains { leases[$0].map { counts.isFormer($0.session) } ?? false }
    }

    /// - Returns: how many shards of a group are held under the current count, and those of the former one that
    ///   are not free yet.
    private func census(of group: Int, _ leases: LeaseTable) -> (held: Int, former: [Int]) {
        var held = 0
        var former: [Int] = []
        for place in counts.places(of: group) {
            guard let lease = leases[place] else { continue }
            if counts.isFormer(lease.session) {
                former.append(place)
            } else if lease.phase == .held {
                held += 1
            }
        }
        return (held, former)
    }
}

// A live resize. A group has one bot under the former count, which runs its first shard. It keeps that shard.
extension Resize {
    /// Whether a bot that has changed may still handle events from before.
    private func isChanging(at now: Instant) -> Bool {
        changedAt.map { now - $0 < Self.changeSpan } ?? false
    }

    /// Whether the bot of a session has to wait, because another one may still handle its events.
    func isStandby(_ session: SessionID, _ leases: LeaseTable, at now: Instant) -> Bool {
        let group = session.shard % counts.groups
        guard joint == nil, group != session.shard, let first = leases[group], !hasSucceeded(first) else {
            return false
        }
        return isLive || isChanging(at: now) || first.session.generation != session.generation
    }

    /// A bot said that it changes to the current count.
    mutating func noteChange(at now: Instant) { changedAt = now }

    /// What follows from the last beat of the bot on a shard.
    func step(on shard: Int, _ leases: LeaseTable) -> Step {
        guard let lease = leases[shard], let switching = lease.report.switching else { return .goOn(nil) }
        if switching.isStandby { return .goOn(start(on: shard, lease, leases)) }
        let isFormer = counts.isFormer(lease.session)
        if switching.shards == counts.count(of: lease.session) {
            return .goOn(nil)
        }
        if isLive, isFormer, joint == nil, switching.shards == counts.current { return .hasMoved }
        // A bot that never changed says a wrong number only in an old beat that comes late.
        return switching.since == 0 ? .goOn(nil) : .stop
    }

    /// Tells a standby when to begin: with the events that the former bot of the group leaves to it.
    private func start(on shard: Int, _ standby: Lease, _ leases: LeaseTable) -> Switching.Order? {
        guard leases.isRead else { return nil }
        let group = shard % counts.groups
        guard group != shard, let first = leases[group] else { return .now }
        // The register must first show the next coordinator that the former bot has changed or ended.
        guard first.phase == .held, first.session.generation == standby.session.generation,
            first.seat.hasBeaten,
            leases.isWritten(group)
        else { return nil }
        guard let switching = first.report.switching else { return .now }
        guard switching.shards == counts.count(of: first.session) else { return nil }
        return switching.since > 0 ? .at(switching.since) : .now
    }
}
