import GossipCore

/// The rule for repairs, for one grant: the old process stays until a better one is ready (docs/concepts/repairs.md).
struct Repair: Sendable {
    /// What the beats of a process say.
    struct Process: Equatable, Sendable {
        var connected: Set<Int> = []
        var isComplete = true
        var isRefused = false
        var hasGate = false
        var loadingGuilds: UInt32 = 0

        init(_ reports: [(shard: Int, report: SessionReport?)]) {
            for (shard, report) in reports {
                if report?.gateway == .connected { connected.insert(shard) } else { isComplete = false }
                if case .disconnected = report?.gateway { isRefused = true }
                (hasGate, loadingGuilds) = (report?.hasGate == true, report?.loadingGuilds ?? 0)
            }
        }

        /// Whether it answers wherever the other does, and somewhere else too.
        func outdoes(_ other: Process) -> Bool { hasGate && connected.isStrictSuperset(of: other.connected) }
    }

    enum Verdict { case wait, yield, callOff }

    private struct Attempt: Sendable {
        var holder: Process
        var standby: Process?
        var progressAt: Instant
    }

    /// After this time without an attempt, the back-off begins anew.
    static let memory = Instant.Span.seconds(3_600)
    /// After so many times `--move-after` without an answer, the holder is stopped first. It may have a port that standbys need.
    static let patienceMax = 24
    /// A restart has turned to the dark shards within this time.
    static let restartSpan = Instant.Span.seconds(60)

    /// The holder's host, and those of the last standbys.
    private(set) var suspects: [UInt64]
    private(set) var notBefore: Instant
    /// Whether a standby has stayed as silent as its holder. The program may lack the adapter, and then both answer.
    private(set) var isMute = false
    /// The attempts that have cost identifies.
    private var failures = 0
    private var isFirst = true
    private var attempt: Attempt?

    init(at host: UInt64, _ now: Instant) { (suspects, notBefore) = ([host], now) }

    mutating func onStandby(at host: UInt64) { suspects = suspects.filter { $0 != host } + [host] }

    /// - Parameters:
    ///   - waitedAt: when a standby has last waited for a turn.
    ///   - patience: `--move-after`.
    mutating func judge(
        _ holder: Process, _ standby: Process?, waitedAt: Instant, patience: Instant.Span, at now: Instant
    )
        -> Verdict
    {
        let last = attempt ?? Attempt(holder: holder, progressAt: now)
        let progressAt = standby == last.standby ? max(last.progressAt, waitedAt) : now
        attempt = Attempt(holder: holder, standby: standby ?? last.standby, progressAt: progressAt)
        // A holder that recovers needs the turns to identify itself.
        guard !holder.isComplete, holder.connected.isSubset(of: last.holder.connected) else {
            return .callOff
        }
        guard let standby else { return last.standby == nil ? .wait : .callOff }
        let isSilent = !standby.hasGate && !holder.hasGate
        let hasStalled = now - progressAt > patience * (standby.isRefused ? 1 : isSilent ? 4 : 8 << failures)
        // A holder that answers somewhere waits for a whole switch, which loses nothing.
        if standby.outdoes(holder), holder.connected.isEmpty || hasStalled { return .yield }
        isMute = hasStalled && isSilent
        return hasStalled ? .callOff : .wait
    }

    mutating func onCallOff(patience: Instant.Span, at now: Instant) {
        let isUrgent = exchange(&isFirst, with: false) && attempt?.holder.connected.isEmpty == true
        notBefore = isUrgent ? now : now + patience * (1 << failures)
        if attempt.take()?.standby?.hasGate == true { failures = min(failures + 1, 6) }
    }
}
