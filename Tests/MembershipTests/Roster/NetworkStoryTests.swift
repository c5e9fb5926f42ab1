import GossipCore
import TestTraits
import Testing

@testable import Membership
@testable import Operations
@testable import Simulation

@Suite("Wrong addresses and narrow paths")
struct NetworkStoryTests {
    private func problems(_ world: World, _ host: Int) -> [Problem] {
        (world.assessment(host)?.judgement.problems ?? []).filter {
            [.unreachable, .pathMTU, .outOfSync].contains($0.kind)
        }
    }

    /// Hosts 3 and 4 have missed many registrations, and return behind a tunnel. They agree with each other.
    private func tunnel(in inward: Int, out outward: Int, identityBytes: Int = 1, cutSeconds: Double = 10)
        -> World
    {
        var world = World(5)
        // A late proof of the last voter set would be too large for the tunnel.
        world.run(for: .seconds(5))
        world.cut([3, 4])
        world.run(for: .seconds(cutSeconds / 2))
        for number in 0..<60 { world.register(0, String(repeating: "b", count: identityBytes) + "\(number)") }
        world.run(for: .seconds(cutSeconds / 2))
        world.heal()
        for host in 0..<5 {
            world.hosts[host].side = host < 3 ? 0 : 1
            world.hosts[host].datagramBytesMax = host < 3 ? outward : inward
        }
        return world
    }

    @Test("A node with a wrong address says so, and the right one reaches all nodes")
    func wrongAddress() {
        var world = World(3)
        // Probes to a wrong address are lost, so the others rightly call the node dead.
        world.checkers.faulted()
        world.input(.advertise(World.address(2, move: 1), http: nil), to: 2)
        // As in the agent, the judge looks once a second.
        for _ in 0..<45 {
            world.run(for: .seconds(1))
            _ = world.assessment(2)
        }
        #expect(
            problems(world, 2).map(\.what.plain) == [
                "Others cannot reach node \(world.hosts[2].name) at 10.0.0.3:9190"
            ])
        #expect(!problems(world, 0).contains { $0.kind == .unreachable })
        let host = world.hosts[2]
        world.input(.advertise(host.address, http: nil), to: 2)
        world.run(for: .seconds(30))
        #expect(world.isConverged && problems(world, 2).isEmpty)
        #expect(world.hosts[0].node?.member(host.id)?.record.gossip == host.address)
    }

    @Test(
        "Nodes behind a path that drops large datagrams catch up, name the cause, and notice the repair",
        .slow,
        arguments: [(548, Int.max), (548, 548)])
    func narrowPath(inward: Int, outward: Int) {
        var world = tunnel(in: inward, out: outward)
        world.run(for: .seconds(50))
        #expect(world.isConverged)
        #expect((0..<5).contains { problems(world, $0).map(\.kind) == [.pathMTU] })
        for host in 0..<5 { world.hosts[host].datagramBytesMax = .max }
        world.run(for: .seconds(30))
        #expect((0..<5).allSatisfy { problems(world, $0).isEmpty })
    }

    @Test("A node that cannot catch up says so, until it has", .slow)
    func outOfSync() {
        var world = tunnel(in: 400, out: .max, identityBytes: 250, cutSeconds: 1.5)
        // A node judges once a second.
        for _ in 0..<150 {
            world.run(for: .seconds(1))
            _ = world.assessment(4)
        }
        #expect(problems(world, 4).contains { $0.kind == .outOfSync })
        for host in [3, 4] { world.hosts[host].datagramBytesMax = .max }
        world.run(for: .seconds(30))
        #expect(world.isConverged && problems(world, 4).isEmpty)
    }

    @Test(
        "Loss, constant news and a partition are none of these faults", .slow,
        arguments: 1...3 as ClosedRange<UInt64>)
    func noFalseAlarm(seed: UInt64) {
        var world = World(3, seed: seed)
        world.lose(0.3)
        for second in 0..<180 {
            if second == 100 { world.cut([2]) }
            if second == 150 { world.heal() }
            world.register(second % 3, "bot-\(second)")
            world.run(for: .seconds(1))
            #expect(world.hosts.allSatisfy { $0.node?.networkFaults == NetworkFaults() })
        }
    }
}
