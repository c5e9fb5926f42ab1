import GossipCore

/// Runs the voters in virtual time with random faults, one run for each seed (docs/internals/voting.md, What was checked).
package enum VotingSwarm {
    /// One seed in this many runs twice, to check that it gives the same trace (INV-14).
    static let twiceEvery: UInt64 = 16

    /// The stories that can run without random faults.
    package static var stories: [String] { VotingStory.allCases.map(\.rawValue) }

    /// - Parameters:
    ///   - story: one of `stories`, or nil for random faults.
    ///   - sink: receives the trace as lines of text.
    package static func run(
        seed: UInt64, story: String? = nil, sink: ((String) -> Void)? = nil
    ) -> VotingOutcome {
        let story = story.flatMap(VotingStory.init(rawValue:))
        let plan = story.map { VotingPlan(story: $0, seed: seed) } ?? VotingPlan(seed: seed)
        var outcome = perform(plan, sink: sink)
        guard sink == nil, seed % twiceEvery == 0, outcome.violation == nil else { return outcome }
        outcome.facts.ranTwice += 1
        let again = perform(plan)
        if again.digest != outcome.digest {
            outcome.violation = Violation(
                invariant: "INV-14", time: 0, text: "seed \(seed) gave two traces")
        }
        return outcome
    }

    static func perform(_ plan: VotingPlan, sink: ((String) -> Void)? = nil) -> VotingOutcome {
        SignatureScheme.$current.withValue(plan.signatures) {
            var world = VotingWorld(plan: plan)
            world.trace.sink = sink
            world.run(30)
            let isPlayed = plan.story.map { world.play($0) } ?? true
            world.phase = .faults
            world.schedule(.step, after: 0)
            world.run(until: world.now + .milliseconds(60_000)) { $0.stepsLeft <= 0 }
            world.audit()
            if let story = plan.story, !isPlayed {
                world.checker.report("\(story) did not go as written", "story", at: world.now)
            }
            world.facts.numbers = world.checker.numbersGiven
            world.facts.realSignatures = plan.signatures == .ed25519 ? 1 : 0
            return VotingOutcome(
                seed: plan.seed, violation: world.checker.violation, facts: world.facts,
                digest: world.trace.digest, isPlayed: isPlayed)
        }
    }
}
