package import GossipCore
package import Membership
package import Sharding

/// A request to the node, with all that is said of its sender.
package struct NodeCall: Sendable {
    package struct ID: Hashable, Sendable {
        var process: Host.ProcessID
        var request: RequestID
    }

    /// The headers of docs/reference/writing-a-client.md.
    package struct Sender: Sendable {
        package var instance: String?
        package var cluster: String?
        /// Tells this round of the program from all others: its shards are given back together.
        package var process: String?
        /// `Runner.hasCrashed`.
        package var hasCrashed = false
        package var wantsShortLease = false
        /// Whether the host offers more room when the pool grows.
        package var isElastic = false

        package init() {}
    }

    package let id: ID
    package let request: NodeRequest
    package let sender: Sender
    /// All of a beat.
    package var report = SessionReport()
    /// The address of the node to ask; nil for those that the user has named.
    package var peer: String?
    var madeAt = Instant.zero
    /// `IdentifyTurn.ticket`.
    package internal(set) var ticket: UInt64 = 0

    /// nil for a request that needs a route of its own. Without a ticket, the answer to an identify can take 45 s.
    var hostRequest: HostRequest? {
        switch request {
        case .claim(let claim): .claim(claim)
        case .beat(let session, _, _, _): SessionID(session).map { .beat($0, report) }
        case .disconnect(let session): SessionID(session).map { .disconnect($0) }
        case .switchOver(let session, let time): SessionID(session).map { .switchOver($0, from: time) }
        case .identify(let sessions, let seconds): poll(sessions, IdentifyTurn(span: .seconds(seconds)))
        case .turn(let session, let isFirst): poll([session], IdentifyTurn(), isFirst: isFirst)
        case .connect: nil
        }
    }

    private func poll(_ texts: [String], _ turn: IdentifyTurn, isFirst: Bool = false) -> HostRequest? {
        var (sessions, turn) = (texts.compactMap { SessionID($0) }[...], turn)
        guard ticket != 0, let first = sessions.popFirst() else { return nil }
        (turn.others, turn.isFirst, turn.ticket) = (Array(sessions), isFirst, ticket)
        return .identify(first, turn)
    }
}

package struct NodeReply: Sendable {
    let call: NodeCall
    package let answer: NodeAnswer
    /// The values of `Rollcall-Lifeline`.
    let lifelines: [String]

    package init(to call: NodeCall, _ answer: NodeAnswer, lifelines: [String] = []) {
        (self.call, self.answer, self.lifelines) = (call, answer, lifelines)
    }
}

/// The facts of the node that has answered.
package struct NodeNews: Sendable {
    package enum Origin: Sendable {
        /// The one node that the user has named, which runs on this host.
        case own
        case named
        case peer
    }

    var facts: HostFacts
    var origin: Origin
    /// The serials of the failures that it has taken.
    var failures: [UInt64] = []

    package init(_ facts: HostFacts, from origin: Origin = .named) {
        (self.facts, self.origin) = (facts, origin)
    }
}

/// Calls that travel in one `HostMessage`.
package struct NodeExchange: Sendable {
    /// A node answers within 3 s.
    package static let timeout = Instant.Span.seconds(4)

    package private(set) var calls: [NodeCall] = []
    package var message = HostMessage()
    /// `NodeCall.peer`.
    package var peer: String?

    mutating func add(_ call: NodeCall, as request: HostRequest) {
        calls.append(call)
        message.requests.append(request)
    }

    /// - Parameters:
    ///   - sentAt: leases count from here, because the answer may be read much later than it was given.
    ///   - isLocal: whether the node has a loopback address.
    package func event(for reply: HostReply, sentAt: Instant, isLocal: Bool, isOwn: Bool) -> Host.Event {
        guard reply.items.count == calls.count else { return event(for: .unexpected) }
        let replies = zip(calls, reply.items).map { call, item in
            let answer = NodeAnswer(
                item.answer, sentAt: sentAt,
                isHostDrained: isLocal && reply.facts.isDrained && call.request.isClaim)
            return NodeReply(to: call, answer, lifelines: item.lifelines)
        }
        var news = NodeNews(reply.facts, from: peer != nil ? .peer : isOwn ? .own : .named)
        news.failures = message.failures.map(\.serial)
        return .replies(replies, news)
    }

    package func event(for refusal: ShardRefusal) -> Host.Event {
        // Whatever answers at a learned address, it ends no lease, and the user has nothing to repair there.
        let refusal = peer == nil ? refusal : ShardRefusal(status: nil, text: "")
        return .replies(calls.map { NodeReply(to: $0, .refused(refusal)) }, nil)
    }
}

extension NodeRequest {
    package var isClaim: Bool { if case .claim = self { true } else { false } }

    var isTurn: Bool {
        switch self {
        case .identify, .turn: true
        default: false
        }
    }
}

extension ShardRefusal {
    package static let unexpected = ShardRefusal(status: 200, text: "it sent an unexpected answer")
}

extension NodeAnswer {
    package init(_ answer: ShardAnswer, sentAt: Instant, isHostDrained: Bool = false) {
        func grant(
            _ session: SessionID, of shards: Int, _ promise: Instant.Span, isShort: Bool, isStandby: Bool
        ) -> ShardGrant {
            var grant = ShardGrant(
                session: session.description, shard: session.shard, shards: shards, end: sentAt + promise,
                span: promise)
            (grant.hold, grant.isStandby) = (
                isShort && promise == ShortLease.promise ? ShortLease.lapse : .zero, isStandby
            )
            return grant
        }
        switch answer {
        case .connected(let session, _, let shards, _, let promise, _, let isStandby):
            self = .granted(grant(session, of: shards, promise, isShort: false, isStandby: isStandby))
        case .claimed(let cluster):
            let promise = Instant.Span.milliseconds(Int(cluster.promiseMilliseconds))
            var grants = cluster.sessions.map {
                grant($0, of: cluster.shards, promise, isShort: cluster.isShort, isStandby: cluster.isStandby)
            }
            for index in grants.indices { grants[index].isTrial = cluster.isTrial }
            self = .claimed(grants, cluster.absence)
        case .renewed(let promise, let order, let share, let mandate):
            let mustLeave = if case .leave = order { true } else { false }
            self = .renewed(
                until: sentAt + promise, isAskedToLeave: mustLeave, restShare: share.map { Double($0) / 100 },
                order: order, mandate: mandate)
        case .done, .permit, .resize: self = .done
        case .inLine(let milliseconds):
            self = .inLine(until: sentAt + .milliseconds(Int(UInt32(clamping: milliseconds))))
        case .unavailable(let seconds):
            self = .refused(
                ShardRefusal(
                    status: 503, text: "", retryAfter: .seconds(seconds), isHostDrained: isHostDrained))
        case .notFound: self = .refused(ShardRefusal(status: 404, text: ""))
        case .noShards: self = .refused(ShardRefusal(status: 401, text: ""))
        }
    }
}
