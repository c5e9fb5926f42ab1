import GossipCore
import Testing

@testable import Membership
@testable import Simulation

@Suite("A node is ready when the next host may go")
struct ReadinessTests {
    private func voters(_ count: Int, of hosts: Int? = nil) -> World {
        var options = Options(seed: 1, hosts: hosts ?? count)
        options.expects = count
        options.report = { Issue.record("\($0)") }
        var world = World(options: options)
        for host in world.hosts.indices { world.hosts[host].seeds = Array(0..<count) }
        for host in 0..<count { world.start(host) }
        #expect(
            world.run(atMost: .seconds(30)) { world in
                (0..<count).allSatisfy { world.isReady($0) && world.hosts[$0].voting.isVoter }
            })
        world.run(for: .seconds(2))
        return world
    }

    private func close(_ world: inout World) {
        world.request(at: 0) { .admit($0, names: []) }
        #expect(world.run(atMost: .seconds(5)) { $0.hosts[2].voting.admitted != nil })
    }

    private func replace(_ host: Int, in world: inout World) {
        world.crash(host)
        world.perform(.loseIdentity(host))
        world.start(host)
    }

    @Test("Hosts that are replaced in turn behind the probe keep a majority", arguments: [false, true])
    func inTurn(isRenamed: Bool) {
        var world = voters(3)
        for host in [2, 1, 0] {
            if isRenamed { world.hosts[host].name += "-new" }
            replace(host, in: &world)
            // The old node looks alive for some seconds. A rollout outlasts that.
            world.run(for: .seconds(10))
            #expect(!world.isReady(host))
            #expect(world.run(atMost: .seconds(60)) { $0.isReady(host) })
            #expect(world.hosts[host].voting.voters == world.hosts.map(\.id).sorted())
            #expect(world.hosts[host].voting.isVoter)
        }
    }

    @Test("In a closed mesh a new host is not ready until it is admitted, and the others stay ready")
    func closed() {
        var world = voters(3)
        close(&world)
        replace(2, in: &world)
        world.run(for: .seconds(60))
        #expect((0..<3).map(world.isReady) == [true, true, false])
        world.crash(2)
        world.start(2)
        world.run(for: .seconds(20))
        #expect(!world.isReady(2), "a restart does not help")
        let name = world.hosts[2].name
        world.request(at: 0) { .forget($0, name: name) }
        world.run(for: .seconds(1))
        world.request(at: 0) { .admit($0, names: [name]) }
        #expect(world.run(atMost: .seconds(30)) { $0.isReady(2) })
        #expect(world.hosts[2].voting.isVoter)
    }

    @Test(
        "A voter that restarts while another is down is ready only if a further one may go",
        arguments: [3, 5])
    func anotherIsDown(count: Int) {
        var world = voters(count)
        world.crash(1)
        world.crash(2)
        world.start(2)
        world.run(for: .seconds(20))
        #expect(world.isReady(2) == (count == 5))
        world.start(1)
        #expect(world.run(atMost: .seconds(10)) { $0.isReady(1) && $0.isReady(2) })
    }

    @Test("A node that has been ready for long stays so when a voter dies")
    func staysReady() {
        var world = voters(3, of: 4)
        world.hosts[3].mayVote = false
        world.start(3)
        world.run(for: .seconds(35))
        world.crash(2)
        world.run(for: .seconds(20))
        #expect([0, 1, 3].allSatisfy(world.isReady))
    }

    @Test(
        "Hosts that start only when the one before is ready all start, the first time and later",
        arguments: [1, 3, 5])
    func inOrder(count: Int) {
        var options = Options(seed: 1, hosts: count)
        options.expects = min(count, 3)
        var world = World(options: options)
        for _ in 0..<2 {
            for host in 0..<count {
                // Only the names of the hosts that run resolve.
                world.hosts[host].seeds = Array(0..<host)
                world.start(host)
                // The first one has to find out that all members of its last run are gone.
                #expect(world.run(atMost: .seconds(120)) { $0.isReady(host) }, "host \(host)")
            }
            #expect(world.run(atMost: .seconds(60)) { $0.hosts.allSatisfy(\.voting.isVoter) })
            world.run(for: .seconds(2))
            for host in 0..<count { world.crash(host) }
        }
    }
}

extension World {
    fileprivate func isReady(_ host: Int) -> Bool {
        hosts[host].node.map { $0.hasJoined && !$0.awaitsVoters } ?? false
    }
}
