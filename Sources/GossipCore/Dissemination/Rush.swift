/// A time in which many nodes join, as when a whole mesh starts (docs/internals/protocol.md, Overload).
///
/// Each newcomer costs every node two signatures, for its record and for its notice. Nodes can work together once they have the
/// records, so the notices wait until the rush is over.
struct Rush: Sendable {
    private var joins = 0
    private var beganAt = Instant.zero
    private var endsAt = Instant.zero
    /// The notices to pass on afterwards.
    private var postponed: [(update: Update, urgency: Update.Urgency)] = []

    private static let joinsMin = 16
    /// The first node to have all records must leave the last one time to get them.
    private static let calm = Instant.Span.seconds(3)
    private static let spanMax = Instant.Span.seconds(10)

    /// Whether the last joins were a rush, even if that is over.
    var hasBegun: Bool { joins >= Self.joinsMin }

    func isOn(at now: Instant) -> Bool {
        guard hasBegun, now < min(endsAt, beganAt + Self.spanMax) else { return false }
        // Where the joins came quickly, the other nodes are not far behind.
        let (silence, length) = (Self.calm - (endsAt - now), endsAt - beganAt - Self.calm)
        return silence < max(length, .seconds(1))
    }

    mutating func onJoin(at now: Instant) {
        if now >= endsAt { (joins, beganAt) = (0, now) }
        (joins, endsAt) = (joins + 1, now + Self.calm)
    }

    /// - Returns: false if the update has to leave now.
    mutating func postpone(_ update: Update, _ urgency: Update.Urgency, at now: Instant) -> Bool {
        guard isOn(at: now), case .entry(let key) = update, key.space == .notices,
            postponed.count < Limits.updatesMax
        else { return false }
        postponed.append((update, urgency))
        return true
    }

    mutating func takeDue(at now: Instant) -> [(update: Update, urgency: Update.Urgency)] {
        isOn(at: now) ? [] : exchange(&postponed, with: [])
    }
}
