import TestTraits
import Testing

@testable import GossipCore
@testable import Simulation

@Suite("Many nodes start at once")
struct MassStartTests {
    @Test(
        "All list each other before most notices are checked, and then get those too", .slow,
        arguments: 1...3 as ClosedRange<UInt64>)
    func recordsFirst(seed: UInt64) {
        var world = World(options: Scenario.options(seed, 60))
        world.startAll()
        let isComplete = world.run(atMost: .seconds(3)) { $0.isComplete }
        world.run(for: .seconds(1))
        let notices = world.hosts.reduce(0) { $0 + ($1.node?.entries(in: .notices).count ?? 0) }
        #expect(isComplete && notices < 60 * 60 / 2)
        let isConverged = world.run(atMost: .seconds(8)) { $0.isConverged }
        #expect(isConverged)
    }

    @Test("A seed that starts a moment late is found within a second")
    func lateSeed() {
        var options = Scenario.options(1, 2)
        options.seeds = 1
        var world = World(options: options)
        world.start(1)
        world.run(for: .milliseconds(300))
        world.start(0)
        let isComplete = world.run(atMost: .seconds(1)) { $0.isComplete }
        #expect(isComplete)
    }
}
