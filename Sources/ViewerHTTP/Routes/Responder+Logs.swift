import Membership
import NIOCore
import NIOHTTP1
import Sharding

/// `POST /v1/logs`: the output of the bot's processes on all hosts. It is a POST because its cursor grows with the mesh.
extension Responder {
    func logs(_ call: Call, _ body: ByteBuffer, _ loop: any EventLoop) -> Answering {
        let path = call.target.path
        guard let calls = configuration.calls else {
            return .now(.failure(.notFound, "not found", path: path))
        }
        guard
            let fields = JSONObject(
                body.readableBytes > 0 ? Array(body.readableBytesView) : Array("{}".utf8)),
            fields.keys.isSubset(of: ["cluster", "shard", "guild", "application", "lines", "cursor"]),
            let asked = LogQuery(fields)
        else {
            let form = "the body may have application, lines, cursor, and one of cluster, shard and guild"
            return .now(.failure(.badRequest, form, path: path))
        }
        return later(loop) { [service] in
            if !service.look(at: nil) { await service.gatherMetrics(for: nil) }
            let picture = service.picture
            let pools = picture.pools.filter { asked.application == nil || asked.application == $0.name }
            if pools.isEmpty { return .failure(.notFound, "no such application", path: path) }
            var query = asked
            switch asked.subject {
            case .cluster(let name):
                guard let cluster = Self.cluster(called: name, in: picture) else {
                    return .failure(.notFound, "no such cluster", path: path)
                }
                query.subject = .cluster(cluster.identity)
            case .shard(let number) where pools.allSatisfy({ number >= $0.wishedReplicas ?? .max }):
                return .failure(.notFound, "no such shard", path: path)
            case .all, .shard, .guild: break
            }
            var merged = MergedLogs(query, picture)
            for (pool, answer) in pools.map({ ($0, calls.logs(query.json, of: $0.application)) }) {
                merged.add((try? await answer.get().json) ?? [], of: pool)
            }
            return .json(merged.document)
        }
    }
}
