import GossipCore
import TestTraits
import Testing

@testable import Simulation

@Suite("The voters of a mesh")
struct VotersTests {
    @Test("A node that is alone founds the voters at once, and decides within a few commits")
    func alone() {
        var world = World(1)
        world.start(0)
        world.run(for: .milliseconds(1))
        let proposal = Command.decide(World.register("a"), .ifEmpty([1]), within: .seconds(1))
        world.command(proposal, at: 0)
        // A commit takes 8 ms at most.
        #expect(world.run(atMost: .milliseconds(40)) { $0.decided("a", at: 0) != nil })
        let voting = world.hosts[0].voting
        #expect(voting.isVoter && voting.hasMajority && voting.epoch == Epoch(1))
    }

    @Test("A decision and the lineage survive a crash and a restart")
    func restart() {
        var world = World(1)
        world.start(0)
        world.settle(voters: 1)
        #expect(world.decide("a", "x", at: 0) == "x")
        let lineage = world.hosts[0].voting.lineage
        world.crash(0)
        world.start(0)
        #expect(world.decide("a", "y", at: 0) == "x")
        #expect(world.hosts[0].voting.lineage == lineage)
    }

    @Test(
        "A founder that crashes before its set is on the disk founds again, and told nobody of the first set")
    func foundingNotDurable() {
        var world = World(2)
        world.start(0)
        #expect(world.run(atMost: .seconds(1)) { $0.hosts[0].voting.lineage != nil })
        let lost = world.hosts[0].voting.lineage
        world.crash(0)
        world.perform(.loseState(0))
        world.startAll()
        #expect(world.run(atMost: .seconds(5)) { $0.hosts[1].voting.lineage != nil })
        #expect(world.hosts[0].voting.lineage != lost)
        #expect(world.hosts[1].voting.lineage == world.hosts[0].voting.lineage)
    }

    @Test("A joiner learns at once who votes, but decides nothing while it is no voter")
    func joining() {
        var world = World(2)
        world.hosts[1].mayVote = false
        world.start(0)
        world.run(for: .seconds(1))
        world.start(1)
        #expect(world.run(atMost: .milliseconds(500)) { $0.hosts[1].voting.hasMajority })
        #expect(world.hosts[1].voting.voters == [world.hosts[0].id])
        #expect(!world.hosts[1].voting.isVoter)
        #expect(world.decide("a", "x", at: 1) == nil)
    }

    @Test(
        "As many nodes as expected found the voters, in whatever order they start", .slow, arguments: 0..<20)
    func expecting(seed: Int) {
        var world = World(3, expecting: 3, seed: UInt64(seed))
        var order = SeededGenerator(seed: UInt64(seed))
        for host in [0, 1, 2].shuffled(using: &order) {
            #expect(world.hosts.allSatisfy { $0.voting.lineage == nil })
            world.start(host)
            world.run(for: .milliseconds(order.below(3_000)))
        }
        world.settle(voters: 3)
        #expect(world.decide("a", "x", at: 0) == "x")
    }

    @Test("Two nodes that expect three found no voters")
    func tooFew() {
        var world = World(3, expecting: 3)
        world.start(0)
        world.start(1)
        world.run(for: .seconds(60))
        #expect(world.hosts[0].voting.lineage == nil && world.hosts[0].voting.isFounding)
        #expect(world.hosts[1].voting.lineage == nil)
    }

    @Test(
        "Four nodes that expect three have the same voters, though two of them did not hear each other",
        .slow,
        arguments: 0..<20)
    func twoFounders(seed: Int) {
        var world = World(4, expecting: 3, seed: UInt64(seed))
        // Hosts 0 and 1 do not hear each other, but both hear the other two.
        world.perform(
            .partition(sides: [0, 1, 2, 2], blocked: [.init(from: 0, to: 1), .init(from: 1, to: 0)]))
        world.startAll()
        world.run(for: .seconds(10))
        world.heal()
        world.run(for: .seconds(20))
        #expect(world.hosts[0].voting.lineage != nil)
        #expect(Set(world.hosts.map(\.voting.lineage)).count == 1)
        #expect(world.hosts.allSatisfy { $0.voting.quarrel == nil })
    }

    @Test("The voters grow to three and to five, in different regions first")
    func growing() {
        var world = World(7)
        for (host, region) in ["asia", "asia", "asia", "us", "us", "europe", "europe"].enumerated() {
            world.hosts[host].region = region
        }
        for host in 0..<4 { world.start(host) }
        world.settle(voters: 3)
        #expect(world.hosts[3].voting.isVoter)
        #expect(world.decide("a", "x", at: 0) == "x")
        world.startAll()
        world.settle(voters: 5)
        #expect(world.hosts[5].voting.isVoter || world.hosts[6].voting.isVoter)
        #expect(world.decide("a", "y", at: 0) == "x")
    }

