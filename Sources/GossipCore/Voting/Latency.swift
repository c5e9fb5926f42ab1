/// How long something has taken lately. A single long sample, as after a partition or a pause, counts only until the next one.
/// Two in a row are remembered for half a minute.
struct Latency: Sendable {
    private var last = (span: Instant.Span.zero, at: Instant.zero)
    private var peak = (span: Instant.Span.zero, at: Instant.zero)

    private static let memory = Instant.Span.seconds(30)

    /// Of overlapping operations only the first counts, since one stall delays them all.
    mutating func onDone(since start: Instant, at now: Instant) {
        guard start >= last.at else { return }
        let repeated = min(now - start, last.span)
        if repeated >= peak.span || now - peak.at >= Self.memory { peak = (repeated, now) }
        last = (now - start, now)
    }

    func estimate(at now: Instant) -> Instant.Span {
        max(now - last.at < Self.memory ? last.span : .zero, now - peak.at < Self.memory ? peak.span : .zero)
    }
}
