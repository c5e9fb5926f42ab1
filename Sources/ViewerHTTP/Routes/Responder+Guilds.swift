import Membership
import NIOHTTP1

/// `GET /v1/guild`: where each application serves a guild.
extension Responder {
    func guild(_ call: Call) -> Reply {
        guard let id = call.target.first("id").flatMap({ UInt64($0) }) else {
            return .failure(.badRequest, "id must be the number of a guild", path: call.target.path)
        }
        let picture = service.picture
        var document = JSONWriter()
        document.object { json in
            json.field("generated_at", picture.generatedAt)
            // As text, because JavaScript would round it.
            json.field("guild_id", String(id))
            json.key("applications")
            json.array { json in
                for pool in picture.pools {
                    guard let place = GuildPlace(of: id, in: pool, picture) else { continue }
                    json.object { json in
                        json.field("name", pool.name)
                        json.field("status", place.status.rawValue)
                        json.field("shard_id", place.shard)
                        json.field("node", place.node)
                        guard let cluster = place.cluster else { return }
                        json.key("cluster")
                        json.object { $0.program(of: cluster, in: picture, failures: 1) }
                    }
                }
            }
        }
        return .json(document, more: gate.corsHeaders(call.head))
    }
}
