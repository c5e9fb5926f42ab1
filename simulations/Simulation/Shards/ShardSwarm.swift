import Membership

/// Runs shards and their bots in virtual time with random faults, one run for each seed (docs/internals/grants.md, Why it is
/// exclusive).
package enum ShardSwarm {
    /// One seed in this many runs twice, to check that it gives the same trace (INV-14).
    static let twiceEvery: UInt64 = 16

    /// The stories that can run instead of random faults.
    package static var stories: [String] {
        ShardStory.allCases.map(\.rawValue) + ProductStory.allCases.map(\.rawValue)
    }

    /// - Parameters:
    ///   - story: one of `stories`, or nil for random faults.
    ///   - sink: receives the trace as lines of text.
    package static func run(
        seed: UInt64, story: String? = nil, sink: ((String) -> Void)? = nil
    ) -> ShardOutcome {
        let productStory = story.flatMap(ProductStory.init(rawValue:))
        let story = story.flatMap(ShardStory.init(rawValue:))
        func perform() -> ShardOutcome {
            if let productStory { return productStory.perform(seed: seed, sink: sink) }
            return story?.perform(seed: seed, sink: sink) ?? ShardRun.run(seed: seed, sink: sink)
        }
        var outcome = perform()
        guard sink == nil, seed % twiceEvery == 0, outcome.violation == nil else { return outcome }
        outcome.facts.count("seeds run twice")
        if perform().digest != outcome.digest { outcome.violation = "INV-14: seed \(seed) gave two traces" }
        return outcome
    }
}
