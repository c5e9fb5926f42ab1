/// Notices a cloned state directory: another living boot of the same node. Both say when they started, and the
/// later one ends (docs/internals/protocol.md, Copies).
///
/// Without contact, their records show that there are two. After a restart, peers may hold the incarnation of the
/// former boot, which this boot has to exceed once. A clone exceeds it again and again.
struct CloneWatch: Hashable, Sendable {
    /// How often another boot had a higher incarnation.
    private var rises = 0
    private var refutedAt: Instant?
    private var reportedAt: Instant?
    /// Whether the last report came from an answer of the clone.
    private var wasMet = false

    static let refutationInterval = Instant.Span.seconds(1)
    static let reportInterval = Instant.Span.seconds(60)

    /// Notes a record of this node that another boot wrote.
    /// - Parameter isAhead: whether its incarnation is higher than the present one.
    /// - Returns: whether to report a clone now.
    mutating func noteOtherBoot(isAhead: Bool, at now: Instant) -> Bool {
        if isAhead { rises += 1 }
        return isAhead && rises >= 2 && mayReport(isMet: false, at: now)
    }

    /// Whether to report a clone now. That is once a minute at most.
    /// - Parameter isMet: whether the clone itself answered. That corrects a report from its record at once, because the
    ///   advertised address may have been copied too.
    mutating func mayReport(isMet: Bool, at now: Instant) -> Bool {
        if let reportedAt, now - reportedAt < Self.reportInterval, wasMet || !isMet { return false }
        (reportedAt, wasMet) = (now, isMet)
        return true
    }

    /// Whether this node may raise its incarnation now. Against a clone it may do so once a second, otherwise
    /// at once.
    mutating func mayRefute(at now: Instant) -> Bool {
        if rises >= 2, let refutedAt, now - refutedAt < Self.refutationInterval { return false }
        refutedAt = now
        return true
    }
}
