/// Notices that other nodes cannot reach this one at its advertised address. Acks go to the source of a ping, but pings go
/// to the advertised address. So a node with a wrong address gets acks and no pings.
struct Reachability: Sendable {
    /// The acks since the last ping.
    private var acks: (first: Instant, last: Instant)?
    private let period: Instant.Span

    /// A node is pinged about once a period, and a lost ping is repeated three times.
    private static let periodsWithoutPing = 20
    /// A longer silence is a partition, which says nothing about the address. A suspected node probes every ninth period.
    private static let periodsBetweenAcksMax = 15

    init(period: Instant.Span) { self.period = period }

    /// A ping arrived at the advertised address, or that address changed.
    mutating func reset() { acks = nil }

    mutating func onAck(at now: Instant) { acks = (recentAcks(at: now)?.first ?? now, now) }

    func isUnreachable(at now: Instant) -> Bool {
        recentAcks(at: now).map { $0.last - $0.first >= period * Self.periodsWithoutPing } ?? false
    }

    private func recentAcks(at now: Instant) -> (first: Instant, last: Instant)? {
        acks.flatMap { now - $0.last <= period * Self.periodsBetweenAcksMax ? $0 : nil }
    }
}
