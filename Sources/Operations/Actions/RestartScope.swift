import GossipCore
import Membership
import Sharding

/// The sessions that a restart has to end, and whether dark shards have to be repaired first.
struct RestartScope: Sendable {
    /// nil in a rolling restart.
    let shard: Int?
    let needsSpare: Bool
    private(set) var targets: ActionCheckpoint.Scope
    private let application: ApplicationID
    private let generation: Int
    /// When the node stopped that has resumed this restart.
    private let interruptedAt: WallTime?
    private let touchedEarlier: Set<Int>?
    /// When a rolling restart that began with a dark shard has last seen one; nil once all have stayed up.
    private var darkAt: Instant?
    /// How long the shards that were dark then may have to wait for their turns.
    private var repairTurns = Instant.Span.zero

    var isRepairing: Bool { darkAt != nil }

    init(
        shard: Int?, of pool: ShardPool, resuming former: ActionCheckpoint?, _ input: ActionInput,
        _ log: inout ActionLog
    ) {
        let chosen = pool.sessions.first { $0.shard == shard }.map(pool.shards(ofProcessOf:)) ?? pool.sessions
        (self.shard, application, needsSpare) = (shard, pool.application, shard == nil && pool.spares > 0)
        targets =
            former?.scope
            ?? ActionCheckpoint.Scope(
                sessions: Dictionary(chosen.map { ($0.shard, $0.since.milliseconds) }) { first, _ in first },
                processes: Set(chosen.map(\.report.process)).subtracting([0]),
                formerVersions: input.check.versions(in: pool).filter {
                    shard == nil || $0.key == chosen.first?.cluster?.identity
                })
        (interruptedAt, generation) = (former?.seenAt, input.generation ?? 0)
        touchedEarlier = former?.scope?.touched
        if former?.scope == nil { targets.touched = [] }
        // Nobody has watched the last moves, so they have to prove the version as repaired shards do.
        if former == nil { log.total = chosen.count } else { darkAt = input.now }
        announce(.running, &log)
        guard shard == nil else { return }
        // The crashes of the old version must neither delay the new one, nor count against it.
        if pool.firstDarkShard != nil || pool.hasOnlyClusters {
            log.orders.append(
                .ask(.release(application, shard: 0, since: WallTime(milliseconds: 0), .restart)))
        }
        guard pool.firstDarkShard != nil else { return }
        darkAt = input.now
        repairTurns = pool.lastTurn(
            of: Set(0..<(pool.size?.shards ?? 0)).subtracting(chosen.filter(\.isRunning).map(\.shard)))
        if !input.options.isForced { log.total = pool.size?.shards ?? log.total }
    }

    func contains(_ holder: ShardPool.Holder, isForced: Bool) -> Bool {
        // Nobody at a dead host would hear the request.
        if isForced, isRepairing, holder.shardState == .silent, !holder.isHung { return false }
        if holder.report.deploy?.generation ?? .max < generation { return true }
        return targets.sessions[holder.shard] == holder.since.milliseconds
            || targets.processes.contains(holder.report.process)
    }

    mutating func onMoves(of shards: Set<Int>, canary: Canary?) {
        targets.touched?.formUnion(shards)
        targets.canary = canary?.old
    }

    /// A resumed restart no longer knows its new processes by their sessions. Their hosts report each failure, though.
    func checkFailures(_ input: ActionInput) throws(Fault) {
        guard let interruptedAt, !input.options.isForced, let pool = input.pools.first else { return }
        let picture = input.check.picture
        for cluster in picture.clusters(of: pool)
        where shard.map({ cluster.block?.shards.contains($0) == true }) ?? true {
            let failures = picture.failures[cluster.identity].filter {
                !$0.wasStandby && $0.at >= interruptedAt
            }
            // Where the old process still ran, the first failure is its own.
            let wasOld = touchedEarlier?.isDisjoint(with: cluster.block?.shards ?? []) == true
            if failures.count > (wasOld ? 1 : 0) { throw .failedAgain(cluster: cluster.name) }
        }
    }

    /// Whether this shard goes before those that run. A process that is only not heard may be running well.
    func needsRepair(_ holder: ShardPool.Holder) -> Bool {
        isRepairing && !holder.isRunning && holder.state == .held
            && (holder.shardState != .silent || holder.isHung)
    }

    /// The dark shards have to prove the version. Otherwise each repetition would bring a broken one to a further shard.
    mutating func awaitsRepair(_ input: ActionInput, _ log: inout ActionLog) -> Bool {
        guard let since = darkAt, !input.options.isForced, let pool = input.pools.first else { return false }
        if let dark = pool.firstDarkShard {
            darkAt = input.now
            (log.grace, log.wait) = (repairTurns, .shards(pool.label(of: [dark]), .connect, mayForce: true))
        } else if input.now - since < input.options.firstSoak {
            log.grace = repairTurns + input.options.firstSoak
            log.wait =
                interruptedAt == nil ? .repairedShards : .shards("all shards", .soak(input.options.firstSoak))
        } else {
            darkAt = nil
            log.beginWait(at: input.now)
        }
        return true
    }

    /// Tells the mesh how far a rolling restart is.
    func announce(_ state: Rollout.State, _ log: inout ActionLog) {
        guard shard == nil else { return }
        let news: RestartState =
            switch state {
            case .running: .running
            case .done: .done
            case .cancelled: .cancelled
            case .failed: log.wait.isForRestartedSpare ? .lostSpares : .failed
            }
        log.hasChanged = true
        log.orders.append(.leadRestart(application, news))
    }
}
