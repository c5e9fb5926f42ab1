/// How busy the mesh is, judged by the entries that arrive (docs/internals/protocol.md, Overload).
///
/// In a burst of changes, nodes answer late, and the voters latest. Suspecting them would add gossip to the load. Every node sees
/// the burst, so all of them wait longer without a word between them.
struct Strain: Sendable {
    /// Entries, of which half are forgotten in each `halfLife`.
    private var count = 0
    private var halvedAt = Instant.zero

    private static let halfLife = Instant.Span.seconds(2)
    private static let entriesPerPoint = 12
    private static let pointsMax = 6
    /// So the timeouts are plain again within 10 s after a burst.
    private static let countMax = entriesPerPoint * 31

    mutating func onEntry(at now: Instant) {
        let halvings = halvings(at: now)
        count = min(count >> halvings + 1, Self.countMax)
        halvedAt = halvedAt + Self.halfLife * halvings
    }

    /// On the scale of `LocalHealth.score`.
    func points(at now: Instant) -> Int {
        min(count >> halvings(at: now) / Self.entriesPerPoint, Self.pointsMax)
    }

    private func halvings(at now: Instant) -> Int {
        Int((now - halvedAt).nanoseconds / Self.halfLife.nanoseconds)
    }
}
