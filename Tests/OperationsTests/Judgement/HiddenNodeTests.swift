import GossipCore
import Testing

@testable import Membership
@testable import Operations
@testable import Simulation

@Suite("Nodes behind NAT")
struct HiddenNodeTests {
    private func world() -> World {
        var options = Options(seed: 1, hosts: 3)
        options.expects = 3
        var world = World(options: options)
        for host in 0..<3 { world.hosts[host].seeds = [0, 1, 2] }
        return world
    }

    private func problems(_ world: inout World, after seconds: Int) -> [[Problem]] {
        world.run(for: .seconds(seconds))
        return (0..<3).map { world.assessment($0)?.judgement.problems ?? [] }
    }

    @Test(
        "Each names the addresses that the others have to advertise, and with those the mesh forms",
        arguments: [0, 1] as [UInt32])
    func bridge(step: UInt32) {
        var world = world()
        for host in 0..<3 {
            world.hosts[host].advertised = Address(ipv4: 0xAC11_0002 + UInt32(host) * step, port: 9189)
        }
        world.startAll()
        for (host, found) in problems(&world, after: 60).enumerated() {
            for other in world.hosts where other.index != host {
                let problem = found.first { $0.kind == .hiddenNode && $0.subject == other.name }
                #expect(problem?.remedy.plain.contains("--advertise \(other.address)") == true)
            }
            #expect(!found.contains { [.nodeDead, .nodeAlone].contains($0.kind) })
        }
        for host in 0..<3 {
            world.crash(host)
            world.hosts[host].advertised = nil
            world.start(host)
        }
        #expect(problems(&world, after: 30).joined().allSatisfy { $0.severity == .notice })
        #expect(world.hosts.allSatisfy { $0.voting.isVoter })
    }

    @Test("A seed that crashes again and again is not taken for one")
    func crashes() {
        var world = world()
        world.startAll()
        for _ in 0..<3 {
            world.run(for: .seconds(5))
            world.crash(0)
            world.run(for: .seconds(22))
            world.start(0)
            #expect(!problems(&world, after: 1).joined().contains { $0.kind == .hiddenNode })
        }
    }
}
