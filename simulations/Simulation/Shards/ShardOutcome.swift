/// The result of one seed.
package struct ShardOutcome: Sendable {
    package var seed: UInt64
    package var violation: String?
    package var facts: ShardFacts
    /// A digest of the times and the order of all events.
    package var digest: UInt64
    /// Seconds from the last fault until every living bot ran a shard, or nil if that took too long.
    package var settledAfter: Double?

    package var passed: Bool { violation == nil }
}
