import GossipCore
import TestTraits
import Testing

@testable import Simulation

@Suite("How soon voters are chosen, and where")
struct SpreadingTests {
    @Test("Five nodes that start together have five voters within ten seconds")
    func soon() {
        var world = World.joined(5, seed: 1)
        world.startAll()
        world.settle(voters: 5, atMost: .seconds(10))
    }

    @Test("A dead voter is replaced within 30 s, but not one that restarts", .slow)
    func replaced() throws {
        var world = World.joined(6, seed: 2)
        world.startAll()
        world.settle(voters: 5, atMost: .seconds(20))
        world.run(for: .seconds(60))
        let voter = try #require(world.hosts.last { $0.voting.isVoter })
        let epoch = voter.voting.epoch
        world.crash(voter.index)
        world.run(for: .seconds(10))
        world.start(voter.index)
        world.run(for: .seconds(30))
        #expect(world.hosts[voter.index].voting.epoch == epoch)
        world.crash(voter.index)
        let isReplaced = world.run(atMost: .seconds(30)) { world in
            world.isSettled(voters: 5)
                && world.hosts.allSatisfy { !$0.isUp || !$0.voting.voters.contains(voter.id) }
        }
        #expect(isReplaced)
    }

    @Test("In an old mesh, a node that lives for less than a minute never votes", .slow)
    func shortLived() {
        var world = World.joined(5, seed: 3)
        for host in 0..<3 { world.start(host) }
        world.run(for: .seconds(600))
        #expect(world.isSettled(voters: 3))
        let epoch = world.hosts[0].voting.epoch
        world.startAll()
        world.run(for: .seconds(55))
        #expect(world.hosts[0].voting.epoch == epoch)
    }

    @Test("Voters move to regions that come later, until no move would help", .slow)
    func regions() {
        var world = World.joined(9, seed: 4)
        for host in 0..<9 { world.hosts[host].region = host < 5 ? "asia" : host < 7 ? "us" : "europe" }
        for host in 0..<5 { world.start(host) }
        world.settle(voters: 5, atMost: .seconds(20))
        world.startAll()
        world.run(for: .seconds(120))
        let voters = world.hosts[0].voting.voters
        let regions = world.hosts.filter { voters.contains($0.id) }.map(\.region)
        #expect(
            ["asia", "us", "europe"].allSatisfy { region in (1...2).contains(regions.count { $0 == region }) }
        )
        let epoch = world.hosts[0].voting.epoch
        world.run(for: .seconds(120))
        #expect(world.hosts[0].voting.epoch == epoch)
    }
}
