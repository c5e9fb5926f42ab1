import GossipCore
import Membership
import Sharding

/// The first cluster of a deploy. Its old process stays in reserve during the soak, and is called back if the new version fails
/// (docs/internals/deploys.md).
struct Canary: Sendable {
    /// Part of an `ActionCheckpoint`, so the names of the fields are a stored format.
    struct OldProcess: Codable, Equatable, Sendable {
        var shard: Int
        /// When its session began, in milliseconds.
        var since: UInt64
        var process: UInt32
        var identity: String?
        var name: String
    }

    private enum Stage {
        case loading
        case soaking(since: Instant, session: WallTime)
        case returning(Fault, since: Instant)
    }

    /// The pool shows a reserve within this time, also after a change of coordinator.
    private static let newsSpan = Instant.Span.seconds(5)
    /// A process has 30 s to save, and 30 s to stop.
    private static let returnSpan = Instant.Span.seconds(75)

    let old: OldProcess
    private let application: ApplicationID
    private var name: String { old.name }
    private let order: StandbyOrder
    private let earlierFailures: Set<UInt64>
    private var stage = Stage.loading
    private var askedAt: Instant?
    /// Since when the pool has not shown the reserve.
    private var missedSince: Instant?

    /// - Returns: nil if this process cannot come back.
    init?(replacing old: ShardPool.Holder, in pool: ShardPool, serial: UInt32, _ input: ActionInput) {
        guard input.isJudged, old.isRunning, old.report.deploy?.canReturn == true else { return nil }
        self.init(
            OldProcess(
                shard: old.shard, since: old.since.milliseconds, process: old.report.process,
                identity: old.hostedIdentity, name: pool.label(of: [old])), serial: serial, input)
    }

    init(_ old: OldProcess, serial: UInt32, _ input: ActionInput) {
        earlierFailures = Set(input.check.picture.failures[old.identity ?? ""].map(\.id))
        (self.old, application, order) = (
            old, input.pools[0].application, StandbyOrder(serial: serial, node: input.check.own)
        )
    }

    var isReturning: Bool { if case .returning = stage { true } else { false } }

    /// Whether a newer deploy has to wait. It would make a process its reserve that has not proved itself.
    func isUndecided(at now: Instant) -> Bool {
        switch stage {
        case .loading: false
        case .soaking(let since, _): now - since < Rollout.Options().firstSoak
        case .returning: true
        }
    }

    /// Keeps the reserve for as long as the new process runs well.
    mutating func watch(_ pool: ShardPool, _ input: ActionInput, _ log: inout ActionLog) throws(Fault) {
        let now = input.now
        guard let holder = holder(in: pool), holder.since.milliseconds != old.since else { return }
        if case .loading = stage { stage = .soaking(since: now, session: holder.since) }
        guard case .soaking(_, holder.since) = stage, !isOld(holder) else { throw .lostAgain(name) }
        // While the coordinator changes, a canary can crash and be replaced unseen. The old process lives, so it has not failed.
        let failures = input.check.picture.failures[old.identity ?? ""]
        if hasReserve(pool), failures.contains(where: { $0.isOutage && !earlierFailures.contains($0.id) }) {
            throw .lostAgain(name)
        }
        if holder.isHung { throw .hangs(name) }
        log.ask(request(.keepReserve, since: holder.since), last: &askedAt, at: now)
    }

    /// - Returns: false if the old process still has the cluster.
    mutating func turnBack(after fault: Fault, at now: Instant) -> Bool {
        if case .loading = stage { return false }
        (stage, askedAt) = (.returning(fault, since: now), nil)
        return true
    }

    /// - Returns: the reason for the way back, once that has succeeded or failed.
    mutating func followReturn(_ pool: ShardPool, at now: Instant, _ log: inout ActionLog) -> Fault? {
        guard case .returning(let fault, let since) = stage else {
            preconditionFailure("only a failed canary is turned back")
        }
        let holder = holder(in: pool)
        let isBack = holder.map(isOld) == true
        let isThere = isBack || hasReserve(pool)
        missedSince = isThere ? nil : missedSince ?? now
        log.onProgress(at: now)
        (log.wait, log.timeLeft) = (.shards(name, .wayBack), nil)
        let isOver =
            isBack && holder?.isRunning == true || now - (missedSince ?? now) > Self.newsSpan
            || now - since > Self.returnSpan
        if isOver {
            log.clues = [isBack ? .returned(name) : .noWayBack(name), .output(of: old.identity)]
            return fault
        }
        if let holder, !isBack {
            log.ask(request(.recallReserve, since: holder.since), last: &askedAt, at: now)
        }
        return nil
    }

    /// If this request is lost, the reserve ends 30 s later. A reserve that was recalled stays for its switch.
    func dismissReserve(_ log: inout ActionLog) {
        if !isReturning {
            log.orders.append(.ask(request(.dismissReserve, since: WallTime(milliseconds: old.since))))
        }
    }

    private func holder(in pool: ShardPool) -> ShardPool.Holder? {
        pool.sessions.first { $0.shard == old.shard }
    }

    private func hasReserve(_ pool: ShardPool) -> Bool {
        pool.standbyPlaces.contains { $0.isReserve && $0.shards.contains(old.shard) }
    }

    private func isOld(_ holder: ShardPool.Holder) -> Bool { holder.report.process == old.process }

    private func request(_ purpose: StandbyOrder.Purpose, since: WallTime) -> ShardRequest {
        var order = order
        order.purpose = purpose
        return .succeed(application, shard: old.shard, since: since, order)
    }
}
