import Membership
import Sharding

extension NodeMetrics {
    /// The shard pools by application. Unknown values are left out, because an autoscaler would act on a zero.
    static func shards(_ pools: [ShardPool], hasMajority: Bool, _ text: inout PrometheusText) {
        // Without a majority, leases really end as the last copy says.
        let current = pools.filter { $0.source != .stale || !hasMajority }
        gauge("rollcall_pool_size", "Shards of the pool.", pools, &text) { $0.size?.shards }
        text.family("rollcall_shards", .gauge, "Shards by application and state, as this node sees them.")
        for pool in current where pool.size != nil || !pool.holders.isEmpty {
            for (state, count) in PoolTally(pool).byState {
                text.sample(
                    "rollcall_shards",
                    [("application", pool.name), ("state", state.description), mesh], count)
            }
        }
        text.family("rollcall_shard_states", .gauge, "Shards by the state of their connection to Discord.")
        for pool in current where pool.size != nil {
            for (state, count) in pool.states {
                text.sample(
                    "rollcall_shard_states", [("application", pool.name), ("state", state.rawValue), mesh],
                    count)
            }
        }
        gauge("rollcall_stopped", "1 for each bot that an operator has stopped.", pools, &text) {
            $0.stop.isStopped ? 1 : nil
        }
        gauge("rollcall_identifies", "Discord's limit of identifies per day.", pools, &text) {
            $0.budget?.total
        }
        gauge("rollcall_identifies_left", "Identifies left today.", pools, &text) {
            $0.budget?.left
        }
        gauge("rollcall_wished_replicas", "Bots that should run, if each runs one shard.", pools, &text) {
            $0.wishedReplicas
        }
        gauge("rollcall_wished_shards", "Shards that the pool should have.", pools, &text) { $0.wishedShards }
        gauge("rollcall_pool_should_grow", "Whether the pool should have more shards.", pools, &text) {
            $0.size == nil ? nil : $0.shouldGrow ? 1 : 0
        }
        gauge(
            "rollcall_largest_guilds", "Guilds on the fullest shard; Discord allows 2,500.", pools, &text
        ) {
            PoolTally($0).largestGuildCount
        }
        Deprecated.metrics(pools, &text)
        text.family(
            "rollcall_largest_latency_seconds", .gauge, "Latency of the slowest shard, as its bot reports it."
        )
        for pool in pools {
            guard let latency = pool.holders.compactMap(\.report.latency).max() else { continue }
            text.sample(
                "rollcall_largest_latency_seconds", [("application", pool.name), mesh],
                Double(latency) / 1_000_000)
        }
    }

    static func gauge(
        _ name: String, _ help: String, _ pools: [ShardPool], _ text: inout PrometheusText,
        _ value: (ShardPool) -> (some FixedWidthInteger)?
    ) {
        text.family(name, .gauge, help)
        for pool in pools {
            if let value = value(pool) {
                text.sample(name, [("application", pool.name), mesh], value)
            }
        }
    }
}
