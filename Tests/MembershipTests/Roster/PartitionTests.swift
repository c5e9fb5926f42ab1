import GossipCore
import TestTraits
import Testing

@testable import Membership
@testable import Simulation

@Suite("Rosters under faults", .slow)
struct PartitionTests {
    /// Checks that every node shows so many clusters, each with the number that its client was told, from 1 on and
    /// without gaps.
    private func check(_ world: inout World, clusters: Int) {
        world.checkMaps()
        for host in world.hosts.indices {
            let shown = world.picture(host)?.fleets.flatMap(\.clusters) ?? []
            #expect(shown.count == clusters && shown.allSatisfy { $0.number != nil })
        }
    }

    @Test("A minority's clusters are pending and visible; healed, all get 1 to n")
    func partition() {
        var world = World(5)
        world.register(0, "before")
        world.run(for: .seconds(1))
        // The assigner so far is in the minority.
        world.cut([0, 1])
        world.run(for: .seconds(60))
        let ids = (0..<10).map { world.register($0 % 5, "bot-\($0)") }
        world.run(for: .milliseconds(1_100))
        for (index, id) in ids.enumerated() {
            #expect(world.lease(id) != nil)
            #expect((world.number(id) == nil) == (index % 5 < 2))
        }
        #expect(world.cluster(0, "bot-0")?.number == nil)
        #expect(world.cluster(0, "bot-0")?.down == nil)
        #expect(world.picture(0)?.status.hasMajority == false)
        #expect(world.picture(2)?.status.hasMajority == true)
        world.heal()
        let isSettled = world.run(atMost: .seconds(10)) { world in
            (0..<5).allSatisfy { world.picture($0)?.fleets.first?.clusters.compactMap(\.number).count == 11 }
        }
        #expect(isSettled)
        check(&world, clusters: 11)
    }

    @Test("Five hundred clusters that register at once at five nodes are numbered 1 to 500 within 5 s")
    func burst() {
        var world = World(5)
        let ids = (0..<500).map { world.register($0 % 5, "bot-\($0)") }
        #expect(world.run(atMost: .seconds(5)) { $0.answers.count == ids.count })
        #expect(ids.compactMap(world.number).sorted() == Array(1...500))
        world.run(for: .seconds(20))
        check(&world, clusters: 500)
    }

    @Test(
        "All killed at once, at any moment, and started again: what was told is still true (INV-15)",
        arguments: 0..<6 as Range<UInt64>)
    func killAll(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        var world = World(3 + random.below(3), seed: seed)
        world.lose(Double(random.below(10)) / 100)
        world.options.commitMilliseconds = 1...(2 + random.below(60))
        var clusters = 0
        for _ in 0..<3 {
            for _ in 0..<(3 + random.below(8)) {
                world.register(random.below(world.hosts.count), "bot-\(clusters)")
                clusters += 1
                if random.below(3) == 0 { world.run(for: .milliseconds(random.below(30))) }
            }
            world.run(for: .milliseconds(random.below(250)))
            for host in world.hosts.indices { world.crash(host) }
            world.run(for: .milliseconds(random.below(3_000)))
            world.startAll()
            world.run(for: .seconds(random.below(8)))
        }
        // The bots whose registration was lost ask again, as their clients do after a 404.
        world.run(for: .seconds(10))
        for cluster in 0..<clusters { world.register(cluster % world.hosts.count, "bot-\(cluster)") }
        world.run(for: .seconds(15))
        check(&world, clusters: clusters)
    }

    @Test(
        "The assigner is killed amid registrations: nothing is lost, nothing is double",
        arguments: 0..<10 as Range<UInt64>)
    func killAssigner(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        var world = World(5, seed: seed)
        for cluster in 0..<20 {
            world.register(1 + random.below(4), "bot-\(cluster)")
            world.run(for: .milliseconds(random.below(20)))
            if cluster == 10 { world.crash(0) }
        }
        world.run(for: .seconds(40))
        world.start(0)
        world.run(for: .seconds(20))
        check(&world, clusters: 20)
    }

    @Test("No node is told of a number before it is on the disk of the one that gave it")
    func durableBeforeGossip() {
        var world = World(3)
        world.options.commitMilliseconds = 100...100
        let id = world.register(0, "bot")
        world.run(for: .milliseconds(95))
        #expect(world.cluster(1, "bot")?.number == nil)
        #expect(world.number(id) == nil)
        // A promise, an acceptance and the home's own entry, each a commit.
        world.run(for: .seconds(4))
        #expect(world.cluster(1, "bot")?.number == ClusterNumber(1))
        #expect(world.cluster(0, "bot")?.number == ClusterNumber(1))
    }

    @Test(
        "After cuts, crashes and loss all nodes show one view, every cluster is numbered, no number is double",
        arguments: 0..<6 as Range<UInt64>)
    func convergence(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let hosts = 3 + random.below(4)
        var world = World(hosts, seed: seed)
        world.lose(Double(random.below(15)) / 100)
        var clusters = 0
        for _ in 0..<6 {
            world.cut(Set((0..<hosts).filter { _ in random.below(4) == 0 }))
            let victim = random.below(hosts)
            for _ in 0..<random.below(12) {
                let host = random.below(hosts)
                if random.below(2) == 0 || clusters == 0 {
                    world.register(host, "bot-\(clusters)", fleet: "fleet-\(clusters % 3)")
                    clusters += 1
                } else {
                    let name = "bot-\(random.below(clusters))"
                    world.beat(host, name, guilds: Double(random.below(100)), shards: 1 + random.below(60))
                }
                world.run(for: .milliseconds(random.below(1_500)))
            }
            if random.below(2) == 0 { world.crash(victim) }
            world.run(for: .seconds(random.below(25)))
            world.start(victim)
        }
        world.heal()
        world.lose(0)
        world.run(for: .seconds(30))
        for cluster in 0..<clusters {
            world.register(cluster % hosts, "bot-\(cluster)", fleet: "fleet-\(cluster % 3)")
            world.beat(cluster % hosts, "bot-\(cluster)", guilds: Double(cluster))
        }
        world.run(for: .seconds(20))
        for host in 0..<hosts { #expect(world.look(host) == .look(.live)) }
        check(&world, clusters: clusters)
        #expect(MapsConverge.differentFleets(in: world) == nil)
        #expect(MetricsAgree.difference(in: world) == nil)
        #expect(world.picture(0)?.fleets.flatMap(\.clusters).allSatisfy { $0.down == nil } == true)
    }
}
