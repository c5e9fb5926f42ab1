import GossipCore
import TestTraits
import Testing

@testable import Membership
@testable import Simulation

@Suite("Metrics at a node that does not vote")
struct LookingTests {
    /// Eight nodes, of which five vote; bots beat at a node of each kind, each with as many guilds as it is called.
    private func world() throws -> (World, voter: Int, others: [Int]) {
        var world = World(8)
        let voter = try #require(world.hosts.first { $0.voting.isVoter }).index
        let others = world.hosts.filter { !$0.voting.voters.contains($0.id) }.map(\.index)
        world.register(voter, "10")
        world.register(others[0], "20")
        world.run(for: .seconds(1))
        beat(&world, voter, others, times: 1)
        return (world, voter, others)
    }

    private func beat(_ world: inout World, _ voter: Int, _ others: [Int], times: Int) {
        for _ in 0..<times {
            world.run(for: .seconds(15))
            world.beat(voter, "10", guilds: 10)
            world.beat(others[0], "20", guilds: 20)
        }
        world.run(for: .seconds(1))
    }

    @Test("It knows its own clusters' metrics, and no others before somebody looks")
    func unknown() throws {
        let (world, voter, others) = try self.world()
        #expect(world.picture(voter)?.freshness == .firstHand)
        #expect(world.picture(voter)?.global?.guilds == 30)
        let home = others[0]
        #expect(world.picture(home)?.freshness == .unknown)
        #expect(world.cluster(home, "20")?.metrics?.guilds == 20)
        #expect(world.cluster(home, "10")?.metrics == nil)
        #expect(world.picture(others[1])?.global == nil)
        #expect(world.picture(others[1])?.fleets[0].clustersUp == 2)
    }

    @Test("A look brings them within some milliseconds, and then they are live for a minute", .slow)
    func looks() throws {
        var (world, voter, others) = try self.world()
        let began = world.now
        #expect(world.look(others[1]) == .look(.live))
        #expect(world.now - began < .milliseconds(20))
        #expect(world.picture(others[1])?.global?.guilds == 30)
        world.run(for: .seconds(15))
        world.beat(others[0], "20", guilds: 25)
        world.run(for: .milliseconds(1_200))
        #expect(world.picture(others[1])?.global?.guilds == 35)
        world.run(for: .seconds(80))
        guard case .copied? = world.picture(others[1])?.freshness else {
            Issue.record("it still follows")
            return
        }
        #expect(world.cluster(others[1], "10")?.metrics?.guilds == 10, "the copy stays")
        beat(&world, voter, others, times: 1)
        #expect(world.cluster(others[1], "20")?.metrics?.guilds == 25)
    }

    @Test("The history of what is looked at comes along, of a cluster, of a fleet and of all", .slow)
    func histories() throws {
        var (world, voter, others) = try self.world()
        for _ in 0..<8 {
            beat(&world, voter, others, times: 1)
            // Rollups are recorded with the pictures of voters.
            for host in 0..<8 { _ = world.picture(host) }
        }
        let identity = try #require(ClusterIdentity("10"))
        let fleet = try #require(FleetName("asia"))
        for subject in [HistorySubject.cluster(identity), .fleet(fleet), .all] {
            #expect(world.look(others[1], at: subject) == .look(.live))
        }
        let picture = try #require(world.picture(others[1]))
        #expect((8...10).contains(world.cluster(others[1], "10")?.history.count ?? 0))
        let told = world.picture(voter)?.trend.points.count ?? 0
        #expect(told >= 7 && picture.trend.points.count >= told)
        #expect(picture.fleets[0].trend.points.count >= told)
        #expect(picture.trend.points.dropLast().allSatisfy { $0.metrics.guilds == 30 && $0.clustersUp == 2 })
    }

    @Test("Without a voter in reach a look ends after a second, and the copy says its age", .slow)
    func unreachable() throws {
        var (world, _, others) = try self.world()
        #expect(world.look(others[1]) == .look(.live))
        // With another one: a node that is alone is told of all there is.
        world.cut([others[1], others[2]])
        world.run(for: .seconds(90))
        let began = world.now
        #expect(world.look(others[1]) == .look(.late))
        #expect(world.now - began <= .milliseconds(1_010))
        guard case .copied? = world.picture(others[1])?.freshness else {
            Issue.record("no age")
            return
        }
    }

    @Test("A voter that restarts has all reports within a second, and the histories soon after", .slow)
    func restartedVoter() throws {
        var (world, voter, others) = try self.world()
        beat(&world, voter, others, times: 6)
        world.crash(voter)
        world.start(voter)
        world.run(for: .milliseconds(1_500))
        // Its own cluster has not beaten here yet, but other voters know what it said.
        #expect(world.cluster(voter, "10")?.metrics?.guilds == 10)
        #expect(world.cluster(voter, "20")?.metrics?.guilds == 20)
        world.run(for: .seconds(2))
        #expect((world.cluster(voter, "20")?.history.count ?? 0) >= 6)
    }
}
