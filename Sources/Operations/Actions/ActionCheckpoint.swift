package import GossipCore
import Membership
import Sharding

/// What a node stores of a restart, an evacuation or a rebalance, to resume it after its own restart (docs/reference/actions.md). The
/// agent writes it as JSON, so the names of the fields are a stored format. Times are milliseconds.
package struct ActionCheckpoint: Codable, Equatable, Sendable {
    /// The processes that a restart has to replace.
    struct Scope: Codable, Equatable, Sendable {
        /// When the session of each shard began.
        var sessions: [Int: UInt64]
        var processes: Set<UInt32>
        /// By the identity of the cluster.
        var formerVersions: [String: String]
        /// The shards that may have a new process; nil in a checkpoint of 0.7.0.
        var touched: Set<Int>?
        var canary: Canary.OldProcess?
    }

    /// `ActionTicket.Kind`.
    private var kind: UInt8
    private var application: String?
    private var shard: Int?
    private var timeout: UInt32
    private var soak: UInt32
    private var isForced: Bool
    private var allowsStandbys: Bool
    private var parallel: UInt32?
    private var started: UInt64
    private var seen: UInt64
    private var steps: [String]
    private var done: UInt16
    private var total: UInt16
    private var hasChanged: Bool
    /// nil in a checkpoint of 0.6.0.
    private var movedPools: [String]?
    /// nil until a restart has had its turn.
    var scope: Scope?
    /// nil unless it is a deploy that has begun under 0.8.0 or later.
    var generation: Int?
    private var deployID: String?

    /// It differs from the former one at least this often, and so tells when its node has stopped.
    private static let period: UInt64 = 5_000

    init(
        _ goal: Rollout.Goal, _ options: Rollout.Options, _ log: ActionLog, scope: Scope?,
        startedAt: WallTime, at wall: WallTime
    ) {
        func milliseconds(_ span: Instant.Span) -> UInt32 { UInt32(clamping: span.nanoseconds / 1_000_000) }
        (kind, application, self.scope) = (goal.kind.rawValue, goal.application, scope)
        if case .restart(_, let number) = goal { shard = number } else { shard = nil }
        (timeout, soak) = (milliseconds(options.timeout), milliseconds(options.soak))
        (isForced, allowsStandbys) = (options.isForced, options.allowsStandbys)
        parallel = options.parallel.map(UInt32.init(clamping:))
        deployID = options.deployID
        started = startedAt.milliseconds
        seen = max(wall.milliseconds / Self.period * Self.period, started)
        (steps, hasChanged, movedPools) = (log.steps, log.hasChanged, log.movedPools.sorted())
        (done, total) = (UInt16(clamping: log.done), UInt16(clamping: log.total))
    }

    package var startedAt: WallTime { WallTime(milliseconds: started) }
    var seenAt: WallTime { WallTime(milliseconds: seen) }

    /// nil for a kind that this release does not resume.
    var goal: Rollout.Goal? {
        switch ActionTicket.Kind(rawValue: kind) {
        case .restart: application.map { .restart(application: $0, shard: shard) }
        case .rebalance: application.map { .rebalance(application: $0) }
        case .evacuation: .evacuate
        case .drain, .leave, .resize, nil: nil
        }
    }

    var options: Rollout.Options {
        var options = Rollout.Options()
        (options.timeout, options.soak) = (.milliseconds(Int(timeout)), .milliseconds(Int(soak)))
        (options.isForced, options.allowsStandbys) = (isForced, allowsStandbys)
        options.parallel = parallel.map { Int($0) }
        options.deployID = deployID
        return options
    }

    func log(at now: Instant) -> ActionLog {
        var log = ActionLog(at: now)
        (log.steps, log.done, log.total, log.hasChanged) = (
            steps, Int(min(done, total)), Int(total), hasChanged
        )
        log.movedPools = Set(movedPools ?? [])
        return log
    }

    /// Whether its node was away for so long that the operator no longer expects the action to go on.
    func isExpired(at wall: WallTime) -> Bool { wall.age(of: seenAt) > UInt64(timeout) + Self.period }
}
