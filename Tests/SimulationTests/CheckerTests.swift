import GossipCore
import TestTraits
import Testing

@testable import Simulation

@Suite("Every checker notices a broken invariant")
struct CheckerTests {
    /// Runs ten hosts and six bots. One host crashes and is forgotten.
    /// - Returns: the invariants that were violated.
    private func violated(by mutant: Mutant?, extra: [Step] = [], replay: Bool = false) -> Set<String> {
        var options = Scenario.options(5, 10)
        options.mutant = mutant
        if replay { options.conditions.replay = 0.2 }
        let steps =
            Scenario.starts(0..<10) + Scenario.bots(6, hosts: 9, from: .seconds(3)) + [
                Step(.seconds(8), .crash(9)), Step(.seconds(25), .forget(9, by: 0)),
            ]
        let run = Run(
            title: "checkers", options: options, steps: steps + extra, faultsEnd: .seconds(35),
            bound: .seconds(5))
        return Set(run.perform().violations.map(\.invariant))
    }

    @Test("A run without a mutant violates no invariant", .slow)
    func sound() {
        #expect(violated(by: nil, replay: true) == [])
        #expect(violated(by: nil, extra: [Step(.seconds(12), .pause(3, for: .seconds(20)))]) == [])
    }

    @Test(
        "Each mutant violates the invariant that it breaks", .slow,
        arguments: [
            (.allAreFirst, "INV-1"), (.numbersSkip, "INV-2"), (.incarnationFalls, "INV-5"),
            (.forgottenReturns, "INV-6"), (.datagramsTooLong, "INV-8"), (.freshIsReplay, "INV-9"),
            (.countsHundredfold, "INV-11"), (.numbersInvented, "INV-15"),
        ] as [(Mutant, String)])
    func broken(mutant: Mutant, invariant: String) {
        #expect(violated(by: mutant).contains(invariant))
    }

    @Test("A partition that does not heal violates INV-12", .slow)
    func neverEqual() {
        #expect(violated(by: nil, extra: [Step(.seconds(12), .split(10, first: 5))]) == ["INV-12"])
    }

    @Test("A false death without a known fault violates INV-13", .slow)
    func secretLoss() {
        let cut = [
            Step(.seconds(12), .lose(3, out: 1, into: 1)), Step(.seconds(32), .lose(3, out: 0, into: 0)),
        ]
        #expect(violated(by: nil, extra: cut) == [])
        #expect(violated(by: .losesSecretly, extra: cut).contains("INV-13"))
    }

    @Test("A second run violates INV-14 only if its trace differs")
    func differs() {
        func run(_ options: Options) -> World {
            var world = World(options: options)
            world.schedule(Scenario.starts(0..<5))
            world.run(until: .seconds(10))
            return world
        }
        var options = Scenario.options(5, 5, loss: 0.1)
        #expect(SameSeedSameTrace.difference(of: options, run: run) == nil)
        options.mutant = .secondRunDiffers
        #expect(SameSeedSameTrace.difference(of: options, run: run)?.invariant == "INV-14")
    }
}
