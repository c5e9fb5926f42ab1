package import GossipCore

/// Times the writes to the state directory, and decides whether the disk is slow or hangs.
package struct DiskMeter {
    package private(set) var writes = 0
    package private(set) var total = Instant.Span.zero
    private var begunAt: Instant?
    private var endedAt: Instant?
    /// The last writes. Their median counts, so that a single stall raises no alarm.
    private var recent = [Instant.Span](repeating: .zero, count: 5)

    /// A spinning disk needs 10 to 30 ms for an fsync.
    private static let slow = Instant.Span.milliseconds(200)
    private static let hung = Instant.Span.seconds(5)

    /// A write waits for the disk's thread, or begins. The earlier of the two counts.
    mutating func begin(at now: Instant) { begunAt = begunAt ?? now }

    mutating func end(at now: Instant) {
        let span = pending(at: now)
        (begunAt, endedAt) = (nil, now)
        writes += 1
        total = total + span
        recent = recent.dropFirst() + [span]
    }

    package func pending(at now: Instant) -> Instant.Span { begunAt.map { now - $0 } ?? .zero }

    func isHung(at now: Instant) -> Bool { pending(at: now) >= Self.hung }

    package func delay(at now: Instant) -> DiskDelay? {
        if isHung(at: now) { return .hung }
        let median = recent.sorted()[recent.count / 2]
        // Rounded, so that the text of the problem does not change with each write.
        return median >= Self.slow ? .slow(milliseconds: Int(median.nanoseconds / 50_000_000) * 50) : nil
    }

    /// Whether to time a write of no other use. An idle node would otherwise notice neither a fault nor its end.
    func isProbeDue(at now: Instant) -> Bool {
        guard begunAt == nil else { return false }
        let pause = Instant.Span.seconds(recent.contains { $0 >= Self.slow } ? 1 : 15)
        return endedAt.map { now - $0 >= pause } ?? true
    }
}
