import TestTraits
import Testing

@testable import Simulation

@Suite("First scenario: 50 hosts, 10 % loss, a crash, a partition that heals", .slow)
struct FirstPathTests {
    @Test("All maps become equal in time after the faults")
    func converges() throws {
        let scenario = try #require(Scenario.named("first-path"))
        let outcome = scenario.run(1, 50).perform()
        #expect(outcome.violations == [])
        #expect(outcome.convergedAfter != nil)
        #expect(outcome.facts.lost > 0 && outcome.facts.blocked > 0 && outcome.facts.crashes == 1)
    }

    @Test("Equal seeds give equal traces, and different seeds different ones (INV-14)")
    func repeats() throws {
        let scenario = try #require(Scenario.named("first-path"))
        let digests = [7, 7, 8].map { scenario.run($0, 20).perform().digest }
        #expect(digests[0] == digests[1])
        #expect(digests[0] != digests[2])
    }
}
