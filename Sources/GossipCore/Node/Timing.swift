/// The timing and the quotas of the protocol. `docs/measurements` has results for `lan`.
public struct Timing: Hashable, Sendable {
    /// The protocol period (SWIM's T').
    package var probePeriod: Instant.Span
    /// How long the answer to a ping may take before the target is pinged again, also through other members. It
    /// grows with the local health score. A probe takes four of these, less than a period.
    package var probeTimeout: Instant.Span
    /// Members that are asked to ping the target, too (SWIM's k).
    package var indirectProbes: Int
    /// The highest local health score (Lifeguard's S).
    package var localHealthMax: Int
    /// The time between two gossip rounds.
    package var gossipPeriod: Instant.Span
    /// Peers that a gossip round goes to.
    package var gossipFanout: Int
    /// How often updates are sent (SWIM's lambda). Each node sends an update lambda * ceil(log10(n + 1))
    /// times.
    package var retransmitFactor: Int
    /// The shortest time that a suspect has until it is pinged for the last time, however many members confirm the
    /// suspicion. A probe takes four timeouts before that, and the last pings take two. So nobody is called dead
    /// who was silent for less than `suspicionMin + 6 * probeTimeout`.
    package var suspicionMin: Instant.Span
    /// The same time if nobody confirms the suspicion.
    package var suspicionMax: Instant.Span
    /// Independent confirmations that shorten the time to `suspicionMin` (Lifeguard's K).
    package var suspicionConfirmations: Int
    /// The time between two dials of dead members or seeds, which go on for ever.
    package var dialPeriod: Instant.Span
    /// The shortest time between two reconciliations that a node starts.
    package var reconcilePeriod: Instant.Span
    /// Bytes a second for gossip, dialling and reconciliation, including headers.
    package var gossipBytesPerSecond: Int
    /// Bytes a second for messages of the domain, including headers. A voter sends the reports of 5,000
    /// clusters, 45 KB/s, to up to 64 subscribers.
    package var messageBytesPerSecond: Int

    /// For nodes on one machine.
    public static let local = Timing(
        probePeriod: .milliseconds(500), probeTimeout: .milliseconds(100), indirectProbes: 3,
        localHealthMax: 8, gossipPeriod: .milliseconds(25), gossipFanout: 4, retransmitFactor: 4,
        suspicionMin: .milliseconds(1_000), suspicionMax: .milliseconds(6_000), suspicionConfirmations: 3,
        dialPeriod: .seconds(2), reconcilePeriod: .milliseconds(500),
        gossipBytesPerSecond: 262_144, messageBytesPerSecond: 4 << 20)

    /// For nodes at one site or a few.
    public static let lan = Timing(
        probePeriod: .seconds(1), probeTimeout: .milliseconds(200), indirectProbes: 3,
        localHealthMax: 8, gossipPeriod: .milliseconds(50), gossipFanout: 4, retransmitFactor: 4,
        suspicionMin: .milliseconds(800), suspicionMax: .milliseconds(12_000), suspicionConfirmations: 3,
        dialPeriod: .seconds(2), reconcilePeriod: .seconds(1),
        gossipBytesPerSecond: 163_840, messageBytesPerSecond: 4 << 20)

    /// For nodes on several continents.
    public static let wan = Timing(
        probePeriod: .seconds(3), probeTimeout: .milliseconds(600), indirectProbes: 3,
        localHealthMax: 8, gossipPeriod: .milliseconds(200), gossipFanout: 4, retransmitFactor: 4,
        suspicionMin: .seconds(6), suspicionMax: .seconds(36), suspicionConfirmations: 3,
        dialPeriod: .seconds(5), reconcilePeriod: .seconds(3),
        gossipBytesPerSecond: 65_536, messageBytesPerSecond: 1 << 20)
}
