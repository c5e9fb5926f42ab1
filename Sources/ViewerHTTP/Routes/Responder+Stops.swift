import GossipCore
import Membership
import NIOCore
import NIOHTTP1
import Operations

/// The routes of `member-agent stop` and `resume`. All three answer with the state of the stop.
extension Responder {
    func stop(_ call: Call, _ loop: any EventLoop) -> Answering {
        let (path, name) = (call.target.path, call.name)
        let wanted = call.route == .stopState ? nil : call.route == .stop
        return later(loop) { [service] in
            await service.gatherMetrics(for: nil)
            guard let pool = service.picture.pools.first(where: { $0.name == name }) else {
                return .failure(.notFound, "this node has no such application", path: path)
            }
            if let wanted, wanted != pool.stop.isStopped {
                if wanted, let reason = StopProgress.objection(to: pool, service.picture) {
                    return .failure(.conflict, reason, path: path)
                }
                service.tell(.stop(pool.application, isStopped: wanted))
            }
            for _ in 0..<50 {
                let picture = service.picture
                if let pool = picture.pools.first(where: { $0.name == name }),
                    wanted == nil || wanted == pool.stop.isStopped
                {
                    return .json(Self.document(of: pool, picture))
                }
                try? await Task.sleep(for: .milliseconds(100))
            }
            return .failure(
                .serviceUnavailable, "the node has not recorded that yet: retry later", path: path,
                more: [("Retry-After", "5")])
        }
    }

    private static func document(of pool: ShardPool, _ picture: FleetPicture) -> JSONWriter {
        var document = JSONWriter(capacity: 256)
        document.object { json in
            json.field("application", pool.name)
            json.field("stopped", pool.stop.isStopped)
            json.key("unconfirmed")
            json.array { json in
                for host in StopProgress(pool, picture).unconfirmed {
                    json.object { json in
                        json.field("host", host.name)
                        json.field("reason", host.reason.rawValue)
                    }
                }
            }
        }
        return document
    }
}
