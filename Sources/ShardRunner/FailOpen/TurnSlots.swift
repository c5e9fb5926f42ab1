import GossipCore

/// The moments at which hosts identify that cannot reach each other (docs/internals/fail-open.md). A refused identify may restart
/// Discord's window, so hosts that are out of step can block each other for good. In step, one of them gets in each time.
struct TurnSlots: Sendable {
    /// In milliseconds. Slots begin at its multiples on Discord's clock.
    static let period = 6_000
    private static let length = 500

    private let clock: DiscordClock

    /// - Returns: nil until the program has told Discord's time, which is after its first question for a turn.
    init?(of runner: Runner) {
        guard let clock = runner.run?.gate.clock, clock.isSet else { return nil }
        self.clock = clock
    }

    /// The first moment in a slot from this one on.
    func next(from instant: Instant) -> Instant {
        let phase = Int(clock.time(at: instant) % UInt64(Self.period))
        return phase < Self.length ? instant : instant + .milliseconds(Self.period - phase)
    }
}
