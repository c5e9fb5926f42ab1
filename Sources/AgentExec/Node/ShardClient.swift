package import AgentClient
package import AgentSettings
import AsyncHTTPClient
import FoundationEssentials
package import GossipCore
import GossipRuntime
import Membership
package import NIOCore
import NIOHTTP1
package import ShardRunner
package import Sharding
import Synchronization

/// What `exec` asks of the sidecar for its program (docs/reference/writing-a-client.md).
package struct ShardClient: Sendable {
    /// Which of the nodes is asked.
    final class Choice: Sendable {
        let place = Atomic(0)
        /// When the first was left, or last tried.
        let triedAt = Mutex(Instant.zero)
        /// The node that the beats go to instead, by the choice of the `Host`.
        let peer = Mutex<String?>(nil)
        /// For that node, from the last answer of one that the user has named.
        let peerKey = Mutex<PeerKey?>(nil)
    }

    /// The first is preferred. The next one is asked when one fails.
    package let nodes: [NodeClient]
    package let secret: Secret
    /// Of the request at hand.
    package var sender = NodeCall.Sender()
    let choice = Choice()
    /// For the nodes that the user has not named.
    private var peerConnections: HTTPClient?

    package init(nodes: [NodeClient], secret: Secret) {
        self.nodes = nodes
        self.secret = secret
    }

    /// The first node may answer its probe, and still give out no shard.
    private static let returnSpan = Instant.Span.seconds(60)

    var chosenNode: Int { choice.place.load(ordering: .relaxed) }

    package func keepingConnections() -> ShardClient {
        var nodes = nodes
        for index in nodes.indices { nodes[index].connections = .lasting(tls: nodes[index].protection()) }
        var client = ShardClient(nodes: nodes, secret: secret)
        client.peerConnections = .lasting(tls: client.peerSecurity)
        return client
    }

    /// The secret goes only to a node that proves that it has the group key.
    private var peerSecurity: TransportSecurity {
        TransportSecurity { [choice] in choice.peerKey.withLock { $0 } }
    }

    /// - Parameter peer: `NodeCall.peer`.
    func towards(_ peer: String?) -> ShardClient {
        guard let endpoint = peer.flatMap({ Endpoint($0) }) else { return self }
        var node = NodeClient(
            endpoint: endpoint, token: nil, security: .checked, connections: peerConnections)
        node.sharedKey = peerSecurity
        return ShardClient(nodes: [node], secret: secret)
    }

    package func ask(_ call: NodeCall) async -> NodeReply {
        var client = towards(call.peer)
        client.sender = call.sender
        let (answer, lifelines) = await client.answer(to: call)
        return NodeReply(to: call, answer, lifelines: lifelines)
    }

    private func answer(to call: NodeCall) async -> (NodeAnswer, lifelines: [String]) {
        do throws(ShardRefusal) {
            switch call.request {
            case .connect(let place, let hasFailed, let canStandBy):
                let (grant, lifelines) = try await connect(
                    place, hasFailed: hasFailed, canStandBy: canStandBy)
                return (.granted(grant), lifelines)
            case .claim,
                .identify where call.ticket != 0, .turn where call.ticket != 0:
                throw ShardRefusal(status: 503, text: "it grants no clusters")
            case .beat(let session, let health, let limit, let gate):
                return try await beat(
                    session, health: health, gate: gate, figures: call.report, within: limit)
            case .switchOver(let session, let time):
                let path = "/disconnect?session_id=\(PercentEncoding.segment(session))&switched_at=\(time)"
                _ = try await send(HTTPRequest(path: path), within: .seconds(4))
            case .identify(let sessions, let seconds): try await identify(sessions, seconds: seconds)
            case .turn(let session, let isFirst): try await identify([session], seconds: 1, isFirst: isFirst)
            case .disconnect(let session): try await disconnect(session)
            }
            return (.done, [])
        } catch {
            return (.refused(error), [])
        }
    }

    /// - Parameter place: which one of its shards the program asks for, from 0.
    package func connect(_ place: Int, hasFailed: Bool = false, canStandBy: Bool = false)
        async throws(ShardRefusal)
        -> (ShardGrant, lifelines: [String])
    {
        await returnIfDue()
        var headers: HTTPHeaders = ["Rollcall-Identify": "ask", "Rollcall-Place": "\(place)"]
        if hasFailed { headers.add(name: "Rollcall-Failed", value: "1") }
        if canStandBy { headers.add(name: "Rollcall-Room", value: sender.isElastic ? "elastic" : "1") }
        headers.add(contentsOf: terms(of: place))
        let (answer, end) = try await send(
            HTTPRequest(path: "/connect", headers: headers), within: .seconds(10))
        guard let shard = ConnectAnswer(answer.body) else {
            throw .unexpected
        }
        var grant = ShardGrant(
            session: shard.sessionId, shard: shard.shardId, shards: shard.maxShards, end: end,
            span: ConnectAnswer.span(in: answer))
        grant.hold = answer.headers.contains(name: "Rollcall-Hold-Seconds") ? ShortLease.lapse : .zero
        grant.isStandby = shard.standby == true
        return (grant, answer.headers["Rollcall-Lifeline"])
    }

    /// The headers that a standby repeats in its beats, for the next coordinator.
    private func terms(of place: Int) -> HTTPHeaders {
        var headers: HTTPHeaders = sender.wantsShortLease ? ["Rollcall-Lease": "short"] : [:]
        if let instance = sender.instance {
            headers.add(name: "Rollcall-Instance", value: "\(instance)/\(place)")
        }
        return headers
    }

    /// A spare goes back to the first node after a while, and at once if that has drained this host.
    func returnIfDue() async {
        guard choice.place.load(ordering: .relaxed) != 0 else { return }
        let now = Clocks.monotonic()
        let isDue = choice.triedAt.withLock { triedAt in
            guard now - triedAt >= Self.returnSpan else { return false }
            triedAt = now
            return true
        }
        guard isDue || nodes[0].endpoint.isLoopback,
            let answer = try? await nodes[0].send(HTTPRequest(path: "/readyz"), within: .milliseconds(500)),
            isDue ? answer.status == 200 : answer.headers.contains(name: "Rollcall-Drained")
        else { return }
        choice.place.store(0, ordering: .relaxed)
    }

    /// Waits for the turn to identify, for up to 45 s.
    /// - Parameter seconds: how long the program needs for all of these sessions.
    package func identify(_ sessions: [String], seconds: Int, isFirst: Bool = false)
        async throws(ShardRefusal)
    {
        let query = sessions.map { "session_id=" + PercentEncoding.segment($0) } + ["seconds=\(seconds)"]
        let path = "/identify?" + query.joined(separator: "&") + (isFirst ? "&first=1" : "")
        _ = try await send(HTTPRequest(method: .POST, path: path), within: .seconds(50))
    }

    package func beat(
        _ session: String, health: ProgramHealth.State?, gate: GateReport = GateReport(),
        figures: SessionReport = SessionReport(),
        within limit: Instant.Span
    )
        async throws(ShardRefusal) -> (NodeAnswer, lifelines: [String])
    {
        let body = JSONWriter.document { json in
            json.field("session_id", session)
            switch health {
            case nil: break
            case .starting: json.field("gateway_state", "starting")
            case .connected: json.field("gateway_state", "connected")
            case .disconnected(let code):
                json.field("gateway_state", "disconnected")
                if let code { json.field("close_code", code) }
            case .hung(let seconds):
                json.field("gateway_state", "hung")
                json.field("hung_seconds", seconds)
            }
            if gate.hasGate { json.field("has_gate", true) }
            if gate.loadingGuilds > 0 { json.field("loading_guilds", gate.loadingGuilds) }
            if let standby = gate.standby { json.field("standby_for", standby.shards) }
            if let guilds = figures.guilds { json.field("guild_count", guilds) }
            if let latency = figures.latency { json.field("latency", Double(latency) / 1e6) }
            if !figures.extra.isEmpty { json.field("extra", json: figures.extra) }
            if let rest = figures.rest {
                json.field("rest_limit", rest.limit)
                json.field("rest_demand", rest.demand)
            }
        }
        let request = HTTPRequest(
            method: .POST, path: "/beat", headers: gate.standby.map { terms(of: $0.place) } ?? [:], body: body
        )
        if choice.place.load(ordering: .relaxed) != 0 {
            // A copy of the beat shows when the preferred node works again, without risking the lease.
            Task {
                guard (try? await send(request, to: nodes[0], within: .seconds(4))) != nil else { return }
                choice.place.store(0, ordering: .relaxed)
            }
        }
        let (answer, end) = try await send(request, within: .nanoseconds(limit.nanoseconds))
        let share = answer.headers.first(name: "Rollcall-Rest-Share").flatMap(Double.init)
        let renewal = NodeAnswer.renewed(
            until: end, isAskedToLeave: answer.headers.contains(name: "Rollcall-Leave"),
            restShare: share.flatMap { $0 > 0 && $0.isFinite ? $0 : nil },
            order: answer.headers.first(name: "Rollcall-Switch").flatMap {
                $0 == "now" ? .now : $0.hasPrefix("at ") ? UInt64($0.dropFirst(3)).map { .at($0) } : nil
            })
        return (renewal, answer.headers["Rollcall-Lifeline"])
    }

    /// Gives the shard back. If that fails, it becomes free by itself.
    func disconnect(_ session: String) async throws(ShardRefusal) {
        let path = "/disconnect?session_id=" + PercentEncoding.segment(session)
        for left in nodes.indices.reversed() {
            do {
                _ = try await send(HTTPRequest(path: path), within: .seconds(5))
                return
            } catch { if !error.isOfNode || left == 0 { throw error } }
        }
    }

    private func send(
        _ request: HTTPRequest, within limit: TimeAmount
    ) async throws(ShardRefusal) -> (answer: HTTPResponse, end: Instant) {
        let place = chosenNode
        do { return try await send(request, to: nodes[place], within: limit) } catch {
            if error.isOfNode { leave(place) }
            throw error
        }
    }

    /// The next node is asked from now on.
    package func leave(_ place: Int) {
        choice.triedAt.withLock { $0 = Clocks.monotonic() }
        _ = choice.place.compareExchange(
            expected: place, desired: (place + 1) % nodes.count, ordering: .relaxed)
    }

    package func send(
        _ request: HTTPRequest, to node: NodeClient, within limit: TimeAmount
    ) async throws(ShardRefusal) -> (answer: HTTPResponse, end: Instant) {
        var request = request
        request.headers.add(name: "Authorization", value: secret.text)
        if let cluster = sender.cluster { request.headers.add(name: "Rollcall-Cluster", value: cluster) }
        if let process = sender.process { request.headers.add(name: "Rollcall-Process", value: process) }
        if sender.hasCrashed { request.headers.add(name: "Rollcall-Crashed", value: "1") }
        // A lease counts from here, because the answer may be read much later than it was given.
        let sentAt = Clocks.monotonic()
        let answer: HTTPResponse
        do throws(Failure) {
            answer = try await node.send(request, within: limit)
        } catch {
            var refusal = ShardRefusal(status: nil, text: "\(error)")
            refusal.isSilence =
                refusal.text == node.absence || (Clocks.monotonic() - sentAt).nanoseconds >= limit.nanoseconds
            throw refusal
        }
        guard (200..<300).contains(answer.status) else {
            let seconds = answer.headers.first(name: "Retry-After").flatMap(Int.init) ?? 2
            throw ShardRefusal(
                status: answer.status, text: answer.text, retryAfter: .seconds(seconds),
                isHostDrained: node.endpoint.isLoopback && answer.headers.contains(name: "Rollcall-Drained"))
        }
        return (answer, sentAt + ConnectAnswer.span(in: answer))
    }
}

/// The answer to `/connect`.
private struct ConnectAnswer: Decodable {
    var shardId: Int
    var maxShards: Int
    var sessionId: String
    var standby: Bool?

    /// - Returns: nil for another document.
    init?(_ body: [UInt8]) {
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .convertFromSnakeCase
        guard let decoded = try? decoder.decode(Self.self, from: Data(body)) else { return nil }
        self = decoded
    }

    /// How long the bot may run the shard after an answer to `/connect` or `/beat`.
    static func span(in answer: HTTPResponse) -> Instant.Span {
        .seconds(answer.headers.first(name: "Rollcall-Run-Seconds").flatMap(Double.init) ?? 0)
    }
}
