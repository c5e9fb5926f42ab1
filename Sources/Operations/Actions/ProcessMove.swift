import GossipCore
import Membership
import Sharding

/// One process that gives up its shards, until their next bots have stayed up.
struct ProcessMove: Sendable {
    enum Way: Equatable {
        /// The bot stops before the next one starts.
        case stop
        case standby(at: NodeID)
    }

    enum Stage: Equatable {
        /// The bot still has its shards.
        case asking
        /// The same, and the room that the pool shows no longer includes the standby's.
        case standingBy
        case connecting
        case soaking(since: Instant)
        case done
    }

    /// The session that requests name.
    let holder: ShardPool.Holder
    /// All that are known to belong to the process.
    let shards: [Int]
    let way: Way
    /// nil if no bot is expected to take the shards.
    let soak: Instant.Span?
    let beganAt: Instant
    /// Shards that have moved before, and may go along.
    let excused: [Int]
    let hadFatalCode: Bool
    var stage = Stage.asking { willSet { precondition(stage != .done, "a move ends once") } }
    var isCanary = false
    var askedAt: Instant?
    /// The node of the last bot on the shard that is awaited, or that has failed.
    var lastHome: String?

    var hasLeft: Bool { stage != .asking && stage != .standingBy }

    /// The node of the standby that has yet to take over.
    var standbyNode: NodeID? { if case .standby(let node) = way, !hasLeft { node } else { nil } }

    func clues(in pool: ShardPool, _ check: StepCheck) -> [Clue] {
        if let standbyNode {
            return [
                .standby(
                    node: check.name(of: standbyNode),
                    cluster: holder.cluster.map { pool.clusterName(of: [holder]) ?? $0.identity }),
                .output(of: holder.hostedIdentity),
            ]
        }
        return (hasLeft ? [] : [.leaving(pool.label(of: [holder]))])
            + (lastHome.map { [.lastBot(node: $0)] } ?? [])
    }

    /// The pool tells only the sum of all standbys, so the figure of guilds is left out beside others.
    func standbyStep(_ summary: StandbySummary) -> Wait.Step {
        if summary.count < shards.count { return .standbyStart }
        if summary.ready == summary.count { return .switchOver }
        let isAlone = summary.count == shards.count
        return isAlone && summary.loadingGuilds > 1
            ? .standbyLoad(guilds: summary.loadingGuilds) : .standbyReady
    }

    /// Why a shard that has lost its former bot will not come back by itself.
    func fault(of shard: Int, _ holder: ShardPool.Holder?, in pool: ShardPool) -> Fault? {
        var code = holder?.closeCode
        // A refused bot usually exits at once, and then only the pool remembers the code.
        if code == nil, !hadFatalCode, let fatal = pool.health.fatalCode,
            !pool.holders.contains(where: { $0.closeCode == fatal })
        {
            code = fatal
        }
        if let code, code.isFatal { return .closed(pool.label(of: [shard]), code) }
        return pool.health.loops.contains { $0.shard == shard } ? .crashLoop(pool.label(of: [shard])) : nil
    }
}
