import GossipCore
import Sharding

/// Asks for further clusters, one at a time. While the mesh cannot grant clusters, it gathers single shards instead.
struct ClusterIntake: Sendable {
    private enum Slot: Equatable {
        case due(Instant)
        case asking(RequestID)
    }

    /// Single shards of one process come within this time of each other.
    private static let gatherSpan = Instant.Span.seconds(1)

    var outbox = RunnerOutbox()
    /// `HostFacts.grantsClusters`.
    var grantsClusters = true
    /// `ClusterClaim.ownTurns`.
    var ownTurns = 0
    /// The first one is the claim. An earlier release counts room by requests, so it gets one for each further shard.
    private var slots = [Slot.due(.zero)]
    private var lastClaim: ClusterClaim?
    private var singles: [ShardGrant] = []
    private var avoided: [Int] = []
    private var pausedUntil = Instant.zero
    private var gatheredAt = Instant.zero
    /// Since when the node has refused without saying that nothing is free.
    private var refusedSince: Instant?

    /// Whether no further cluster can come.
    var isIdle: Bool { singles.isEmpty && !slots.contains { if case .asking = $0 { true } else { false } } }

    /// A cluster has become free.
    mutating func hurry() { lastClaim = nil }

    mutating func ask(_ claim: ClusterClaim, at now: Instant) {
        // An earlier release knows no back-off, so other hosts get a head start instead.
        if !grantsClusters, !claim.avoided.allSatisfy(exchange(&avoided, with: claim.avoided).contains) {
            pausedUntil = now + Self.gatherSpan * 2
        }
        guard now >= pausedUntil, grantsClusters || !claim.abilities.contains(.returning) else { return }
        let count = grantsClusters ? 1 : max(claim.room * claim.size - singles.count, 0)
        while slots.count < count { slots.append(.due(now + Self.gatherSpan)) }
        for place in 0..<count {
            guard case .due(let time) = slots[place], time <= now || place == 0 && claim != lastClaim else {
                continue
            }
            if place == 0 { lastClaim = claim }
            let isLast = singles.isEmpty && (place > 0 || claim.abilities.contains(.lastResort))
            slots[place] = .asking(
                outbox.ask(grantsClusters ? .claim(claim) : .connect(place: place, hasFailed: isLast)))
        }
    }

    mutating func take(_ answer: NodeAnswer, to id: RequestID, at now: Instant) -> [ShardGrant]? {
        guard let place = slots.firstIndex(of: .asking(id)) else { return nil }
        var pause = place == 0 ? ProgramShards.sparePeriod : ProgramShards.furtherShardPeriod
        defer { slots[place] = .due(now.nextMultiple(of: pause)) }
        let since = refusedSince.take() ?? now
        switch answer {
        case .claimed(let grants, _):
            outbox.endTrouble()
            ownTurns = 0
            hurry()
            return grants
        case .granted(let grant):
            (singles, gatheredAt) = (singles + [grant], now)
            hurry()
        case .refused(let refusal) where refusal.status != 401:
            (refusedSince, pause) = (
                since, refusal.retryAfter > .seconds(1) ? refusal.retryAfter : ProgramShards.sparePeriod
            )
            // In a resize, the node has no answer most of the time.
            if refusal.status != 503 || refusal.isHostDrained || now - since > ProgramShards.resizePatience {
                outbox.note(refusal)
            }
        case .refused: ownTurns = 0
        case .renewed, .done, .inLine: break
        }
        return nil
    }

    /// The single shards that make up a process, once no further one is likely.
    mutating func gathered(size: Int, at now: Instant) -> [ShardGrant]? {
        guard let first = singles.first, singles.count >= size || now - gatheredAt >= Self.gatherSpan else {
            return nil
        }
        let alike = singles.filter { $0.shards == first.shards && $0.isStandby == first.isStandby }
        let grants = alike.sorted { $0.shard < $1.shard }.prefix(size)
        singles.removeAll(where: grants.contains)
        return Array(grants)
    }
}
