import GossipCore
import TestTraits
import Testing

@testable import Simulation

@Suite("A voter is restored from a backup")
struct RestoreTests {
    private func voters(_ count: Int, seed: UInt64 = 1) -> World {
        var world = World(count, expecting: count, seed: seed)
        world.placeInOneRegion()
        world.startAll()
        world.settle(voters: count)
        return world
    }

    /// Decides at each running host, so that all of them remember the votes of the others.
    private func decideEverywhere(_ name: String, in world: inout World) {
        for host in world.hosts where host.isUp { #expect(world.decide(name, "x", at: host.index) == "x") }
    }

    private func restore(_ host: Int, to disk: VirtualDisk, in world: inout World) {
        world.crash(host)
        world.hosts[host].disk = disk
        world.checkers.diskLost(host, mayLoseNumbers: true)
        world.start(host)
        #expect(world.run(atMost: .seconds(5)) { $0.hosts[host].voting.isResigned })
    }

    @Test(
        "It votes again in a new epoch, and has the decisions that its backup lacked", .slow, arguments: 0..<3
    )
    func heals(host: Int) throws {
        var world = voters(3, seed: UInt64(host))
        let backup = world.hosts[host].disk.copy
        decideEverywhere("a", in: &world)
        let before = world.hosts[host].voting
        restore(host, to: backup, in: &world)
        world.settle(voters: 3)
        #expect(world.hosts[host].node?.copy(of: World.register("a")) == Array("x".utf8))
        world.run(for: .seconds(40))
        #expect(world.hosts[host].voting.voters == before.voters)
        #expect(world.hosts[host].voting.epoch == before.epoch?.next)
        world.crash((host + 1) % 3)
        #expect(world.decide("a", "y", at: host) == "x")
        #expect(world.decide("b", "y", at: host) == "y")
    }

    @Test("Beside a dead voter it heals, too, so five voters do not shrink to three", .slow)
    func besideDead() {
        var world = voters(5)
        let backup = world.hosts[3].disk.copy
        decideEverywhere("a", in: &world)
        world.crash(4)
        restore(3, to: backup, in: &world)
        world.run(for: .seconds(45))
        #expect(world.isSettled(voters: 5))
    }

    @Test("Without a majority of other voters it waits, and heals when they are back")
    func waits() {
        var world = voters(3)
        let backup = world.hosts[2].disk.copy
        decideEverywhere("a", in: &world)
        let epoch = world.hosts[0].voting.epoch
        world.crash(1)
        restore(2, to: backup, in: &world)
        world.run(for: .seconds(40))
        #expect(world.hosts[2].voting.isResigned && world.hosts[0].voting.epoch == epoch)
        world.start(1)
        world.settle(voters: 3)
        #expect(world.decide("a", "y", at: 2) == "x")
    }

    @Test("A newer backup after an older one is noticed, though it has more writes than the others remember")
    func twoBackups() {
        var world = voters(3)
        let older = world.hosts[2].disk.copy
        for round in 0..<8 { decideEverywhere("a\(round)", in: &world) }
        let newer = world.hosts[2].disk.copy
        restore(2, to: older, in: &world)
        world.settle(voters: 3)
        decideEverywhere("b", in: &world)
        let epoch = world.hosts[0].voting.epoch
        restore(2, to: newer, in: &world)
        world.settle(voters: 3)
        #expect(world.hosts[2].voting.epoch == epoch?.next)
        #expect(world.hosts[2].node?.copy(of: World.register("b")) == Array("x".utf8))
    }
}