    /// The first five hosts share a machine.
    private func crowded(_ hosts: Int) -> World {
        var world = World(hosts)
        for host in 1..<5 { world.hosts[host].address = World.address(host, onMachineOf: 0) }
        return world
    }

    private func machines(_ world: World) -> Int {
        Set(world.hosts.filter(\.voting.isVoter).map(\.address.ipv4)).count
    }

    @Test("Voters do not share a host while there are other hosts, whatever the regions")
    func hosts() {
        var world = crowded(10)
        for host in 0..<10 { world.hosts[host].region = "region-\(host < 5 ? host : 0)" }
        world.startAll()
        world.settle(voters: 5)
        #expect(machines(world) == 5)
    }

    @Test("Of three hosts none gets a second voter, however many nodes it starts")
    func majority() {
        var world = crowded(7)
        for host in [0, 5, 6] { world.start(host) }
        world.settle(voters: 3)
        world.startAll()
        world.run(for: .seconds(120))
        #expect(world.hosts.count(where: \.voting.isVoter) == 3)
        #expect(machines(world) == 3)
    }

    @Test("A voter that shares its host gives way to a node on another host, and then nothing changes", .slow)
    func spreading() throws {
        var world = crowded(7)
        world.placeInOneRegion()
        for host in 0..<5 { world.start(host) }
        world.settle(voters: 5)
        #expect(world.decide("a", "x", at: 0) == "x")
        // All of them are on one machine, so no change would help.
        let epoch = world.hosts[0].voting.epoch
        world.run(for: .seconds(20))
        #expect(world.hosts[0].voting.epoch == epoch)
        world.startAll()
        #expect(world.run(atMost: .seconds(30)) { machines($0) == 3 })
        world.settle(voters: 5)
        let voter = try #require(world.hosts.first { $0.voting.isVoter })
        #expect(world.decide("a", "y", at: voter.index) == "x")
        let last = world.hosts[0].voting.epoch
        world.run(for: .seconds(30))
        #expect(world.hosts[0].voting.epoch == last)
    }

    @Test("A node that may not vote never becomes a voter")
    func optOut() {
        var world = World(4)
        world.hosts[2].mayVote = false
        world.startAll()
        world.settle(voters: 3)
        #expect(!world.hosts[0].voting.voters.contains(world.hosts[2].id))
    }

    @Test("A voter that stays away is replaced, and no decision is lost")
    func replacing() throws {
        var world = World(4, expecting: 4)
        world.startAll()
        world.settle(voters: 3)
        let voter = try #require(world.hosts.first { $0.voting.isVoter }).index
        let gone = try #require(world.hosts.last { $0.voting.isVoter })
        #expect(world.decide("a", "x", at: voter) == "x")
        world.crash(gone.index)
        #expect(world.decide("b", "x", at: voter) == "x")
        #expect(world.run(atMost: .seconds(60)) { !$0.hosts[voter].voting.voters.contains(gone.id) })
        world.settle(voters: 3)
        for host in world.hosts where host.isUp { #expect(world.decide("a", "y", at: host.index) == "x") }
        world.start(gone.index)
        #expect(
            world.run(atMost: .seconds(10)) {
                $0.hosts[gone.index].voting.epoch == $0.hosts[voter].voting.epoch
            })
    }

    @Test("More nodes than expected start at once, and still agree on a founder", .slow, arguments: 0..<30)
    func crowd(seed: Int) {
        var world = World(4, expecting: 3, seed: UInt64(seed))
        world.startAll()
        #expect(world.run(atMost: .seconds(20)) { $0.hosts.allSatisfy { $0.voting.lineage != nil } })
    }

    @Test("Two of three voters decide, and the third reports that it has no majority")
    func minority() {
        var world = World(3, expecting: 3)
        world.startAll()
        world.settle(voters: 3)
        world.cut([0])
        #expect(world.decide("a", "x", at: 1) == "x")
        for _ in 0..<4 { #expect(world.decide("b", "y", at: 0) == nil) }
        #expect(!world.hosts[0].voting.hasMajority)
        world.run(for: .seconds(30))
        #expect(!world.hosts[0].voting.hasMajority && world.hosts[1].voting.hasMajority)
        world.heal()
        #expect(world.run(atMost: .seconds(20)) { $0.hosts[0].voting.hasMajority })
        #expect(world.decide("a", "y", at: 0) == "x")
    }
}
