import TestTraits
import Testing

@testable import GossipCore
@testable import Simulation

@Suite("Which of two meshes gives way")
struct MeetingTests {
    /// Two meshes that do not know each other yet: hosts 0 to `count - 1`, and `others` more. Each founds its own
    /// voters.
    private func meshes(_ count: Int, _ others: Int, seed: UInt64 = 1) -> World {
        var world = World(count + others, expecting: 0, seed: seed)
        for host in world.hosts.indices {
            let first = host < count ? 0 : count
            world.hosts[host].expects = host == first ? 1 : 0
            world.hosts[host].seeds = host == first ? [] : [first]
        }
        world.cut(Set(count..<count + others))
        world.startAll()
        world.run(for: .seconds(20))
        return world
    }

    private func meet(_ world: inout World) {
        world.heal()
        introduce(0, in: &world)
    }

    /// Tells a host of all others.
    private func introduce(_ host: Int, in world: inout World) {
        world.command(.seeds(world.hosts.map(\.address)), at: host)
    }

    private func isOne(_ world: World) -> Bool {
        world.hosts.allSatisfy { host in
            host.voting.lineage == world.hosts[0].voting.lineage && host.voting.quarrel == nil
                && host.voting.hasMajority && !host.voting.isYielding
        }
    }

    /// The first host that votes.
    private func voter(_ world: World, in hosts: Range<Int>) throws -> Int {
        try #require(hosts.first { world.hosts[$0].voting.isVoter })
    }

    @Test("A node whose mesh gave out nothing joins the other one by itself, and keeps its id")
    func stray() throws {
        var world = meshes(3, 1)
        let (lineage, id) = (world.hosts[0].voting.lineage, world.hosts[3].id)
        #expect(world.decide("a", "x", at: try voter(world, in: 0..<3)) == "x")
        meet(&world)
        #expect(world.run(atMost: .seconds(30)) { isOne($0) })
        #expect(world.hosts[3].voting.lineage == lineage)
        #expect(world.hosts[3].node?.own.id == id)
        #expect(world.decide("a", "y", at: try voter(world, in: 0..<3)) == "x")
        // What it writes from now on, the others take.
        let key = EntryKey(space: Keyspace(rawValue: 99), bytes: [7])
        world.command(.put(key, payload: [1], token: nil), at: 3)
        #expect(world.run(atMost: .seconds(5)) { $0.hosts.allSatisfy { $0.node?.entry(key) != nil } })
    }

    @Test("An unused mesh of three joins a single node that is in use")
    func unused() throws {
        var world = meshes(3, 1)
        let lineage = world.hosts[3].voting.lineage
        #expect(world.decide("a", "x", at: 3) == "x")
        meet(&world)
        #expect(world.run(atMost: .seconds(40)) { isOne($0) })
        #expect(world.hosts[0].voting.lineage == lineage)
        world.settle(voters: 3)
        #expect(world.decide("a", "y", at: try voter(world, in: 0..<4)) == "x")
    }

    @Test("Several meshes that gave out nothing become one, whenever they meet", .slow, arguments: 0..<20)
    func several(seed: Int) {
        var world = World(4, expecting: 1, seed: UInt64(seed))
        for host in 0..<4 { world.hosts[host].seeds = [] }
        var order = SeededGenerator(seed: UInt64(seed))
        world.startAll()
        world.run(for: .seconds(1))
        for host in 0..<4 {
            introduce(host, in: &world)
            world.run(for: .milliseconds(order.below(4_000)))
        }
        #expect(world.run(atMost: .seconds(60)) { isOne($0) })
    }

    @Test(
        "Of two meshes in use, only the smaller one gives out no shards, and both say so", .slow,
        arguments: [1, 2, 3])
    func yielding(others: Int) throws {
        var world = meshes(4, others)
        #expect(world.decide("a", "x", at: try voter(world, in: 0..<4)) == "x")
        #expect(world.decide("a", "y", at: try voter(world, in: 4..<4 + others)) == "y")
        let smaller = world.hosts[4].voting.lineage
        meet(&world)
        var didLargerYield = false
        /// Whether the smaller mesh yields now, as all nodes say.
        func isSettled(_ world: World) -> Bool {
            didLargerYield = didLargerYield || (0..<4).contains { world.hosts[$0].voting.isYielding }
            return world.hosts.allSatisfy { host in
                host.voting.quarrel?.yielding == smaller && host.voting.isYielding == (host.index >= 4)
            }
        }
        for _ in 0..<100 where !isSettled(world) { world.run(for: .milliseconds(200)) }
        for _ in 0..<30 {
            let holds = isSettled(world)
            #expect(holds)
            world.run(for: .seconds(1))
        }
        #expect(!didLargerYield)
        // Cut off from the larger mesh, the smaller one gives out shards again.
        world.cut(Set(4..<4 + others))
        world.run(for: .seconds(40))
        #expect(!world.hosts[4].voting.isYielding && world.hosts[4].voting.quarrel == nil)
    }

    @Test("All nodes follow when an operator moved a majority of their voters, whatever they hold", .slow)
    func following() throws {
        var world = meshes(3, 5)
        #expect(world.decide("a", "x", at: try voter(world, in: 0..<3)) == "x")
        #expect(world.decide("a", "y", at: try voter(world, in: 3..<8)) == "y")
        let chosen = try #require(world.hosts[0].voting.lineage)
        meet(&world)
        world.run(for: .seconds(10))
        let voters = (3..<8).filter { world.hosts[$0].voting.isVoter }
        #expect(voters.count == 5)
        for host in voters.prefix(3) {
            #expect(world.hosts[7].voting.lineage != chosen)
            world.crash(host)
            world.hosts[host].disk.replace(with: Restored(rows: [.adopting(chosen)]))
            world.start(host)
            world.run(for: .seconds(3))
        }
        #expect(world.run(atMost: .seconds(60)) { isOne($0) })
        #expect(world.hosts[0].voting.lineage == chosen)
    }

    @Test(
        "A crash while a node goes over leaves it in one of the two meshes, and it comes over all the same",
        .slow,
        arguments: 0..<10)
    func crash(seed: Int) throws {
        var world = meshes(3, 1, seed: UInt64(seed))
        #expect(world.decide("a", "x", at: try voter(world, in: 0..<3)) == "x")
        let (lineage, former) = (world.hosts[0].voting.lineage, world.hosts[3].voting.lineage)
        meet(&world)
        #expect(world.run(atMost: .seconds(30)) { $0.hosts[3].voting.lineage == lineage })
        // The disk has confirmed nothing of this yet.
        world.crash(3)
        world.start(3)
        world.run(for: .milliseconds(1))
        #expect([lineage, former].contains(world.hosts[3].voting.lineage))
        #expect(world.run(atMost: .seconds(30)) { isOne($0) })
        world.crash(3)
        world.start(3)
        world.run(for: .milliseconds(1))
        #expect(world.hosts[3].voting.lineage == lineage)
    }
}
