import GossipCore
import TestTraits
import Testing

@testable import Simulation

@Suite("Reports of the simulator", .slow)
struct ReportTests {
    @Test(
        "A failure report has the seed, the violation, the last relevant events, and the command to replay it"
    )
    func failure() throws {
        var run = Swarm.run(seed: 7)
        run.options.mutant = .incarnationFalls
        let outcome = run.perform()
        let violation = try #require(outcome.violations.first { $0.invariant == "INV-5" })
        let text = outcome.report(replay: "--seed 7").joined(separator: "\n")
        #expect(text.hasPrefix("seed 7: FAILED, \(run.options.hosts) hosts"))
        #expect(text.contains(violation.description))
        #expect(text.hasSuffix("replay: scripts/simulate --seed 7 --trace FILE"))
        // The events end with the first violation, and single datagrams are left out.
        #expect(!outcome.lastEvents.isEmpty && outcome.lastEvents.count <= TraceExcerpt.linesMax)
        #expect(!outcome.lastEvents.contains { $0.contains(" sent ") || $0.contains(" delivered ") })
        let first = try #require(outcome.violations.map(\.time).min())
        #expect(
            outcome.lastEvents.allSatisfy {
                Double($0.prefix { $0 != " " }) ?? .infinity <= Double(first) / 1e9 + 1e-5
            })
    }

    @Test("A failure report lists the items in which maps differ")
    func difference() {
        var options = Scenario.options(5, 6)
        options.conditions.loss = 0
        let run = Run(
            title: "split", options: options,
            steps: Scenario.starts(0..<6) + Scenario.bots(3, hosts: 6, from: .seconds(20)) + [
                Step(.seconds(10), .split(6, first: 3))
            ], faultsEnd: .seconds(25), bound: .seconds(5))
        let outcome = run.perform()
        #expect(outcome.violations.contains { $0.invariant == "INV-12" })
        #expect(outcome.differences.contains { $0.contains("lacks it") || $0.contains("dead") })
    }
}
