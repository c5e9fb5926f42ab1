/// The result of one seed.
package struct VotingOutcome: Sendable {
    package var seed: UInt64
    package var violation: Violation?
    package var facts: VotingFacts
    /// The digest of the trace.
    package var digest: UInt64
    /// Whether the story went as written. True if there was none.
    var isPlayed: Bool

    package var passed: Bool { violation == nil }
}
