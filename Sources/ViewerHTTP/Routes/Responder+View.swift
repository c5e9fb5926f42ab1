import Operations
import GossipCore
import Membership
import NIOCore
import NIOHTTP1
import Sharding

/// The documents of the web view. They are written for each request, and not on the event loops, since the largest take
/// milliseconds.
extension Responder {
    func overview(_ call: Call, _ loop: any EventLoop) -> Answering {
        looking(at: .all, call, loop) {
            rendered(call, loop) { [chronicle, configuration, gate, service] in
                // So `doctor` sees a change that was answered just before.
                chronicle.observe(service.assessment)
                return OverviewDocument.render(
                    chronicle, configuration, isIngestTokenNeeded: gate.isIngestGated)
            }
        }
    }

    func fleet(_ call: Call, _ loop: any EventLoop) -> Answering {
        guard let name = call.target.first("name").flatMap({ FleetName($0) }) else {
            return .now(.failure(.badRequest, "name required", path: call.target.path))
        }
        let since = call.target.first("since").flatMap { chronicle.version(of: $0) }
        return looking(at: .fleet(name), call, loop) {
            rendered(call, loop) { [chronicle] in FleetDocument.render(chronicle, name, since: since) }
        }
    }

    func oneCluster(_ call: Call, _ loop: any EventLoop) -> Answering {
        guard let identity = call.target.first("identity").flatMap({ ClusterIdentity($0) }) else {
            return .now(.failure(.badRequest, "identity required", path: call.target.path))
        }
        let isOperator = mayReadOutput(call.head, call.target)
        return looking(at: .cluster(identity), call, loop) {
            rendered(call, loop) { [chronicle] in
                ClusterDocument.render(chronicle, identity, mayReadOutput: isOperator)
            }
        }
    }

    /// Answers `/v1/shards`. The complete document is shared by all readers; with `since` it is written for each.
    func shards(_ call: Call, _ loop: any EventLoop) -> Answering {
        guard let since = call.target.first("since").flatMap({ chronicle.version(of: $0) }) else {
            return tagged(.shards, call, loop)
        }
        return rendered(call, loop) { [chronicle] in
            let observation = chronicle.observation
            return ShardsDocument.render(
                observation, cursor: chronicle.cursor(observation.picture.version), since: since)
        }
    }

    /// Answers `/v1/scale`: how many bots an autoscaler should run.
    func scale(_ call: Call) -> Reply {
        let path = call.target.path
        let picture = service.picture
        let name = call.target.first("application") ?? ShardApplication.defaultName
        guard let pool = picture.pools.first(where: { $0.name == name }) else {
            return .failure(.notFound, "this node has no such application", path: path)
        }
        // An autoscaler stops bots if the number is too low.
        guard picture.status.hasMajority, let shards = pool.size?.shards else {
            return .failure(
                .serviceUnavailable, "the number of shards is not known now: retry later", path: path,
                more: [("Retry-After", "5")])
        }
        var document = JSONWriter(capacity: 96)
        document.object { json in
            json.field("wished_replicas", pool.wishedReplicas ?? shards)
            json.field("wished_shards", pool.wishedShards ?? shards)
            if let hosts = ScaleTarget.hosts(of: pool, in: picture) { json.field("wished_hosts", hosts) }
            json.field("shards", shards)
            json.field("held", PoolTally(pool).held)
        }
        return .json(document)
    }

    func shardStatus(_ call: Call, _ loop: any EventLoop) -> Answering {
        if call.bots == ShardGate.defaultApplication { return tagged(.shardStatus, call, loop) }
        return rendered(call, loop) { [service] in ShardStatusDocument.render(service.picture, call.bots) }
    }

    private func rendered(
        _ call: Call, _ loop: any EventLoop, _ render: @escaping @Sendable () -> JSONWriter?
    ) -> Answering {
        let more = gate.corsHeaders(call.head)
        let coding = ContentCoding(acceptedBy: call.head.headers)
        let path = call.target.path
        return later(loop) {
            guard let document = render() else { return .failure(.notFound, "not found", path: path) }
            return .json(document, coding, more: more)
        }
    }
}

extension Reply {
    static func json(
        _ document: JSONWriter, _ coding: ContentCoding, more: [(name: String, value: String)]
    ) -> Reply {
        let more = more + [("Vary", "Accept-Encoding")]
        guard coding == .gzip, let small = Gzip.compress(document.bytes) else {
            return .json(document, more: more)
        }
        return Reply(
            status: .ok,
            headers: [("Content-Type", "application/json; charset=utf-8"), ("Content-Encoding", "gzip")]
                + SecurityHeaders.live + more,
            body: ByteBuffer(bytes: small))
    }
}
