/// The timing of votes. Safety depends on none of it.
package struct VotingTiming: Sendable {
    /// The least time after which a request is sent again. It grows with the measured round trips and writes.
    package var answerTimeout: Instant.Span
    /// How often a request is sent before the proposer tries a new ballot, if a voter has refused it.
    package var sendsMax = 3
    /// The first back-off is a random part of this span. The span doubles with each attempt, up to 32 times
    /// its length.
    package var backoff: Instant.Span
    /// The time after which an unfinished step of a change of epoch is repeated.
    package var drivePeriod: Instant.Span

    /// How often a voter checks whether the voters have to change.
    package var choicePeriod: Instant.Span = .seconds(1)
    /// How long a node must have been alive to become a voter. This keeps out nodes that come and go. In a
    /// young mesh a quarter of its age is enough (`Electorate.choose`). A node with a `--bootstrap-expect` above 1
    /// is meant to stay, and need not wait.
    package var candidateAge: Instant.Span = .seconds(60)
    /// How long a voter may be gone, or not vote, before another node replaces it. It is longer than a restart of
    /// the program. With the failure detector before it (5 s) and the change of voters after it (2 s), a dead
    /// voter is replaced within 30 s.
    package var replaceAfter: Instant.Span = .seconds(15)
    /// How long a node that founds the voters alone first waits for news of others, if it may have peers.
    package var foundingPatience: Instant.Span = .seconds(3)
    /// Bytes a second for votes, including headers. A new coordinator writes all slots of its pool, which is
    /// 2.4 MB for the largest bots.
    package var bytesPerSecond = 1_048_576

    package init(answerTimeout: Instant.Span, backoff: Instant.Span, drivePeriod: Instant.Span) {
        self.answerTimeout = answerTimeout
        self.backoff = backoff
        self.drivePeriod = drivePeriod
    }

    /// For nodes on one machine.
    package static let local = {
        var timing = VotingTiming(
            answerTimeout: .milliseconds(100), backoff: .milliseconds(10), drivePeriod: .milliseconds(200))
        timing.candidateAge = .seconds(10)
        return timing
    }()
    /// For nodes at one site or a few.
    package static let lan = VotingTiming(
        answerTimeout: .milliseconds(150), backoff: .milliseconds(20), drivePeriod: .milliseconds(300))
    /// For nodes on several continents.
    package static let wan = {
        var timing = VotingTiming(
            answerTimeout: .milliseconds(600), backoff: .milliseconds(80), drivePeriod: .milliseconds(1_000))
        // The failure detector takes three times as long as in `lan`.
        timing.replaceAfter = .seconds(8)
        return timing
    }()
}
