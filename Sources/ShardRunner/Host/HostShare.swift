import GossipCore
import Membership

/// Decides how many processes a host has room for, and whether other hosts go first (docs/exec.md).
package struct HostShare: Sendable {
    package enum Limit: Hashable, Sendable {
        case fixed(Int)
        case automatic(cap: Int)
    }

    /// Hosts that start together take their shares within this time.
    private static let headStart = Instant.Span.seconds(10)

    let limit: Limit
    /// Whether the node should be asked for the size, since a resize may be under way.
    private(set) var doubtsSize = true
    private let shardsEach: Int
    /// The size of the pool; nil until it is known.
    private var shards: Int?
    /// The living nodes that are not drained.
    private var nodes = 1
    /// When the pool first gave this host a cluster, or said that it has none.
    private var answeredAt: Instant?

    init(_ limit: Limit, shardsEach: Int) { (self.limit, self.shardsEach) = (limit, shardsEach) }

    mutating func take(_ facts: HostFacts) {
        nodes = max(facts.nodes, 1)
        if facts.shards != nil { (shards, doubtsSize) = (facts.shards, false) }
    }

    mutating func take(_ answer: NodeAnswer, at now: Instant) {
        switch answer {
        case .granted(let grant): (shards, answeredAt) = (grant.shards, answeredAt ?? now)
        case .claimed(let grants): (shards, answeredAt) = (grants.first?.shards, answeredAt ?? now)
        case .refused(let refusal) where refusal.status == 401: answeredAt = answeredAt ?? now
        case .refused(let refusal)
        where refusal.status == 404 || refusal.status == 503 && !refusal.isHostDrained:
            doubtsSize = true
        case .refused, .renewed, .done, .inLine: break
        }
    }

    /// How many processes the host may run: twice its even share. That is room for the loss of a host, or for twice the shards.
    func capacity(running: Int) -> Int {
        switch limit {
        case .fixed(let count): return count
        case .automatic(let cap):
            // A node may have no bots. Then the others run more than their share.
            let hosts = min(nodes, Self.divide(clusters, by: max(running, 1)))
            return min(cap, Self.divide(2 * clusters, by: hosts))
        }
    }

    /// Whether a further cluster would be more than the even share, so that other bots go first.
    func isFull(running: Int) -> Bool { running >= Self.divide(clusters, by: nodes) }

    func mayAsk(running: Int, at now: Instant) -> Bool {
        !isFull(running: running) || nodes == 1 || now - (answeredAt ?? now) >= Self.headStart
    }

    private var clusters: Int { Self.divide(max(shards ?? 1, 1), by: shardsEach) }

    private static func divide(_ count: Int, by divisor: Int) -> Int { (count + divisor - 1) / divisor }
}
