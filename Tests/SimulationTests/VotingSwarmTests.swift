import TestTraits
import Testing

@testable import Simulation

/// Runs a few seeds. `simulate --voting --seeds 10000` runs more.
@Suite("Simulated voters", .slow)
struct VotingSwarmTests {
    @Test("Random faults include every kind and violate no invariant")
    func holds() {
        var facts = VotingFacts()
        // These include seeds with Ed25519, with a story, with a disk that is rolled back, and one that runs twice.
        for seed in 38...50 as ClosedRange<UInt64> {
            let outcome = VotingSwarm.run(seed: seed)
            #expect(outcome.violation == nil, "seed \(seed)")
            #expect(outcome.facts.decided > 0, "seed \(seed)")
            #expect(outcome.facts.forgedRejected == outcome.facts.forged, "seed \(seed)")
            facts.add(outcome.facts)
        }
        #expect(facts.missing == [])
    }

    @Test("Every story goes as written and violates no invariant", arguments: VotingStory.allCases)
    func sound(story: VotingStory) {
        for seed in 1...2 as ClosedRange<UInt64> {
            let outcome = VotingSwarm.perform(VotingPlan(story: story, seed: seed))
            #expect(outcome.violation == nil, "seed \(seed)")
            #expect(outcome.isPlayed, "seed \(seed)")
        }
    }

    @Test("Equal seeds give equal traces, and different seeds different ones")
    func trace() {
        let digests = [VotingPlan(seed: 4), VotingPlan(seed: 4), VotingPlan(seed: 5)].map {
            VotingSwarm.perform($0).digest
        }
        #expect(digests[0] == digests[1])
        #expect(digests[0] != digests[2])
    }
}
