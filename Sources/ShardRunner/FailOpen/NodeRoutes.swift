import GossipCore
import Membership

/// Chooses the node that a host asks: its own, or another that it has heard of while its own is of no use (docs/internals/fail-open.md).
struct NodeRoutes: Sendable {
    /// A node that only restarts is back by then.
    private static let patience = Instant.Span.seconds(2)

    /// nil for its own node.
    private(set) var peer: String?
    private var peers: [String] = []
    private var failsSince: Instant?
    private var probeAt = Instant.zero

    /// - Parameter mayLeave: false if no other node could do better.
    mutating func take(_ replies: [NodeReply], _ news: NodeNews?, mayLeave: Bool, at now: Instant) {
        if let news, news.facts.hasMajority {
            if news.origin != .peer { (peer, peers, failsSince) = (nil, news.facts.peers, nil) }
            return
        }
        // A turn is refused for many reasons.
        guard mayLeave, let reply = replies.first, reply.call.peer == peer, reply.call.hostRequest != nil,
            case .refused(let refusal) = reply.answer, refusal.isOfNode || peer != nil
        else { return }
        failsSince = failsSince ?? reply.call.madeAt
        guard now - (failsSince ?? now) >= Self.patience else { return }
        peer = peer == nil ? peers.first : peers.drop { $0 != peer }.dropFirst().first
    }

    /// An empty exchange shows when its own node works again.
    mutating func probe(at now: Instant, _ outbox: inout HostOutbox) {
        guard peer != nil, now >= probeAt else { return }
        probeAt = now.nextMultiple(of: .seconds(1))
        outbox.effects.append(.exchange(NodeExchange()))
    }
}
