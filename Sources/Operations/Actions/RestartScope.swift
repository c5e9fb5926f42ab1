import GossipCore
import Membership
import Sharding

/// The sessions that a restart has to end, and whether dark shards have to be repaired first.
struct RestartScope: Sendable {
    /// nil in a rolling restart.
    let shard: Int?
    let needsSpare: Bool
    /// By the identity of the cluster.
    let formerVersions: [String: String]
    private let application: ApplicationID
    private let sessions: [Int: WallTime]
    private let processes: Set<UInt32>
    /// When a rolling restart that began with a dark shard has last seen one; nil once all have stayed up.
    private var darkAt: Instant?
    /// How long the shards that were dark then may have to wait for their turns.
    private var repairTurns = Instant.Span.zero

    var isRepairing: Bool { darkAt != nil }

    init(shard: Int?, of pool: ShardPool, _ input: ActionInput, _ log: inout ActionLog) {
        let chosen = pool.sessions.first { $0.shard == shard }.map(pool.shards(ofProcessOf:)) ?? pool.sessions
        (self.shard, application, needsSpare) = (shard, pool.application, shard == nil && pool.spares > 0)
        sessions = Dictionary(chosen.map { ($0.shard, $0.since) }) { first, _ in first }
        processes = Set(chosen.map(\.report.process)).subtracting([0])
        formerVersions = input.check.versions(in: pool).filter {
            shard == nil || $0.key == chosen.first?.cluster?.identity
        }
        log.total = chosen.count
        announce(.running, &log)
        guard shard == nil, pool.firstDarkShard != nil else { return }
        darkAt = input.now
        repairTurns = pool.lastTurn(
            of: Set(0..<(pool.size?.shards ?? 0)).subtracting(chosen.filter(\.isRunning).map(\.shard)))
        if !input.options.isForced { log.total = pool.size?.shards ?? log.total }
        log.orders.append(.ask(.release(application, shard: 0, since: WallTime(milliseconds: 0), .restart)))
    }

    func contains(_ holder: ShardPool.Holder, isForced: Bool) -> Bool {
        // Nobody at a dead host would hear the request.
        if isForced, isRepairing, holder.shardState == .silent, !holder.isHung { return false }
        return sessions[holder.shard] == holder.since || processes.contains(holder.report.process)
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
            (log.grace, log.wait) = (repairTurns, .shards(pool.name(of: [dark]), .connect, mayForce: true))
        } else if input.now - since < input.options.firstSoak {
            (log.grace, log.wait) = (repairTurns + input.options.firstSoak, .repairedShards)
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
