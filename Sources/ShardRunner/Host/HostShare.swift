import GossipCore
import Membership

/// Decides how many processes a host has room for, and whether other hosts go first (docs/reference/exec.md).
package struct HostShare: Sendable {
    package enum Limit: Hashable, Sendable {
        case fixed(Int)
        case automatic(cap: Int)

        package var count: Int {
            switch self {
            case .fixed(let count), .automatic(let count): count
            }
        }

        var flag: String { if case .fixed = self { "--processes" } else { "--max-processes" } }
    }

    /// Hosts that start together take their shares within this time.
    private static let headStart = Instant.Span.seconds(10)

    let limit: Limit
    /// Whether the node should be asked for the size, since a resize may be under way.
    private(set) var doubtsSize = true
    private let shardsEach: Int
    /// The size of the pool; nil until it is known.
    private var shards: Int?
    /// Discord's `max_concurrency`, likewise.
    private(set) var buckets: Int?
    /// The living nodes that are not drained.
    private var nodes = 1
    /// When the pool first gave this host a cluster, or said that it has none.
    private var answeredAt: Instant?
    private var wasDrained = false
    private let ceiling: ProcessCeiling
    private var wasShort = false

    init(_ limit: Limit, shardsEach: Int, filesAllow: Int) {
        (self.limit, self.shardsEach) = (limit, shardsEach)
        ceiling = ProcessCeiling(limit, filesAllow: filesAllow, shardsEach: shardsEach)
    }

    /// Whether a claim has had an answer that no retry would change.
    var isHeard: Bool { answeredAt != nil || wasDrained }

    /// - Returns: what to set, once each time that the pool outgrows its hosts.
    mutating func newShortage() -> String? {
        let text = ceiling.shortage(shards: shards ?? 0, hosts: nodes)
        return exchange(&wasShort, with: text != nil) ? nil : text
    }

    mutating func take(_ facts: HostFacts) {
        nodes = max(facts.nodes, 1)
        if facts.shards != nil { (shards, buckets, doubtsSize) = (facts.shards, facts.buckets, false) }
    }

    /// All hosts start together again.
    mutating func onResume(at now: Instant) { answeredAt = now }

    /// The size of the pool as a former run knew it.
    mutating func assume(shards count: Int) { shards = shards ?? count }

    mutating func take(_ answer: NodeAnswer, at now: Instant) {
        switch answer {
        case .granted(let grant): (shards, answeredAt) = (grant.shards, answeredAt ?? now)
        case .claimed(let grants, _): (shards, answeredAt) = (grants.first?.shards, answeredAt ?? now)
        case .refused(let refusal) where refusal.status == 401: answeredAt = answeredAt ?? now
        case .refused(let refusal)
        where refusal.status == 404 || refusal.status == 503 && !refusal.isHostDrained:
            doubtsSize = true
        case .refused(let refusal) where refusal.isHostDrained: wasDrained = true
        case .refused, .renewed, .done, .inLine: break
        }
    }

    /// How many processes the host may run: twice its even share. That is room for the loss of a host, or for twice the shards.
    func capacity(running: Int) -> Int {
        switch limit {
        case .fixed: return ceiling.count
        case .automatic:
            // A node may have no bots. Then the others run more than their share.
            let hosts = min(nodes, Self.divide(clusters, by: max(running, 1)))
            return min(ceiling.count, Self.divide(2 * clusters, by: hosts))
        }
    }

    /// The most that `capacity` can become when the pool grows.
    var capacityMax: Int { ceiling.count }

    /// Whether a further cluster would be more than the even share, so that other bots go first.
    func isFull(running: Int) -> Bool { running >= Self.divide(clusters, by: nodes) }

    func mayAsk(running: Int, at now: Instant) -> Bool {
        !isFull(running: running) || nodes == 1 || now - (answeredAt ?? now) >= Self.headStart
    }

    private var clusters: Int { Self.divide(max(shards ?? 1, 1), by: shardsEach) }

    private static func divide(_ count: Int, by divisor: Int) -> Int { (count + divisor - 1) / divisor }
}
