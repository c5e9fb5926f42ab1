import Membership
import NIOCore
import NIOHTTP1
import Sharding

/// `POST /beat` for a whole host: `exec` claims, renews and reports its clusters (docs/internals/clusters.md, The exchange).
extension Responder {
    func host(_ call: Call, _ body: ByteBuffer, _ loop: any EventLoop) -> Answering {
        guard let message = HostMessage(encoded: Array(body.readableBytesView)) else {
            return .now(.detail("the body is no message of a host", .badRequest))
        }

        // A new cluster could take a number that is about to be imported. The host reports again in 5 s.
        var news = message
        if service.isImporting { (news.clusters, news.startedAs) = ([], "") }
        if news.hasNews { service.tell(.host(call.bots, news)) }
        let requests = message.shardRequests(
            of: call.bots, HostFacts(service.picture, call.bots),
            offersShortLeases: configuration.offersShortLeases)
        let peerKey = configuration.peers.map { PeerKey(for: call.bots, $0.keyring()) }
        return later(loop) {
            [service, lifelines = configuration.lifelines, listener = configuration.listener] in
            var given = await service.shards(requests.compactMap(\.self))[...]
            let answers = requests.map { $0.flatMap { _ in given.popFirst() } }
            var reply = HostReply(to: message, HostFacts(service.picture, call.bots), answers) {
                lifelines?.offer(for: $0, of: call.bots)
            }
            (reply.facts.listener, reply.peerKey) = (listener, peerKey)
            return Reply(
                status: .ok, headers: [("Content-Type", HostMessage.contentType)],
                body: ByteBuffer(bytes: reply.encoded),
                onUnread: {
                    let undoing = HostReply.undoing(answers, of: call.bots)
                    Task { await service.shards(undoing) }
                })
        }
    }
}
