import Membership
import Operations
import TestTraits
import Testing

@testable import GossipCore
@testable import Simulation

/// `simulate --shards --story product --seeds 10000` runs more seeds.
@Suite("The world of the whole product")
struct ProductWorldTests {
    /// Three hosts and two shards. One process on host 0 runs both, and a spare for both waits on host 1.
    private func installation() -> ProductWorld {
        var world = ProductWorld(seed: 1, hosts: 3, buckets: 2)
        world.run(seconds: 10)
        for host in 0..<2 {
            world.addProcess(at: host, shards: 2, isNamed: true, isCluster: true)
            world.run(seconds: 10)
        }
        world.bounds = LivenessBounds()
        return world
    }

    @Test("Random faults violate no invariant", .slow, arguments: 1...4 as ClosedRange<UInt64>)
    func holds(seed: UInt64) { #expect(ProductStory.product.perform(seed: seed).violation == nil) }

    @Test("The judge errs in no scene", .slow, arguments: 1...48 as ClosedRange<UInt64>)
    func scenes(seed: UInt64) { #expect(ProductStory.scenes.perform(seed: seed).violation == nil) }

    @Test(
        "Shards leave a host that Discord's REST API bans, unless most hosts are banned", .slow,
        arguments: 1...6)
    func bans(seed: UInt64) { #expect(ProductStory.bans.perform(seed: seed).violation == nil) }

    @Test(
        "A crashed host takes all shards of its process along, and every node judges without a reader", .slow)
    func crashedHost() {
        var world = installation()
        #expect(world.spares.map(\.host) == [1, 1] && world.voters == [0, 1, 2])
        #expect(world.mesh.bots.allSatisfy { $0.number != nil })
        let crashedAt = world.now
        world.crashHost(0)
        world.run(seconds: 40)
        #expect([0, 1].map(world.darkSince) == [crashedAt, crashedAt])
        #expect(world.hosts.map(\.state) == [.crashed, .up, .up] && world.hosts[0].since == crashedAt)
        #expect(world.operations.map { $0.assessment?.judgement.problems.isEmpty } == [nil, false, false])
        world.run(seconds: 50)
        #expect([0, 1].map(world.darkSince) == [nil, nil] && world.spares.isEmpty)
        #expect(world.checker.violation == nil)
    }

    @Test(
        "The stop of a node is a mere notice at first, unless a shard there was dark before", .slow,
        arguments: [false, true])
    func stoppedNode(wasDark: Bool) {
        var world = installation()
        if wasDark { world.breakProcess(of: 0, .killed) }
        world.run(seconds: 20)
        world.stopNode(0)
        for _ in 0..<10 {
            world.run(seconds: 1)
            #expect(
                world.mesh.assessment(1)?.judgement.problems.contains {
                    $0.kind != .margin && $0.severity > .notice
                } == wasDark)
        }
    }

    @Test("Voters with full disks decide nothing, and learn of the error and of its end", .slow)
    func fullDisks() {
        var world = installation()
        for host in 1...2 { world.fillDisk(host) }
        world.run(seconds: 75)
        #expect(!world.hasMajority && world.darkSince(0) != nil)
        #expect(world.hosts.map { $0.writesFailSince != nil } == [false, true, true])
        for host in 1...2 { world.freeDisk(host) }
        world.run(seconds: 60) { $0.checker.isAllServed }
        #expect(world.checker.isAllServed && world.hosts.allSatisfy { $0.writesFailSince == nil })
        #expect(world.checker.violation == nil)
    }

    @Test(
        "After a partition, every node has its majority again, and notices a crash in time", .slow,
        arguments: 1...6 as ClosedRange<UInt64>)
    func afterPartition(seed: UInt64) {
        var world = ProductWorld(seed: seed, hosts: seed.isMultiple(of: 2) ? 3 : 8)
        world.run(seconds: 10)
        world.addProcess(at: 0, shards: 2, isNamed: true)
        world.run(seconds: 10)
        var sides = world.hosts.indices.map { UInt8($0 % 3) }
        for (rank, voter) in world.voters.enumerated() { sides[voter] = UInt8(rank % 3) }
        world.partition(sides: sides)
        world.run(seconds: 80)
        world.heal()
        world.run(seconds: 18)
        #expect(world.mesh.hosts.allSatisfy { $0.voting.hasMajority })
        #expect(world.mesh.hosts.allSatisfy { $0.node?.prober.health.score == 0 })
        world.crashHost(2)
        world.run(seconds: 12)
        #expect(world.mesh.picture(0)?.members.contains { $0.record.state == .dead } == true)
    }

    @Test("The shards of a refused process move together, though they tried again one after the other")
    func refusedProcess() {
        var world = ProductWorld(seed: 1, hosts: 1, shards: 6)
        for _ in 0..<3 {
            world.addProcess(at: 0, shards: 3, isNamed: true)
            world.run(seconds: 25)
        }
        world.breakProcess(of: 3, .refused)
        world.run(seconds: 36)
        #expect(world.bots[3...5].allSatisfy { $0.heldAt > 75 })
        #expect(world.checker.violation == nil)
    }

    @Test("A shard that is given back while there is no coordinator is free with the next one")
    func disconnectDuringTakeover() throws {
        var world = ProductWorld(seed: 1, hosts: 3, shards: 1)
        world.run(seconds: 10)
        let coordinator = try #require(world.coordinator)
        world.addProcess(at: (coordinator + 1) % 3, isNamed: false)
        world.run(seconds: 10)
        world.crashHost(coordinator)
        world.giveBack(0)
        world.run(seconds: 25)
        #expect(world.checker.isAllServed && world.checker.violation == nil)
    }

    @Test("A process that keeps crashing also loses the shards that never got a turn")
    func crashingProcess() {
        var world = ProductWorld(seed: 1, hosts: 1, shards: 3)
        for _ in 0..<2 {
            world.addProcess(at: 0, shards: 3, isNamed: true)
            world.run(seconds: 25)
        }
        world.breakProcess(of: 0, .crashLoops)
        world.run(seconds: 57)
        #expect(world.bots[3...5].allSatisfy { $0.serves != nil } && world.checker.violation == nil)
    }

    @Test("A spare that has failed waits for the second of two unnamed spares at one node")
    func unnamedSpares() {
        var world = ProductWorld(seed: 1, hosts: 2, shards: 2, buckets: 2)
        world.run(seconds: 10)
        for host in [0, 0, 1, 1, 0] {
            world.addProcess(at: host, isNamed: false)
            world.run(seconds: 3)
        }
        world.bots[4].hasFailed = true
        world.run(seconds: 20)
        world.run(seconds: 3) { $0.bots[2].due[.connect] == $0.now + 2 }
        for bot in 0...1 {
            world.giveBack(bot)
            world.bots[bot].due[.connect] = .infinity
        }
        for (bot, delay) in [(2, 0.5), (4, 1), (3, 2)] { world.bots[bot].due[.connect] = world.now + delay }
        world.run(seconds: 10)
        #expect(world.bots.map { $0.run != nil } == [false, false, true, true, false])
    }

    @Test("The bounds notice a spare that does not take over, but only while it reaches a majority", .slow)
    func bounds() {
        for isCutOff in [false, true] {
            var world = installation()
            if isCutOff { world.partition(sides: [0, 1, 0]) }
            for spare in world.spares { world.bots[spare.bot].due[.connect] = .infinity }
            world.breakProcess(of: 0, .killed)
            world.run(seconds: 110)
            #expect(world.checker.violation?.hasPrefix("INV-16") == (isCutOff ? nil : true))
        }
    }
}
