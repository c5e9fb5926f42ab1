package import GossipCore

/// The behaviour of the virtual network. Shares are between 0 and 1.
package struct NetworkConditions: Sendable, Hashable {
    /// The shortest delay of a datagram.
    package var delayMin: Instant.Span = Instant.Span(nanoseconds: 150_000)
    /// The mean of the additional delay, which is exponentially distributed.
    package var delayMean: Instant.Span = Instant.Span(nanoseconds: 250_000)
    package var loss = 0.0
    package var duplication = 0.0
    /// The share of datagrams in which one bit is flipped.
    package var corruption = 0.0
    package var truncation = 0.0
    /// The share of datagrams that are delayed by up to `reorderingMax`, so that later ones overtake them.
    package var reordering = 0.0
    package var reorderingMax: Instant.Span = .milliseconds(200)
    /// The share of datagrams with which an old one arrives once more.
    package var replay = 0.0

    package init() {}

    /// Whether datagrams are lost, or so late that a probe may fail.
    package var isFaulty: Bool { loss > 0 || corruption > 0 || truncation > 0 || reordering > 0 }
}
