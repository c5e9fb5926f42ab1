import AgentClient
import GossipCore
import GossipRuntime
package import Membership
import NIOCore
import NIOHTTP1
package import ShardRunner
import Sharding
import Synchronization

/// The requests of a whole host (docs/internals/clusters.md, The exchange).
extension ShardClient: NodeLink {
    package var chosenAddress: String { choice.peer.withLock { $0 } ?? String(chosenNode) }

    package func send(_ exchange: NodeExchange) async -> Host.Event {
        if !exchange.calls.isEmpty { choice.peer.withLock { $0 = exchange.peer } }
        return await towards(exchange.peer).deliver(exchange)
    }

    private func deliver(_ exchange: NodeExchange) async -> Host.Event {
        let isClaim = exchange.calls.contains(where: \.request.isClaim)
        if isClaim { await returnIfDue() }
        let (place, sentAt) = (chosenNode, Clocks.monotonic())
        if place != 0 { probeFirstNode(with: exchange.message) }
        do {
            let (reply, isLocal) = (
                try await send(exchange.message, to: nodes[place]), nodes[place].endpoint.isLoopback
            )
            if exchange.peer == nil { choice.peerKey.withLock { $0 = reply.peerKey } }
            let isDrained = isClaim && isLocal && reply.facts.isDrained
            if !reply.items.isEmpty, reply.items.allSatisfy(\.answer.isUnavailable), !isDrained {
                leave(place)
            }
            let isOwn =
                isLocal && nodes.count == 1
                && reply.facts.listener == ThisHost.listener(port: nodes[0].endpoint.port)
            return exchange.event(for: reply, sentAt: sentAt, isLocal: isLocal, isOwn: isOwn)
        } catch {
            if error.status == 422 { return await sendSingly(exchange) }
            if error.isOfNode { leave(place) }
            return exchange.event(for: error)
        }
    }

    private func send(_ message: HostMessage, to node: NodeClient) async throws(ShardRefusal) -> HostReply {
        let request = HTTPRequest(
            method: .POST, path: "/beat", headers: ["Content-Type": HostMessage.contentType],
            body: message.encoded)
        let (answer, _) = try await send(
            request, to: node, within: .nanoseconds(NodeExchange.timeout.nanoseconds))
        guard let reply = HostReply(encoded: answer.body) else { throw .unexpected }
        return reply
    }

    /// A copy of one beat shows when the preferred node works again, without risking the leases.
    private func probeFirstNode(with message: HostMessage) {
        guard let beat = message.requests.first, case .beat = beat else { return }
        Task {
            var probe = HostMessage()
            probe.requests = [beat]
            guard case .renewed = try? await send(probe, to: nodes[0]).items.first?.answer else { return }
            choice.place.store(0, ordering: .relaxed)
        }
    }

    /// For a node of an earlier release, which keeps the leases but shows no clusters.
    private func sendSingly(_ exchange: NodeExchange) async -> Host.Event {
        let replies = await withTaskGroup(of: NodeReply.self) { group in
            for call in exchange.calls { group.addTask { await ask(call) } }
            return await group.reduce(into: []) { $0.append($1) }
        }
        guard
            exchange.calls.allSatisfy(\.request.isClaim) || exchange.calls.contains(where: { $0.ticket != 0 })
        else { return .replies(replies, nil) }
        // Without a snapshot, nothing is registered.
        let facts = await place(
            JSONWriter.document { $0.field("identity", "exec") },
            query: exchange.message.looks ? "look=yes" : "")
        return .replies(
            replies,
            NodeNews(
                facts ?? HostFacts(fleet: "", nodes: 1, heartbeatSeconds: 15, shards: nil),
                from: exchange.peer == nil ? .named : .peer))
    }

    package func report(_ body: [UInt8], fleet: String?) async -> HostFacts? {
        await place(body, query: fleet.map { "fleet=" + PercentEncoding.segment($0) } ?? "")
    }

    /// A failure does not change which node is asked for shards.
    /// - Returns: nil without an answer, as from a node before 0.5.0.
    private func place(_ body: [UInt8], query: String) async -> HostFacts? {
        struct Document: Decodable {
            var fleet: String
            var nodes: Int
            var heartbeatInterval: Double
            var shards: Int?
        }
        let request = HTTPRequest(method: .POST, path: "/place?" + query, body: body)
        guard let (answer, _) = try? await send(request, to: nodes[chosenNode], within: .seconds(10)),
            let document = try? NodeClient.decode(Document.self, from: answer)
        else { return nil }
        let seconds = Int(exactly: document.heartbeatInterval.rounded(.down)) ?? 1
        return HostFacts(
            fleet: document.fleet, nodes: document.nodes, heartbeatSeconds: seconds, shards: document.shards)
    }

    package func relay(_ descriptor: Int32) -> AnyObject {
        CallRelay(descriptor, to: towards(choice.peer.withLock { $0 }))
    }
}

extension ShardAnswer {
    fileprivate var isUnavailable: Bool { if case .unavailable = self { true } else { false } }
}
