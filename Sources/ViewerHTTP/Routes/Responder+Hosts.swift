import Membership
import NIOCore
import NIOHTTP1
import Sharding

/// `POST /beat` for a whole host: `exec` claims, renews and reports its clusters (docs/clusters.md, The exchange).
extension Responder {
    func host(_ call: Call, _ body: ByteBuffer, _ loop: any EventLoop) -> Answering {
        guard let message = HostMessage(encoded: Array(body.readableBytesView)) else {
            return .now(.detail("the body is no message of a host", .badRequest))
        }
        if message.looks { _ = service.look(at: nil) }
        // A new cluster could take a number that is about to be imported. The host reports again in 5 s.
        if !service.isImporting, !message.clusters.isEmpty || !message.startedAs.isEmpty {
            service.tell(.host(call.bots, message))
        } else if !message.failures.isEmpty {
            // The host does not repeat them after this answer.
            var failures = HostMessage()
            failures.failures = message.failures
            service.tell(.host(call.bots, failures))
        }
        let requests = message.shardRequests(
            of: call.bots, HostFacts(service.picture, call.bots),
            offersShortLeases: configuration.offersShortLeases)
        return later(loop) {
            [service, lifelines = configuration.lifelines, listener = configuration.listener] in
            var answers = [ShardAnswer?](repeating: nil, count: requests.count)
            await withTaskGroup(of: (Int, ShardAnswer?).self) { group in
                for case (let index, let request?) in requests.enumerated() {
                    group.addTask { (index, await service.shard(request)) }
                }
                for await (index, answer) in group { answers[index] = answer }
            }
            var reply = HostReply(to: message, HostFacts(service.picture, call.bots), answers) {
                lifelines?.offer(for: $0, of: call.bots)
            }
            reply.facts.listener = listener
            return Reply(
                status: .ok, headers: [("Content-Type", HostMessage.contentType)],
                body: ByteBuffer(bytes: reply.encoded),
                onUnread: { [answers] in
                    for request in HostReply.undoing(answers, of: call.bots) {
                        Task { await service.shard(request) }
                    }
                })
        }
    }
}
