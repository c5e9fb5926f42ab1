import GossipCore
import Sharding
import TestTraits
import Testing

@testable import Membership
@testable import Simulation

@Suite("Totals count each shard once", .slow)
struct TotalsStoryTests {
    private let pool = ShardApplication().id

    /// A cluster takes the only shard, and reports its 50 guilds.
    private func start(_ identity: String, at host: Int, in world: inout World) throws -> SessionID {
        world.register(host, identity)
        world.run(for: .seconds(2))
        var granted: SessionID?
        if case .connected(let session, _, _, _, _, _, _)? = world.answer(
            host, .connect(pool, instance: nil, cluster: identity, can: .askForTurn))
        {
            granted = session
        }
        world.input(.clusterIdle(identity: identity, false), to: host)
        world.beat(host, identity, guilds: 50)
        return try #require(granted)
    }

    private func guilds(in world: inout World) -> [Double?] {
        for _ in 0..<4 {
            for host in world.hosts.indices { world.look(host) }
            world.run(for: .seconds(4))
        }
        return world.hosts.indices.map { world.picture($0)?.global?.guilds }
    }

    @Test(
        "A cluster whose shard has moved is left out at every node, and a bot outside of the pool is not",
        arguments: [true, false])
    func moved(hasCrashed: Bool) throws {
        var settings = Settings()
        settings.applications = [ShardApplication(shards: 1, buckets: 1)]
        var world = World(4, settings: settings)
        world.run(for: .seconds(10))
        let session = try start("old", at: 0, in: &world)
        world.register(2, "other")
        world.run(for: .seconds(1))
        world.beat(2, "other", guilds: 7)
        #expect(guilds(in: &world) == [57, 57, 57, 57])
        #expect(world.answer(0, .disconnect(pool, session)) == .done)
        if !hasCrashed {
            world.input(.clusterIdle(identity: "old", true), to: 0)
            #expect(world.picture(0)?.global?.guilds == 7)
        }
        _ = try start("new", at: 1, in: &world)
        #expect(guilds(in: &world) == [57, 57, 57, 57])
        #expect(["old", "new", "other"].allSatisfy { world.cluster(3, $0)?.isUp == true })
    }
}
