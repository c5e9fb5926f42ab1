/// A member that this voter asked whether it can vote, and its answer.
struct Nominee: Hashable, Sendable {
    /// The boot that was called. After a restart the member may answer otherwise.
    var bootTag: UInt32
    /// The same in each call, so that a late answer counts.
    var challenge: UInt64
    private var calls = 0
    /// The time of the last call; nil before the first.
    private var calledAt: Instant?
    /// Nil until the member answers.
    var answer: Candidacy?

    private static let callsMax = 3
    /// A member that did not answer is called again after this time.
    private static let silence = Instant.Span.seconds(60)

    private static let consent = Instant.Span.seconds(10)

    init(bootTag: UInt32, challenge: UInt64) {
        self.bootTag = bootTag
        self.challenge = challenge
    }

    /// Counts a call if one is due.
    /// - Returns: whether to call the member now.
    mutating func call(at now: Instant, every period: Instant.Span) -> Bool {
        guard calls < Self.callsMax, isDue(at: now, after: period) else { return false }
        calls += 1
        calledAt = now
        return true
    }

    /// Whether the member has not answered, and the last call was at least `span` ago.
    private func isDue(at now: Instant, after span: Instant.Span) -> Bool {
        answer == nil && calledAt.map { now - $0 >= span } ?? true
    }

    /// Whether the last call was not answered in time.
    func isSilent(at now: Instant, after patience: Instant.Span) -> Bool {
        calls >= Self.callsMax && isDue(at: now, after: patience)
    }

    /// Whether to forget the calls, so that the member is called again.
    func isExpired(at now: Instant) -> Bool {
        // A member may be drained after it has agreed, or stay after it has declined.
        if let answer, let calledAt {
            return now - calledAt >= (answer.mayVote ? Self.consent : Self.silence)
        }
        return isSilent(at: now, after: Self.silence)
    }
}
