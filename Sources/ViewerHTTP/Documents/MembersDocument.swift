import GossipCore
import Membership
import Sharding

/// `GET /v1/members`: the nodes of the mesh, as this one sees them.
enum MembersDocument {
    static func render(_ picture: FleetPicture) -> JSONWriter {
        let (voters, admitted) = (picture.status.voting.voters, picture.status.voting.admitted)
        var clusters: [NodeID: Int] = [:]
        for cluster in picture.fleets.lazy.flatMap(\.clusters) where cluster.down == nil {
            clusters[cluster.home, default: 0] += 1
        }
        var document = JSONWriter(capacity: 64 + 400 * picture.members.count)
        document.array { json in
            for member in picture.members where member.record.state != .forgotten {
                let notice = picture.nodeNotices.notice(of: member.record)
                // A node that gives out no shards has no lease times.
                let terms = notice.flatMap { $0.applications.isEmpty ? nil : $0.terms }
                json.object { json in
                    json.field("name", member.record.name)
                    json.field("node_id", member.record.id.description)
                    json.field("address", member.record.gossip.description)
                    json.field("http", member.record.http?.description)
                    json.field("region", member.record.region)
                    json.field("version", notice?.version?.text)
                    json.field("commit", notice?.commit?.text)
                    json.key("feature_level")
                    if let notice { json.number(notice.level.number) } else { json.null() }
                    json.field("state", member.record.state.label)
                    json.field("incarnation", member.record.incarnation.number)
                    json.field("voter", voters.contains(member.record.id))
                    json.field("admitted", admitted?.contains(member.record.id) ?? true)
                    json.field("drained", notice?.isDrained == true)
                    json.field("clusters", clusters[member.record.id] ?? 0)
                    json.field("since", member.sinceWall)
                    json.field("rtt_seconds", member.roundTrip?.seconds)
                    json.field("max_seconds", terms?.promise.seconds)
                    json.field("lease_grace", terms?.grace.seconds)
                    json.key("group_keys")
                    if let notice {
                        json.array { json in
                            for hint in notice.keys { json.string(hint.description) }
                        }
                    } else {
                        json.null()
                    }
                }
            }
        }
        return document
    }
}

extension MemberState {
    /// The state in `/v1/members`, `/v1/status` and `/metrics`.
    var label: String {
        switch self {
        case .alive: "alive"
        case .suspect: "suspect"
        case .dead: "dead"
        case .left: "left"
        case .forgotten: "forgotten"
        }
    }

    /// The states that documents list.
    static let shown: [MemberState] = [.alive, .suspect, .dead, .left]
}
