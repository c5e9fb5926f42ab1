import GossipCore
import Membership

/// `GET /v1/fleets`: all fleets and clusters, with the data that Argus's format lacks.
enum FleetsDocument {
    static func render(_ picture: FleetPicture) -> JSONWriter {
        let homes = Dictionary(
            picture.members.map { ($0.record.id, $0.record.name) }, uniquingKeysWith: { first, _ in first })
        let beats = picture.lastBeats
        var document = JSONWriter(capacity: ViewDocument.capacity(for: picture) * 3 / 2)
        document.object { json in
            json.field("generated_at", picture.generatedAt)
            json.field("node", picture.status.own.name)
            json.freshness(picture.freshness)
            json.key("global")
            json.object { json in
                counts(picture.fleets.flatMap(\.clusters), &json)
                json.key("rollup")
                json.metrics(picture.global)
            }
            json.key("fleets")
            json.array { json in
                for fleet in picture.fleets {
                    json.object { json in
                        json.field("name", fleet.name)
                        counts(fleet.clusters, &json)
                        json.key("rollup")
                        json.metrics(fleet.rollup)
                        json.key("clusters")
                        json.array { json in
                            for cluster in fleet.clusters {
                                self.cluster(cluster, homes, beats, picture, &json)
                            }
                        }
                    }
                }
            }
        }
        return document
    }

    /// Pending clusters are also counted by their status.
    private static func counts(_ clusters: [FleetPicture.Cluster], _ json: inout JSONWriter) {
        json.field("clusters_up", clusters.count(where: \.isUp))
        json.field("clusters_down", clusters.count { $0.status == "down" && !$0.isRetired })
        json.field("clusters_retired", clusters.count(where: \.isRetired))
        json.field("clusters_unknown", clusters.count { $0.status == "unknown" })
        json.field("clusters_pending", clusters.count { $0.number == nil })
        json.field("clusters_total", clusters.count)
    }

    static func cluster(
        _ cluster: FleetPicture.Cluster, _ homes: [NodeID: String], _ beats: [String: WallTime],
        _ picture: FleetPicture,
        _ json: inout JSONWriter
    ) {
        json.object { json in
            json.key("number")
            if let number = cluster.number { json.number(number.value) } else { json.null() }
            json.field("pending", cluster.number == nil)
            json.field("pending_reason", cluster.number == nil ? picture.status.pendingReason.label : nil)
            json.field("identity", cluster.identity)
            json.field("fleet", cluster.fleet)
            json.field("status", cluster.status)
            json.field("down_reason", cluster.down?.label)
            json.field("retired", cluster.isRetired)
            if cluster.block != nil { json.field("phase", picture.phase(of: cluster).label) }
            json.field("since", cluster.since)
            json.field("last_seen", max(cluster.lastSeen, beats[cluster.identity] ?? cluster.lastSeen))
            json.field("home", homes[cluster.home])
            json.field("home_id", cluster.home.description)
            json.field("version", cluster.version)
            json.field("scrape_target", cluster.scrapeTarget)
            json.key("metrics")
            json.metrics(cluster.metrics)
            json.field("unreported", metrics: cluster.sources.unreported)
            json.key("shards")
            json.array { json in
                for shard in cluster.shards {
                    json.object { json in
                        json.field("shard_id", shard.id)
                        json.field("status", shard.isUp ? "up" : "down")
                        json.field("latency_seconds", shard.latencySeconds)
                    }
                }
            }
        }
    }
}
