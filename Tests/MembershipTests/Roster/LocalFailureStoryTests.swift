import GossipCore
import TestTraits
import Testing

@testable import Membership
@testable import Sharding
@testable import Simulation

@Suite("One process or one host with most shards is no outage of Discord", .slow)
struct LocalFailureStoryTests {
    private static let cut = GatewayState.disconnected(CloseCode(4_000))

    /// A connected bot without a name for each shard, and a spare at host 0.
    private struct Stage {
        let id = ShardApplication().id
        var world: World
        var bots: [(host: Int, session: SessionID)] = []

        init(hosts: [Int], cluster: String? = nil) throws {
            var settings = Settings()
            settings.applications = [ShardApplication(shards: hosts.count, buckets: 16)]
            world = World(3, settings: settings)
            world.run(for: .seconds(10))
            for host in hosts { bots.append((host, try connect(host, cluster: cluster))) }
            _ = beat(hosts.map { _ in .connected }, seconds: 3)
        }

        mutating func connect(_ host: Int, cluster: String? = nil) throws -> SessionID {
            let answer = world.answer(host, .connect(id, instance: nil, cluster: cluster, can: .askForTurn))
            var granted: SessionID?
            if case .connected(let session, _, _, _, _, _, _)? = answer { granted = session }
            return try #require(granted)
        }

        /// - Returns: the shards whose bots were told to stop.
        mutating func beat(_ states: [GatewayState], seconds: Int) -> Set<Int> {
            let end = world.now + .seconds(seconds)
            var stopped: Set<Int> = []
            while world.now < end {
                for ((host, session), state) in zip(bots, states)
                where world.answer(host, .beat(id, session, SessionReport(state))) == .notFound {
                    stopped.insert(session.shard)
                }
                for name in ["spare-1", "spare-2"] {
                    _ = world.answer(0, .connect(id, instance: name, can: .askForTurn))
                }
                world.run(for: .seconds(1))
            }
            return stopped
        }

        var blamesDiscord: Bool {
            mutating get {
                world.look(2)
                return world.picture(2)?.pools.first?.health.isMassFailure == true
            }
        }
    }

    @Test("Hung bots are replaced, however many they are", arguments: [[0, 0], [0, 1]])
    func hung(hosts: [Int]) throws {
        var stage = try Stage(hosts: hosts)
        #expect(stage.beat([.hung(seconds: 5), .hung(seconds: 5)], seconds: 20) == [])
        #expect(stage.blamesDiscord == false)
        #expect(stage.beat([.hung(seconds: 25), .hung(seconds: 25)], seconds: 10) == [0, 1])
    }

    @Test(
        "A disconnected process loses all shards, if its cluster or its turn shows that it is one",
        arguments: [true, false])
    func oneProcess(hasCluster: Bool) throws {
        var stage = try Stage(hosts: [0, 0], cluster: hasCluster ? "bot" : nil)
        if !hasCluster {
            let turn = IdentifyTurn(others: [stage.bots[1].session])
            #expect(
                stage.world.answer(0, .identify(stage.id, stage.bots[0].session, turn))
                    == .permit(seconds: 0.5))
            _ = stage.beat([.connected, .connected], seconds: 3)
        }
        #expect(stage.beat([Self.cut, Self.cut], seconds: 35) == [0, 1])
    }

    @Test("A host loses its shards while another shard is connected")
    func oneHost() throws {
        var stage = try Stage(hosts: [1, 1, 2])
        #expect(stage.beat([Self.cut, Self.cut, .connected], seconds: 35) == [0, 1])
    }

    @Test(
        "If all shards fail at one host, one is tried elsewhere, and the rest follow if it connects",
        arguments: [true, false])
    func trial(connects: Bool) throws {
        var stage = try Stage(hosts: [1, 1, 1])
        let states = [Self.cut, Self.cut, Self.cut]
        #expect(stage.beat(states, seconds: 110) == [])
        #expect(stage.blamesDiscord == true)
        #expect(stage.beat(states, seconds: 15) == [0])
        #expect(stage.world.answer(1, .disconnect(stage.id, stage.bots[0].session)) == .done)
        stage.bots[0] = (0, try stage.connect(0))
        let stopped = stage.beat(
            [connects ? .connected : .starting, Self.cut, Self.cut], seconds: connects ? 35 : 150)
        #expect(stopped == (connects ? [1, 2] : []))
    }

    @Test("Nothing moves while most shards are disconnected at several hosts")
    func outage() throws {
        var stage = try Stage(hosts: [0, 1, 2])
        #expect(stage.beat([Self.cut, Self.cut, .connected], seconds: 140) == [])
        #expect(stage.blamesDiscord == true)
    }
}
