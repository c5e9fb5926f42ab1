import GossipCore

/// Tells within a second that a loaded standby has stopped answering, so that no holder pauses for it (docs/internals/switching.md).
/// Times are `ProgramHealth`'s uptime, which leaves out the pauses of `exec`.
struct StandbyPulse {
    /// How often its adapter sends `alive`.
    private static let period = Instant.Span.milliseconds(250)
    private static let slack = period * 3

    private var heardAt: Instant.Span
    /// A bot that has come back from a silence is busy, not hung. Without this allowance, a pool of busy standbys would
    /// never be ready at the same time.
    private var longestSilence = period

    init(at uptime: Instant.Span) { heardAt = uptime }

    mutating func onMessage(at uptime: Instant.Span) {
        (longestSilence, heardAt) = (max(longestSilence, uptime - heardAt), uptime)
    }

    func isOverdue(at uptime: Instant.Span) -> Bool { uptime - heardAt > longestSilence + Self.slack }
}
