import GossipCore
import Membership
import Operations

/// `GET /v1/overview`: a summary of the mesh with what is wrong, the fleets and the latest events. Its size does not grow
/// with the number of clusters.
enum OverviewDocument {
    private static let elsewhereMax = 8
    private static let eventsMax = 12

    static func render(
        _ chronicle: Chronicle, _ configuration: ViewerConfiguration, isIngestTokenNeeded: Bool
    ) -> JSONWriter {
        let observation = chronicle.observation
        let picture = observation.picture
        var all = ClusterStates()
        let suspects = picture.suspects
        var document = JSONWriter(capacity: 16 << 10)
        document.object { json in
            node(picture, chronicle, configuration, &json)
            json.field("ingest_token_needed", isIngestTokenNeeded)
            json.judgement(observation.judgement)
            json.freshness(picture.freshness)
            json.upgrade(picture)
            Deprecated.overviewFields(observation, &json)
            json.key("fleets")
            json.array { json in
                for fleet in picture.fleets {
                    var states = ClusterStates()
                    for cluster in fleet.clusters {
                        states.count(cluster, suspects: suspects, phases: picture.phases)
                    }
                    all = all + states
                    json.object { json in
                        json.field("name", fleet.name)
                        json.states(states)
                        json.key("rollup")
                        json.metrics(fleet.rollup)
                        json.unreported(in: [fleet])
                    }
                }
            }
            json.key("global")
            json.object { json in
                json.states(all)
                json.key("rollup")
                json.metrics(picture.global)
                json.unreported(in: picture.fleets)
                json.key("trend")
                json.trend(picture.trend)
            }
            json.key("pools")
            json.array { json in
                for pool in picture.pools {
                    json.object { $0.poolSummary(pool) }
                }
            }
            json.key("actions")
            json.array { json in
                for action in AnnouncedAction.all(in: picture) { json.object { action.write(to: &$0) } }
            }
            json.key("events")
            json.array { json in
                for event in events(chronicle, picture) { json.event(event) }
            }
        }
        return document
    }

    /// The shards of `exec`'s clusters would crowd out the events of their hosts.
    private static func events(_ chronicle: Chronicle, _ picture: FleetPicture) -> [PageEvent] {
        let hosted = picture.pools.filter { !picture.clusters(of: $0).isEmpty }.map(\.name)
        let events = chronicle.latest(hosted.isEmpty ? eventsMax : 100 * eventsMax).filter {
            if case .shard(let shard, _) = $0.news { !hosted.contains(shard.application) } else { true }
        }
        return Array(events.prefix(eventsMax))
    }

    private static func node(
        _ picture: FleetPicture, _ chronicle: Chronicle, _ configuration: ViewerConfiguration,
        _ json: inout JSONWriter
    ) {
        let status = picture.status
        json.field("generated_at", picture.generatedAt)
        json.field("cursor", chronicle.cursor(picture.version))
        json.field("node", status.own.name)
        json.field("region", status.own.region)
        json.field("version", configuration.version)
        json.field("started_at", status.startedAt)
        json.field("heartbeat_interval", configuration.heartbeatInterval)
        json.field("synchronised", status.isSynchronised)
        json.majority(status, configuration)
        json.key("members")
        json.object { json in
            for state in MemberState.shown {
                json.key(text: state.label)
                json.number(picture.count(of: state))
            }
        }
        // Other nodes, for links in case this one fails.
        json.key("elsewhere")
        json.array { json in
            let others = picture.members.lazy.filter {
                $0.record.id != status.own.id && $0.record.state == .alive && $0.record.http != nil
            }
            for member in others.prefix(elsewhereMax) {
                json.object { json in
                    json.field("name", member.record.name)
                    json.field("region", member.record.region)
                    json.field("http", member.record.http?.description)
                }
            }
        }
    }
}
