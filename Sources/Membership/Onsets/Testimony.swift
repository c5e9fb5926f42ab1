package import GossipCore

/// When something began that is still so, such as a problem or the outage of a shard.
package struct Onset: Hashable, Sendable {
    /// Measured from the zero of this node's monotonic clock. It is negative for a time before the host booted.
    package var start: Instant.Span
    /// Whether a node saw it begin. Otherwise `start` only says when it was first found.
    package var isWitnessed: Bool
    /// Where it was last well, if that matters.
    package var node: NodeID?

    package init(start: Instant.Span, isWitnessed: Bool, node: NodeID? = nil) {
        (self.start, self.isWitnessed, self.node) = (start, isWitnessed, node)
    }

    package func age(at now: Instant) -> Instant.Span { now - .zero - start }
}

/// The onsets that a node knows. Their keys are hashes, which mean nothing to the roster.
package struct Testimony: Hashable, Sendable {
    package var onsets: [UInt64: Onset] = [:]
    /// Whether the node sees everything, so that a missing onset has not begun.
    package var isComplete = false

    package init() {}
}

/// ```
/// 160 ask
/// 161 answer   complete 1 | count 1 | onsets, each: key 8 | age, varint ms | witnessed 1 | node, 1 if there, then 16
/// ```
/// Only ages travel, so the clocks of two nodes are never compared.
extension Testimony {
    static let question: [UInt8] = [160]

    /// The oldest ones are sent. At 32 bytes each, they fit one message.
    private static let onsetsMax = 30
    private static let ageMillisecondsMax: UInt64 = 1 << 40

    func encoded(at now: Instant) -> [UInt8] {
        let oldest = onsets.sorted { ($0.value.start, $0.key) < ($1.value.start, $1.key) }.prefix(
            Self.onsetsMax)
        var writer = PayloadWriter(kind: 161)
        writer.byte(isComplete && oldest.count == onsets.count ? 1 : 0)
        writer.byte(UInt8(oldest.count))
        for (key, onset) in oldest {
            writer.word64(key)
            writer.varint(
                min(UInt64(clamping: onset.age(at: now).nanoseconds / 1_000_000), Self.ageMillisecondsMax))
            writer.byte(onset.isWitnessed ? 1 : 0)
            writer.optional(onset.node) { $0.node($1) }
        }
        return writer.bytes
    }

    init?(decoding message: [UInt8], at now: Instant) {
        var reader = PayloadReader(message)
        guard reader.byte() == 161, let isComplete = reader.flag(), let count = reader.byte() else {
            return nil
        }
        self.isComplete = isComplete
        for _ in 0..<count {
            guard let key = reader.word64(), let age = reader.varint(max: Self.ageMillisecondsMax),
                let isWitnessed = reader.flag(), let node = reader.optional({ $0.node() })
            else { return nil }
            onsets[key] = Onset(
                start: now - .zero - .milliseconds(Int(age)), isWitnessed: isWitnessed, node: node.value)
        }
    }
}
