import GossipCore
import TestTraits
import Testing

@testable import Simulation

@Suite("Founding by the first seed")
struct FoundingTests {
    @Test("Whatever the order of the starts, there is one mesh with voters", .slow, arguments: 0..<20)
    func anyOrder(seed: Int) {
        var world = World.joined(7, seed: seed)
        var order = SeededGenerator(seed: UInt64(seed))
        for host in (0..<7).shuffled(using: &order) {
            #expect(world.hosts[0].isUp || world.hosts.allSatisfy { !$0.isUp || $0.voting.lacksFounder })
            world.start(host)
            world.run(for: .milliseconds(order.below(4_000)))
        }
        world.settle(voters: 5)
        #expect(world.hosts.allSatisfy { $0.voting.quarrel == nil })
    }

    @Test("Two halves that do not see each other at first are one mesh at the end")
    func halves() {
        var world = World.joined(6, seed: 1)
        world.cut([1, 3, 5])
        world.startAll()
        world.run(for: .seconds(30))
        #expect(world.hosts[0].voting.voters.count == 3)
        #expect([1, 3, 5].allSatisfy { world.hosts[$0].voting.lineage == nil })
        world.heal()
        world.settle(voters: 5)
    }

    @Test("The first seed joins the voters that there are, if it lost its disk")
    func wiped() {
        var world = World.joined(4, seed: 2)
        world.startAll()
        world.settle(voters: 3)
        let lineage = world.hosts[1].voting.lineage
        world.crash(0)
        world.perform(.loseIdentity(0))
        world.start(0)
        world.run(for: .seconds(10))
        #expect(world.hosts[0].voting.lineage == lineage)
    }

    @Test("If its name is resolved late, the first seed still asks the others before it founds")
    func lateNames() {
        var world = World.joined(3, seed: 3)
        world.hosts[1].expects = 1
        world.hosts[1].seeds = []
        world.start(1)
        // Until its own name is known, host 0 only has the address of a host that does not answer.
        world.hosts[0].seeds = [2]
        world.start(0)
        world.run(for: .seconds(10))
        #expect(world.hosts[0].voting.lineage == nil)
        world.hosts[0].seeds = [0, 1]
        world.run(for: .seconds(10))
        #expect(world.hosts[0].voting.lineage == world.hosts[1].voting.lineage)
    }
}
