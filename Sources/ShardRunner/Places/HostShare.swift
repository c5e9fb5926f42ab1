package import GossipCore

/// Decides how many places a host offers, and which of them go first (docs/exec.md). It does no input or output.
///
/// Places up to the even share of the host ask like any bot. The others ask as a last resort, so the coordinator prefers the
/// places of a host that runs less.
package struct HostShare: Sendable {
    package enum Limit: Hashable, Sendable {
        case fixed(Int)
        case automatic(cap: Int)
    }

    /// How a free place asks for shards.
    package struct Offer: Hashable, Sendable {
        var isOpen = true
        /// Whether it asks as often as a spare must. The others ask only to be counted.
        var isFirst = true
        var isReserve = false

        package init() {}

        fileprivate init(isOpen: Bool, isFirst: Bool, isReserve: Bool) {
            (self.isOpen, self.isFirst, self.isReserve) = (isOpen, isFirst, isReserve)
        }
    }

    /// Hosts that start together take their shares within this time.
    private static let headStart = Instant.Span.seconds(10)
    /// The same for the places of one host.
    private static let loneHeadStart = Instant.Span.seconds(2)
    /// After a failed run, other hosts go first for this long.
    private static let failureMemory = Instant.Span.seconds(60)

    /// The size of the pool; nil until it is known.
    package var shards: Int?
    /// Whether the node should be asked for the size, since a resize may be under way.
    package var doubtsSize = true
    /// The living nodes that are not drained; nil until the node was asked.
    package var nodes: Int?
    private let limit: Limit
    private let shardsEach: Int
    /// When the pool first gave this host a shard, or said that it has none.
    private var answeredAt: Instant?
    private var failedAt: Instant?

    package init(_ limit: Limit, shardsEach: Int) { (self.limit, self.shardsEach) = (limit, shardsEach) }

    package mutating func take(_ answer: NodeAnswer, at now: Instant) {
        switch answer {
        case .granted(let grant): (shards, answeredAt) = (grant.shards, answeredAt ?? now)
        case .refused(let refusal) where refusal.status == 401: answeredAt = answeredAt ?? now
        case .refused(let refusal)
        where refusal.status == 404 || refusal.status == 503 && !refusal.isHostDrained:
            doubtsSize = true
        case .refused, .renewed, .done: break
        }
    }

    /// How many places the host needs: twice its even share. That is room for the loss of a host, or for twice the shards.
    package func count(_ places: [Runner.Activity]) -> Int {
        switch limit {
        case .fixed(let count): return count
        case .automatic(let cap):
            guard let processes else { return 1 }
            // A node may have no bots. Then the others run more than their share.
            let hosts = min(max(nodes ?? 1, 1), Self.divide(processes, by: max(Self.busy(places), 1)))
            return min(cap, Self.divide(2 * processes, by: hosts))
        }
    }

    /// - Returns: an offer for each place.
    package mutating func offers(_ places: [Runner.Activity], at now: Instant) -> [Offer] {
        if places.contains(.returning(hasFailed: true)) { failedAt = now }
        let hasFailed = failedAt.map { now - $0 < Self.failureMemory } ?? false
        let isReserveDue =
            answeredAt.map { now - $0 >= (nodes == 1 ? Self.loneHeadStart : Self.headStart) } ?? false
        // A program that restarts keeps its place and its number, and its pause is not skipped by a neighbour.
        let isHeld = nodes == nil || places.contains { if case .returning = $0 { true } else { false } }
        let room = count(places) - places.count { $0 != .free }
        var even = (processes.map { Self.divide($0, by: max(nodes ?? 1, 1)) } ?? 1)
        even -= Self.busy(places)
        let isOverShare = even < 0 && processes != nil
        // Places that ask at once would split the free shards between them.
        if shardsEach > 1 { even = min(even, 1) }
        var rank = -1
        return places.map { place in
            guard place == .free else { return Offer(isOpen: true, isFirst: true, isReserve: isOverShare) }
            rank += 1
            return Offer(
                isOpen: !isHeld && rank < room && (rank < even || isReserveDue), isFirst: rank == 0,
                isReserve: rank >= even || hasFailed)
        }
    }

    /// How many programs the pool needs.
    private var processes: Int? { shards.map { Self.divide(max($0, 1), by: shardsEach) } }

    private static func busy(_ places: [Runner.Activity]) -> Int {
        places.count { $0 != .free && $0 != .ended }
    }

    private static func divide(_ count: Int, by divisor: Int) -> Int { (count + divisor - 1) / divisor }
}
