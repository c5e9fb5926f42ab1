import GossipCore

/// Why a resize makes no progress, and the first shard that shows it.
package struct ResizeStall: Hashable, Sendable {
    package enum Cause: UInt8, Sendable {
        case noIdentifies = 1
        case notStopped
        case notConnected
        case noBot
        /// In a live resize, a bot has no connection under the new count.
        case notReady
        case noTurn
        case standbyFailed
    }

    package var cause: Cause
    package var shard: Int
}

/// Notices a resize that makes no progress.
struct ResizeWatch: Sendable {
    private(set) var stall: ResizeStall?
    /// The most progress so far. A bot that fails again and again does not raise it.
    private var best: (steps: Int, at: Instant)?
    private var loadingGuilds = 0

    /// - Parameter patience: longer than a lease, because a bot that stops need not say so.
    mutating func review(
        _ resize: Resize, _ leases: LeaseTable, _ standbys: StandbySummary, identifies: UInt64?,
        patience: Instant.Span, at now: Instant
    ) {
        guard let progress = resize.progress(leases) else { return self = ResizeWatch() }
        if let failure = standbys.failure, standbys.count == 0 {
            return stall = ResizeStall(cause: .standbyFailed, shard: failure.shard)
        }
        if standbys.loadingGuilds != exchange(&loadingGuilds, with: standbys.loadingGuilds),
            standbys.failure == nil
        {
            best?.at = now
        }
        let counts = resize.counts
        let ready = leases.held.count { leases[$0]?.report.switching?.readyFor == UInt64(counts.current) }
        let former = (0..<leases.reach).count { leases[$0].map { counts.isFormer($0.session) } ?? false }
        let steps = 2 * progress.movedShards + ready + standbys.ready - former
        guard let best, steps <= best.steps else { return (best, stall) = ((steps, now), nil) }
        guard now - best.at >= patience else { return stall = nil }
        if standbys.ready < standbys.count, identifies != 0 {
            return stall = ResizeStall(
                cause: .notReady,
                shard: leases.held.first { leases[$0].map { counts.isFormer($0.session) } == true } ?? 0)
        }
        let isSpent = identifies ?? .max < counts.size(of: 0)
        stall =
            isSpent
            ? ResizeStall(cause: .noIdentifies, shard: 0)
            : Self.cause(resize, leases, standbys: standbys.count, at: now)
    }

    private static func cause(_ resize: Resize, _ leases: LeaseTable, standbys: Int, at now: Instant)
        -> ResizeStall
    {
        let counts = resize.counts
        func find(_ cause: ResizeStall.Cause, _ test: (Lease) -> Bool) -> ResizeStall? {
            (0..<leases.reach).first { leases[$0].map(test) ?? false }.map {
                ResizeStall(cause: cause, shard: $0)
            }
        }
        if let stall = find(.notStopped, { $0.phase == .over && counts.isFormer($0.session) }) {
            return stall
        }
        if let stall = find(.notConnected, { !$0.health.hasStarted(at: now) }) { return stall }
        let needed =
            resize.joint?.grantsFormer == true && standbys == counts.current
            ? counts.former ?? 0 : counts.current
        if let free = (0..<needed).first(where: leases.isFree) {
            return ResizeStall(cause: .noBot, shard: free)
        }
        return find(.notReady) { resize.isLive && $0.report.switching?.readyFor != UInt64(counts.current) }
            ?? ResizeStall(cause: .noTurn, shard: 0)
    }
}
