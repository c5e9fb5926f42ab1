import GossipCore

/// The level that a figure has reached for 45 of the last 90 s. A start or a short spike does not move it.
struct LastingLevel: Sendable {
    private static let span = Instant.Span.seconds(45)
    /// A single long block counts for no more than this.
    private static let weightMax = Instant.Span.seconds(16)

    private var samples: [(value: Double, at: Instant, weight: Instant.Span)] = []
    /// nil until it was measured for long enough.
    private(set) var value: Double?

    /// - Parameter sample: the mean since the last one.
    mutating func add(_ sample: Double, at now: Instant) {
        samples.append((sample, now, min(now - (samples.last?.at ?? now), Self.weightMax)))
        samples.removeAll { now - $0.at >= Self.span * 2 }
        var covered = Instant.Span.zero
        value =
            samples.sorted { $0.value > $1.value }.first {
                covered = covered + $0.weight
                return covered >= Self.span
            }?.value
    }
}
