import Membership
import Sharding

/// Counts the shards of a pool by state, in one pass.
struct PoolTally {
    var held = 0
    var grace = 0
    var lost = 0
    /// Shards without a session; 0 if the size is unknown.
    var free = 0
    /// Guilds on the fullest shard; nil if no bot reports them.
    var largestGuildCount: UInt64?
    /// The guilds of the shards that run, and the latency of the slowest; nil if none reports them.
    var guilds: UInt64?
    var latencySeconds: Double?

    init(_ pool: ShardPool) {
        var taken = 0
        let size = pool.size?.shards ?? 0
        // By index, because copying a holder costs more than reading it.
        for place in pool.holders.indices {
            switch pool.holders[place].state {
            case .held: held += 1
            case .grace: grace += 1
            case .lost: lost += 1
            }
            if pool.holders[place].shard < size { taken += 1 }
            if pool.holders[place].isRunning { add(pool.holders[place].report) }
            if let guilds = pool.holders[place].report.guilds {
                largestGuildCount = max(largestGuildCount ?? 0, guilds)
            }
        }
        free = size - taken
    }

    private mutating func add(_ report: SessionReport) {
        if let more = report.guilds {
            let (sum, overflow) = (guilds ?? 0).addingReportingOverflow(more)
            guilds = overflow ? .max : sum
        }
        if let latency = report.latencySeconds { latencySeconds = max(latencySeconds ?? 0, latency) }
    }

    /// The counts with the names of the states in documents and metrics.
    var byState: KeyValuePairs<StaticString, Int> {
        ["held": held, "grace": grace, "lost": lost, "free": free]
    }
}
