import GossipCore

/// Discord's time, as a program tells it. `exec` needs it to divide events for a program that hangs (docs/concepts/repairs.md).
struct DiscordClock: Sendable {
    private var reading: (time: UInt64, at: Instant)?
    private var unanswered = 0

    var isSet: Bool { reading != nil }
    /// Whether the program has read all that it was told before the last question.
    var isAnswered: Bool { unanswered == 0 }

    mutating func ask(_ outbox: inout RunnerOutbox) {
        unanswered += 1
        outbox.actions.append(.tell(.clock))
    }

    mutating func askIfDue(at now: Instant, _ outbox: inout RunnerOutbox) {
        if isAnswered, reading.map({ now - $0.at >= Runner.minute }) ?? true { ask(&outbox) }
    }

    mutating func take(_ time: UInt64, at now: Instant) {
        (reading, unanswered) = ((time, now), max(unanswered - 1, 0))
    }

    /// In milliseconds, and at least 1.
    func time(at instant: Instant, minus milliseconds: UInt32 = 0) -> UInt64 {
        guard let reading else { return 1 }
        return UInt64(
            max(Int64(reading.time) + (instant - reading.at).nanoseconds / 1_000_000 - Int64(milliseconds), 1)
        )
    }
}
