import GossipCore

/// Asks the voters since when things have been wrong, and answers that question (docs/reference/problems.md).
///
/// Voters watch the mesh and its pools all the time. Any other node may see an old problem for the first time when somebody
/// asks, and so may a voter after its restart.
struct Witnesses: Sendable {
    /// What this node answers.
    var own = Testimony()
    private var answers: [NodeID: (testimony: Testimony, at: Instant)] = [:]
    private var wantedUntil = Instant.zero
    private var turn = 0
    private(set) var nextDeadline: Instant?

    private static let period = Instant.Span.seconds(3)
    /// Long enough for the next answer to arrive.
    private static let answerLife = Instant.Span.seconds(4)

    /// The answers of the last seconds, in the order of the voters.
    func testimonies(at now: Instant) -> [Testimony] {
        answers.filter { now - $0.value.at <= Self.answerLife }.sorted { $0.key < $1.key }.map(
            \.value.testimony)
    }

    func hasAnswer(at now: Instant) -> Bool { answers.values.contains { now - $0.at <= Self.answerLife } }

    /// Asks until `end`, beginning with the next `wake`.
    mutating func follow(until end: Instant, at now: Instant) {
        wantedUntil = max(wantedUntil, end)
        nextDeadline = nextDeadline ?? now
    }

    /// Asks one voter after the other, and all of them while none answers.
    mutating func wake(_ voters: [NodeID], at now: Instant, into effects: inout Effects) {
        answers = answers.filter { now - $0.value.at <= Self.answerLife }
        nextDeadline = now < wantedUntil ? now + Self.period : nil
        guard nextDeadline != nil, !voters.isEmpty else { return }
        turn = (turn + 1) % voters.count
        for voter in answers.isEmpty ? voters : [voters[turn]] {
            effects.append(.send(to: voter, Testimony.question))
        }
    }

    mutating func take(
        _ message: [UInt8], from sender: NodeID, isVoter: Bool, at now: Instant, into effects: inout Effects
    ) {
        if message.starts(with: Testimony.question) {
            effects.append(.send(to: sender, own.encoded(at: now)))
        } else if isVoter, nextDeadline != nil, let testimony = Testimony(decoding: message, at: now) {
            answers[sender] = (testimony, now)
        }
    }
}
