import GossipCore
import Sharding
import TestTraits
import Testing

@testable import Membership
@testable import Simulation

@Suite("Every node knows a cluster's version and failures")
struct FailureStoryTests {
    private static let lines = String(
        (0..<2_000).map { "\($0)\n" }.joined().prefix(ProgramFailure.outputBytesMax))

    private func world() -> World {
        var options = Options(seed: 1, hosts: 3)
        // The checkers know only clusters that have registered.
        options.checks = false
        var world = World(options: options)
        world.startAll()
        world.run(for: .seconds(20))
        report(.up, "v1", to: 0, &world)
        return world
    }

    private func report(_ state: HostedCluster.State, _ version: String, to host: Int, _ world: inout World) {
        var message = HostMessage()
        message.clusters = [HostedCluster(identity: "shard-0", fleet: "asia", shards: [0], state: state)]
        message.clusters[0].version = version
        world.input(.host(ShardApplication().id, message), to: host)
        world.run(for: .seconds(2))
    }

    private func fail(_ serial: UInt64, age: UInt64 = 0, at host: Int, _ world: inout World) {
        var failure = ProgramFailure(
            serial: serial, identity: "shard-0", cause: .exit, exitCode: 128 + UInt8(serial))
        (failure.output, failure.wasStandby, failure.ageMilliseconds) = (Self.lines, true, age)
        failure.version = String(repeating: "v", count: HostedCluster.versionBytesMax)
        var message = HostMessage()
        message.failures = [failure]
        world.input(.host(ShardApplication().id, message), to: host)
        world.run(for: .seconds(2))
    }

    private func output(at host: Int, _ world: inout World) throws -> Answer? {
        let failure = try #require(world.picture(host)?.failures["shard-0"].first)
        let request = world.request(at: host) { .output($0, failure) }
        _ = world.run(atMost: .seconds(5)) { $0.answers[request] != nil }
        return world.answers[request]
    }

    @Test("A standby's failure leaves the cluster alone, counts once, and is not hidden by a late report")
    func standby() throws {
        var world = world()
        for _ in 0..<2 { fail(11, at: 1, &world) }
        fail(9, age: 60_000, at: 1, &world)
        for host in 0..<3 {
            let cluster = try #require(world.cluster(host, "shard-0"))
            #expect(cluster.isUp && cluster.home == world.hosts[0].key.id)
            #expect(world.picture(host)?.failures["shard-0"].map(\.signal) == ["SIGSEGV", "SIGKILL"])
            #expect(try output(at: host, &world) == .output(.lines(Self.lines)))
        }
    }

    @Test("The lines outlast a move and lost packets, but not their node")
    func fetching() throws {
        var world = world()
        fail(1, at: 0, &world)
        report(.up, "v1", to: 1, &world)
        world.lose(0.2)
        for _ in 0..<5 { #expect(try output(at: 2, &world) == .output(.lines(Self.lines))) }
        world.lose(0)
        world.crash(0)
        #expect(try output(at: 2, &world) == .output(.noAnswer))
        world.start(0)
        world.run(for: .seconds(20))
        for host in [0, 2] { #expect(try output(at: host, &world) == .output(.notKept)) }
    }

    @Test("A crash loop takes one entry, which expires", .slow)
    func bounds() {
        var world = world()
        for serial: UInt64 in 1...12 { fail(serial, at: 0, &world) }
        #expect(world.picture(1)?.failures["shard-0"].map(\.exitCode) == Array((133...140).reversed()))
        #expect(world.hosts[1].node?.entries(in: FailureLog.space).count == 1)
        for _ in 0..<4 {
            for host in 0..<3 { world.hosts[host].clock.skip(.seconds(31 * 86_400)) }
            world.run(for: .seconds(60))
        }
        for host in 0..<3 { #expect(world.picture(host)?.failures.identities == []) }
    }

    @Test("A version keeps its time through a crash, a standby and a move")
    func version() throws {
        var world = world()
        let first = try #require(world.cluster(2, "shard-0")?.block)
        for (state, version, host) in [
            (HostedCluster.State.down, "", 0), (.standby, "v2", 1), (.up, "v1", 1),
        ] {
            report(state, version, to: host, &world)
            let block = world.cluster(2, "shard-0")?.block
            #expect(block?.version == "v1" && block?.versionSince == first.versionSince)
        }
        report(.up, "v2", to: 1, &world)
        let next = try #require(world.cluster(2, "shard-0")?.block)
        #expect(next.version == "v2" && next.versionSince > first.versionSince)
    }
}
