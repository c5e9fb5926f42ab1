import Membership
import Operations
import TestTraits
import Testing

@testable import GossipCore
@testable import Simulation

/// `simulate --shards --story regions` runs random faults.
@Suite("A bot in several regions", .slow)
struct RegionsTests {
    private func world(_ counts: [Int], main: String? = nil, shards: Int = 1) -> ProductWorld {
        let geography = Geography(
            sites: counts.indices.flatMap { repeatElement($0, count: counts[$0]) }, main: main)
        var world = ProductWorld(seed: 1, hosts: geography.sites.count, shards: shards, geography: geography)
        world.run(seconds: 30)
        return world
    }

    private func votersByRegion(_ world: ProductWorld) -> [Int] {
        (0..<3).map { site in world.voters.count { world.geography?.sites[$0] == site } }
    }

    private func problems(_ world: inout ProductWorld, at host: Int) -> [String] {
        world.mesh.assessment(host)?.judgement.problems.map(\.what.plain) ?? ["no answer"]
    }

    @Test(
        "The voters are placed as docs/operating/regions.md says, and stay there",
        arguments: [
            ([3, 1, 1], nil, [1, 1, 1], "Any one region may fail"),
            ([2, 2, 1], nil, [2, 2, 1], "Any one region may fail"),
            ([3, 3], "europe", [2, 3, 0], "The loss of the region europe would stop all bots"),
            ([4, 2], "europe", [1, 2, 0], "The loss of the region europe would stop all bots"),
        ] as [([Int], String?, [Int], String)])
    func placement(hosts: [Int], main: String?, voters: [Int], margin: String) {
        var world = world(hosts, main: main)
        let epoch = world.mesh.hosts[0].voting.epoch
        world.run(seconds: 120)
        #expect(votersByRegion(world) == voters && world.mesh.hosts[0].voting.epoch == epoch)
        #expect(world.mesh.assessment(0)?.judgement.margin.summary.map(\.plain).contains(margin) == true)
        #expect(problems(&world, at: 0).isEmpty)
    }

    @Test("Five voters become three if a dead host leaves a region indispensable, and five again")
    func deadHost() {
        var world = world([2, 2, 1])
        world.crashHost(0)
        world.run(seconds: 30)
        #expect(votersByRegion(world) == [1, 1, 1])
        world.startHost(0)
        world.run(seconds: 60)
        #expect(votersByRegion(world) == [2, 2, 1])
    }

    @Test("Five voters stay five while one of the three would have a full disk")
    func fullDisk() {
        var world = world([2, 2, 1])
        world.fillDisk(1)
        world.mesh.input(.diskError("database or disk is full"), to: 1)
        world.crashHost(0)
        world.run(seconds: 40)
        #expect(world.voters.count == 5 && world.hasMajority)
    }

    @Test("While a link is broken, no voter may be drained, evacuated or leave, unless by force")
    func bridge() throws {
        var world = world([1, 1, 1])
        world.cutLink(from: "asia", to: "europe", isOneWay: false)
        world.run(seconds: 20)
        let assessment = try #require(world.mesh.assessment(2))
        var forced = Rollout.Options()
        forced.isForced = true
        for goal in [Rollout.Goal.drain, .evacuate, .leave] {
            let refusal = #expect(throws: Rollout.Refusal.self) {
                try Rollout.preview(goal, Rollout.Options(), assessment)
            }
            #expect(refusal?.reason.hasPrefix("the link between asia and europe is broken") == true)
            #expect(try !Rollout.preview(goal, forced, assessment).isEmpty)
        }
    }

    @Test("The main region gets its majority back after the outage of a host")
    func mainRegion() throws {
        var world = world([3, 2], main: "europe")
        world.crashHost(4)
        world.run(seconds: 60)
        #expect(world.criticalRegions == ["asia"])
        world.startHost(4)
        world.run(seconds: 15)
        #expect(world.criticalRegions == ["europe"])
    }

    @Test("A main region that cannot have the majority is a problem", arguments: ["europe", "eurpoe"])
    func wrongMainRegion(name: String) {
        var world = world([3, 1], main: name)
        #expect(problems(&world, at: 0) == ["--main-region cannot be followed"])
    }

    @Test("A lost region is one problem")
    func lostRegion() {
        var world = world([3, 3, 3])
        for host in 3..<6 { world.crashHost(host) }
        world.run(seconds: 15)
        #expect(problems(&world, at: 0) == ["Region europe is gone"])
    }

    @Test("Voters that a partition kept apart are not replaced when it heals")
    func partition() {
        var world = world([3, 3, 3])
        let epoch = world.mesh.hosts[0].voting.epoch
        world.partition(sides: [0, 0, 0, 1, 1, 1, 2, 2, 2])
        world.run(seconds: 60)
        world.heal()
        world.run(seconds: 30)
        #expect(world.hasMajority && world.mesh.hosts[0].voting.epoch == epoch)
    }

    @Test("A spare has the shard of a deaf host within 15 s, also beside spares that are deaf too")
    func deafHost() throws {
        var world = world([1, 1, 1])
        world.run(seconds: 10) { $0.coordinator != nil }
        let deaf = (try #require(world.coordinator) + 1) % 3
        for host in [deaf, deaf, (deaf + 1) % 3] {
            world.addProcess(at: host, isNamed: false, wantsShortLease: true)
            world.run(seconds: 10)
        }
        world.partition(sides: (0..<3).map { $0 == deaf ? 1 : 0 }, only: .inward)
        world.run(seconds: 17)
        #expect(world.bots[2].serves != nil && world.checker.violation == nil)
    }

    @Test(
        "Planned changes of the coordinator neither prolong nor shorten the lease of a bot that is not heard")
    func farewell() throws {
        var world = world([2, 2, 1])
        world.run(seconds: 10) { $0.coordinator != nil }
        let home = (try #require(world.coordinator) + 1) % 5
        for host in [home, (home + 1) % 5] {
            world.addProcess(at: host, isNamed: false)
            world.run(seconds: 10)
        }
        // Its bot runs on until its promise ends.
        world.killNode(home)
        let killedAt = world.now
        for _ in 0..<2 {
            world.run(seconds: 15)
            let coordinator = try #require(world.coordinator)
            world.stopNode(coordinator)
            world.run(seconds: 3)
            world.startNode(coordinator)
        }
        world.run(seconds: 120) { $0.bots[1].serves != nil }
        #expect((65...77).contains(world.now - killedAt) && world.checker.violation == nil)
    }
}
