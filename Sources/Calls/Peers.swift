import GossipCore

/// This node's connections to others. One is made for the first call that needs it.
struct Peers: Sendable {
    enum Status: Sendable {
        /// The messages wait for the greeting.
        case dialling([PeerMessage])
        case open
        /// The last try failed, so calls fail at once. It is repeated in the background.
        case failing(since: Instant, isDialling: Bool)
    }

    private struct Peer: Sendable {
        var status: Status
        var wantedAt: Instant
        var triedAt: Instant
        /// When the first call was sent after which nothing came back.
        var unansweredSince: Instant?
        /// Whether a bot has called it. A node that only `logs` cannot reach is no problem for the bot.
        var isNeeded = false
    }

    private var peers: [NodeID: Peer] = [:]

    private static let idleSpan = Instant.Span.seconds(300)
    private static let retryPeriod = Instant.Span.seconds(1)
    /// How long a node that fails is tried and reported after the last call to it. A job may call once an hour.
    private static let failureMemory = Instant.Span.seconds(2 * 3_600)
    /// A node that has died is found out by then, and is no fault of its port.
    private static let reportPatience = Instant.Span.seconds(10)
    /// A node confirms each call at once.
    private static let silenceMax = Instant.Span.seconds(10)

    var isEmpty: Bool { peers.isEmpty }

    func status(of node: NodeID) -> Status? { peers[node]?.status }

    /// The nodes that have failed for long enough to be a problem.
    func failing(at now: Instant) -> [NodeID] {
        peers.filter {
            if case .failing(let since, _) = $0.value.status {
                $0.value.isNeeded && now - since >= Self.reportPatience
            } else {
                false
            }
        }.keys.sorted()
    }

    /// Notes a call to a node. It is kept if the connection is not there yet.
    mutating func want(_ node: NodeID, _ message: PeerMessage, isTooOld: Bool, at now: Instant) {
        var peer =
            peers.removeValue(forKey: node)
            ?? Peer(
                status: isTooOld ? .failing(since: now, isDialling: false) : .dialling([]), wantedAt: now,
                triedAt: now)
        peer.wantedAt = now
        if case .call(_, let call) = message, call.target != .logs { peer.isNeeded = true }
        switch peer.status {
        case .dialling(let messages): peer.status = .dialling(messages + [message])
        case .open: peer.unansweredSince = peer.unansweredSince ?? now
        case .failing: break
        }
        peers[node] = peer
    }

    /// - Returns: the messages that have waited.
    mutating func onOpen(_ node: NodeID) -> [PeerMessage] {
        defer { peers[node]?.status = .open }
        guard case .dialling(let messages) = peers[node]?.status else { return [] }
        return messages
    }

    mutating func onMessage(from node: NodeID) { peers[node]?.unansweredSince = nil }

    /// - Returns: whether the connection was open, so that calls may have arrived.
    mutating func onEnd(_ node: NodeID, at now: Instant) -> Bool {
        switch peers[node]?.status {
        case .open:
            peers[node] = nil
            return true
        case .dialling: peers[node]?.status = .failing(since: now, isDialling: false)
        case .failing(let since, _): peers[node]?.status = .failing(since: since, isDialling: false)
        case nil: break
        }
        return false
    }

    /// - Returns: the nodes to try again, and those whose connections are of no more use.
    mutating func review(_ map: MeshMap, at now: Instant) -> (dial: [NodeID], close: [NodeID]) {
        var (dial, close): ([NodeID], [NodeID]) = ([], [])
        for (id, peer) in peers.sorted(by: { $0.key < $1.key }) {
            let (node, idle) = (map.nodes[id], now - peer.wantedAt)
            switch peer.status {
            case .open:
                let isSilent = peer.unansweredSince.map { now - $0 >= Self.silenceMax } ?? false
                if node == nil || isSilent || idle >= Self.idleSpan { close.append(id) }
            case .failing(_, isDialling: false) where node == nil || idle >= Self.failureMemory:
                peers[id] = nil
            case .failing(let since, isDialling: false) where node?.takesCalls == true:
                guard now - peer.triedAt >= Self.retryPeriod else { break }
                peers[id]?.status = .failing(since: since, isDialling: true)
                peers[id]?.triedAt = now
                dial.append(id)
            case .dialling, .failing: break
            }
        }
        return (dial, close)
    }
}
