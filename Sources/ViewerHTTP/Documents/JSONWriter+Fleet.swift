import GossipCore
import Membership

extension FleetPicture.Cluster {
    /// `status` under `/v1`.
    /// A bot whose node is gone may run on.
    var status: String { isUp ? "up" : down?.isOfNode == false || isRetired ? "down" : "unknown" }
}

/// Parts that several documents share.
extension JSONWriter {
    /// The nine metrics in Argus's order; an empty object if they are unknown.
    mutating func metrics(_ metrics: Metrics?) {
        object { json in
            guard let metrics else { return }
            json.field("latency_seconds", metrics.latencySeconds)
            json.field("shards_up", metrics.shardsUp)
            json.field("guilds", metrics.guilds)
            json.field("cached_users", metrics.cachedUsers)
            json.field("interactions_rate", metrics.interactionsRate)
            json.field("error_rate", metrics.errorRate)
            json.field("duration_p95_seconds", metrics.durationP95Seconds)
            json.field("ratelimits_rate", metrics.ratelimitsRate)
            json.field("uptime_seconds", metrics.uptimeSeconds)
        }
    }

    mutating func field(_ name: StaticString, metrics: MetricSet) {
        key(name)
        array { json in
            for name in metrics.names { json.string(name) }
        }
    }

    /// `unreported`: the metrics of a rollup to which no cluster adds a value.
    mutating func unreported(in fleets: [FleetPicture.Fleet]) {
        var unreported = MetricSet.all
        for cluster in fleets.lazy.flatMap(\.clusters) where cluster.isInTotals && cluster.metrics != nil {
            unreported.formIntersection(cluster.sources.unreported)
            if unreported.isEmpty { break }
        }
        field("unreported", metrics: unreported)
    }

    /// `metrics_live`, and `metrics_as_of` if the metrics are an old copy.
    mutating func freshness(_ freshness: FleetPicture.Freshness) {
        field("metrics_live", freshness.isLive)
        key("metrics_as_of")
        if case .copied(let time) = freshness { self.time(time) } else { null() }
    }

    /// A cluster in Argus's format, which has no status but `up` and `down`.
    mutating func argusCluster(_ cluster: FleetPicture.Cluster, number: ClusterNumber) {
        object { json in
            json.field("number", number.value)
            json.field("identity", cluster.identity)
            json.field("fleet", cluster.fleet)
            json.field("status", cluster.isUp ? "up" : "down")
            json.field("last_seen", python: cluster.lastSeen)
            json.key("metrics")
            json.metrics(cluster.metrics)
            json.key("shards")
            json.array { json in
                for shard in cluster.shards {
                    json.object { json in
                        json.field("shard_id", shard.id)
                        json.field("status", shard.isUp ? "up" : "down")
                        json.field("latency_seconds", shard.latencySeconds ?? 0)
                    }
                }
            }
        }
    }
}
