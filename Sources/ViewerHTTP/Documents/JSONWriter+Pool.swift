import GossipCore
import Membership
import Operations
import Sharding

/// The summary of a shard pool.
extension JSONWriter {
    /// All members of a pool's object except its shards.
    mutating func poolSummary(_ pool: ShardPool) {
        let tally = PoolTally(pool)
        field("name", pool.name)
        if pool.source == .stale { field("is_stale", true) }
        if pool.stop.isStopped { field("stopped", true) }
        key("total_shards")
        number(pool.size?.shards)
        key("max_concurrency")
        number(pool.size?.buckets)
        field("source", pool.size.map { $0.source == .setting ? "setting" : "discord" })
        key("configured_shards")
        number(pool.configuredShards)
        key("resize")
        if let resize = pool.resize {
            object { json in
                json.field("former_shards", resize.formerShards)
                json.field("moved_shards", resize.movedShards)
                json.field("missing_bots", resize.missingBots)
                json.field("unable_bots", resize.unableBots)
                json.field("stall", pool.health.stall?.explanation.plain)
            }
        } else {
            null()
        }
        key("recommended_shards")
        number(pool.discord?.recommendedShards)
        key("wished_shards")
        number(pool.wishedShards)
        field("should_grow", pool.shouldGrow)
        key("largest_guild_count")
        number(tally.largestGuildCount)
        field("was_used", pool.wasUsed)
        key("guilds")
        number(tally.guilds)
        key("latency_seconds")
        if let latency = tally.latencySeconds { figure(latency) } else { null() }
        key("identify")
        if let budget = pool.budget {
            object { json in
                json.field("total", budget.total)
                json.field("left", budget.left)
                json.field("reset_at", budget.resetAt)
                if pool.discord == nil { json.field("assumed", true) }
            }
        } else {
            null()
        }
        field("spares", pool.spares)
        let standbys = pool.health.standbys
        if standbys.count > 0 {
            key("standbys")
            object { json in
                json.field("shards", standbys.count)
                json.field("ready_shards", standbys.ready)
            }
        }
        if standbys.loadingGuilds > 0 { field("loading_guilds", standbys.loadingGuilds) }
        field("restart_led_by", pool.restart?.leader)
        key("counts")
        object { json in
            for (state, count) in tally.byState { json.field(state, count) }
        }
        key("states")
        object { json in
            for (state, count) in pool.states {
                json.key(text: state.rawValue)
                json.number(count)
            }
        }
    }

    /// The member `progress`, while the pool starts, restarts or changes its size.
    mutating func progress(of pool: ShardPool) {
        guard let progress = PoolProgress(pool) else { return }
        key("progress")
        object { json in
            json.field("kind", progress.kind.rawValue)
            json.field("done", progress.done)
            json.field("total", progress.total)
            if let left = progress.timeLeft { json.field("seconds_left", Int(left.seconds)) }
        }
    }

    /// A nil becomes `null`.
    private mutating func number(_ value: (some FixedWidthInteger)?) {
        if let value { number(value) } else { null() }
    }
}
