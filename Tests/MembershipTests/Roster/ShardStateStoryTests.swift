import GossipCore
import TestTraits
import Testing

@testable import Membership
@testable import Operations
@testable import Simulation
@testable import Sharding

@Suite("Up means connected to Discord")
struct ShardStateStoryTests {
    /// Three hosts at the default timings, with a bot at host 0 for each shard.
    private struct Stage {
        let id = ShardApplication().id
        var world: World
        var sessions: [SessionID] = []

        init(_ application: ShardApplication = ShardApplication(shards: 2, buckets: 2)) throws {
            var settings = Settings()
            settings.applications = [application]
            world = World(3, settings: settings)
            world.run(for: .seconds(10))
            for _ in 0..<(application.shards ?? 0) {
                let session = connect(0)
                sessions.append(try #require(session))
            }
        }

        mutating func connect(_ host: Int) -> SessionID? {
            let answer = world.answer(host, .connect(id, instance: nil, cluster: "bot", can: .askForTurn))
            if case .connected(let session, _, _, _, _, _, _)? = answer { return session }
            return nil
        }

        /// - Returns: the shards whose bots were told to stop.
        @discardableResult
        mutating func beat(_ states: [GatewayState?], seconds: Int, spares: [Int] = [], guilds: UInt64? = nil)
            -> Set<Int>
        {
            let end = world.now + .seconds(seconds)
            var stopped: Set<Int> = []
            while world.now < end {
                for (session, state) in zip(sessions, states)
                where world.answer(0, .beat(id, session, SessionReport(state, guilds: guilds))) == .notFound {
                    stopped.insert(session.shard)
                }
                for host in spares { world.ask(host, .connect(id, instance: nil, can: .askForTurn)) }
                world.run(for: .seconds(1))
                world.look(2)
                _ = world.picture(2)
            }
            return stopped
        }

        var pool: ShardPool? { world.picture(2)?.pools.first }
        var states: [ShardState] { pool?.holders.map(\.shardState) ?? [] }
        var judgement: Judgement { world.assessment(2)?.judgement ?? Judgement() }
        func problem(_ kind: Problem.Kind) -> String {
            judgement.problems.first { $0.kind == kind }.map { $0.what.plain + ". " + $0.why.plain } ?? ""
        }
    }

    @Test("A bot that does not report is held: not up, no problem, and never moved", .slow)
    func held() throws {
        var stage = try Stage()
        #expect(stage.beat([nil, nil], seconds: 150, spares: [1]) == [])
        #expect(
            stage.states == [.held, .held] && stage.judgement.bots == .unknown && stage.judgement.isHealthy)
    }

    @Test(
        "A disconnected shard is a problem, and goes to the spare at another node once its holder has stopped",
        .slow
    )
    func moves() throws {
        var stage = try Stage()
        stage.beat([.connected, .connected], seconds: 5)
        #expect(stage.judgement.bots == .up)
        let states: [GatewayState?] = [.connected, .disconnected(CloseCode(4_000))]
        #expect(stage.beat(states, seconds: 26, spares: [0, 1]) == [])
        #expect(stage.judgement.bots == .down)
        #expect(
            stage.problem(.shardDisconnected)
                == "Shard 1 is disconnected from Discord. Reported at host-0. Close code: 4000.")
        #expect(stage.beat(states, seconds: 8, spares: [0, 1]) == [1])
        #expect(stage.connect(1) == nil)
        #expect(stage.world.answer(0, .disconnect(stage.id, stage.sessions[1])) == .done)
        #expect(stage.connect(0) == nil)
        #expect(stage.connect(1)?.shard == 1)
    }

    @Test("A named bot that is told to stop frees its shard at once, also if it replaced a session")
    func namedBot() throws {
        var stage = try Stage()
        _ = stage.world.answer(0, .disconnect(stage.id, stage.sessions[1]))
        for _ in 0..<2 {
            let answer = stage.world.answer(0, .connect(stage.id, instance: "one", can: .askForTurn))
            if case .connected(let session, _, _, _, _, _, _)? = answer { stage.sessions[1] = session }
        }
        #expect(stage.beat([.connected, .hung(seconds: 30)], seconds: 5) == [1])
        #expect(stage.world.answer(0, .disconnect(stage.id, stage.sessions[1])) == .done)
        #expect(stage.connect(1)?.shard == 1)
    }

    @Test("Without a spare, a disconnected bot keeps trying, and a hung one is stopped", .slow)
    func noSpare() throws {
        var stage = try Stage()
        #expect(stage.beat([.connected, .disconnected(nil)], seconds: 60) == [])
        #expect(stage.beat([.connected, .hung(seconds: 10)], seconds: 25) == [1])
    }

    @Test("A set-up that blocks the event loop gets the time of a start", .slow)
    func slowSetUp() throws {
        var stage = try Stage()
        stage.beat([.connected, .starting], seconds: 2)
        #expect(stage.beat([.connected, .hung(seconds: 5)], seconds: 100, spares: [1]) == [])
        #expect(stage.beat([.connected, .hung(seconds: 105)], seconds: 30, spares: [1]) == [1])
    }

    @Test("A fatal close code moves nothing, and is named also after its bot has exited", .slow)
    func fatal() throws {
        var stage = try Stage()
        #expect(stage.beat([.connected, .disconnected(CloseCode(4_004))], seconds: 90, spares: [1]) == [])
        #expect(stage.world.answer(0, .disconnect(stage.id, stage.sessions[1])) == .done)
        stage.beat([.connected], seconds: 30)
        #expect(stage.problem(.shardDisconnected).contains("4004: its token is invalid, or was reset"))
    }

    @Test("A reporting bot is silent within 15 s, and a start that lasts is a problem", .slow)
    func silentAndStarting() throws {
        var stage = try Stage()
        stage.beat([.starting, .connected], seconds: 65)
        stage.beat([.starting], seconds: 13)
        #expect(stage.states == [.starting, .silent] && stage.judgement.bots == .down)
        #expect(stage.problem(.shardStarting).hasPrefix("Shard 0 is still starting"))
    }

    @Test("An Argus snapshot gives the state of a bot that reports none itself", .slow)
    func snapshot() throws {
        var stage = try Stage()
        stage.world.register(0, "bot")
        stage.beat([nil, nil], seconds: 16)
        var digest = SnapshotDigest()
        digest.shards = [0, 1].map { DiscordShard(id: String($0), isUp: $0 == 0, latencySeconds: 0.05) }
        let heartbeat = HeartbeatBody(identity: "bot", lease: nil, digest: digest)
        _ = stage.world.request(at: 0) { .heartbeat($0, heartbeat) }
        stage.beat([nil, nil], seconds: 20)
        #expect(stage.states == [.connected, .disconnected] && stage.judgement.bots == .down)
        stage.beat([nil, nil], seconds: 35)
        #expect(stage.states == [.held, .held])
    }

    @Test("A voter of level 1 is sent no gateway state, and the register has nothing that it cannot read")
    func oldVoters() throws {
        var stage = try Stage()
        for host in [1, 2] {
            stage.world.crash(host)
            stage.world.hosts[host].level = .first
            stage.world.start(host)
        }
        stage.beat([.connected, .connected], seconds: 15)
        stage.world.input(.drain, to: 0)
        #expect(stage.beat([.connected, .connected], seconds: 15) == [])
        #expect(stage.states == [.held, .held])
        let register = try #require(stage.world.hosts[1].node?.copy(of: ShardRegisters.pool(stage.id)))
        #expect(try #require(PoolRecord(encoded: register)).assumed == nil)
    }

    @Test("Without a bot token identifies are counted, also across a change of coordinator")
    func assumedBudget() throws {
        var stage = try Stage(ShardApplication(shards: 12, buckets: 16, identifies: 30))
        let answers = stage.sessions.map { stage.world.answer(0, .identify(stage.id, $0)) }
        #expect(answers.count { $0 == .permit(seconds: 0.5) } == 10)
        let coordinator = try #require(stage.world.coordinator(of: stage.id))
        stage.world.input(.drain, to: coordinator)
        stage.beat([nil], seconds: 15)
        #expect(stage.world.answer(0, .identify(stage.id, stage.sessions[0])) == .unavailable(retryAfter: 60))
        #expect(stage.problem(.identifies).contains("20 of 30 identifies are left"))
    }

    @Test("After a fatal close code, the next bot on the shard waits too")
    func fatalBackoff() throws {
        var stage = try Stage()
        _ = stage.world.answer(0, .identify(stage.id, stage.sessions[1]))
        stage.beat([.connected, .disconnected(CloseCode(4_011))], seconds: 1)
        _ = stage.world.answer(0, .disconnect(stage.id, stage.sessions[1]))
        let next = stage.connect(1)
        let identify = ShardRequest.identify(stage.id, try #require(next))
        #expect(stage.world.answer(1, identify, atMost: .seconds(15)) == nil)
        #expect(stage.world.answer(1, identify, atMost: .seconds(15)) == .permit(seconds: 0.5))
    }

    @Test("A coordinator that was without a majority sends the whole pool to restarted nodes")
    func wholeTable() throws {
        var stage = try Stage()
        stage.beat([.connected, .connected], seconds: 5)
        let coordinator = try #require(stage.world.coordinator(of: stage.id))
        let others = (0..<3).filter { $0 != coordinator }
        for host in others { stage.world.crash(host) }
        stage.world.run(for: .seconds(8))
        for host in others { stage.world.start(host) }
        stage.beat([.connected, .connected], seconds: 15)
        stage.world.look(others[0])
        #expect(stage.world.assessment(others[0])?.judgement.bots == .up)
    }

    @Test("A crash loop is named with its node", .slow)
    func crashLoop() throws {
        var stage = try Stage()
        for _ in 0..<6 {
            #expect(
                stage.world.answer(0, .identify(stage.id, stage.sessions[1]), atMost: .seconds(20))
                    == .permit(seconds: 0.5))
            stage.beat([.connected, .starting], seconds: 4)
        }
        #expect(stage.problem(.crashLoop).hasPrefix("Shard 1 identifies again and again. The bot at host-0"))
    }

    @Test("A refused bot token is a problem at other nodes too")
    func token() throws {
        var stage = try Stage(ShardApplication(shards: 1, hasToken: true))
        for host in 0..<3 { stage.world.input(.tokenRefused(stage.id), to: host) }
        stage.beat([.connected], seconds: 5)
        #expect(stage.problem(.botToken).hasPrefix("Discord refuses the bot token at host-"))
    }

    @Test("A resize to more than 2,500 guilds a shard is refused")
    func tooFew() throws {
        var stage = try Stage()
        stage.beat([.connected, .connected], seconds: 2, guilds: 1_500)
        let request = ShardRequest.resize(stage.id, shards: 1, .stepwise)
        #expect(stage.world.answer(1, request) == .resize(ResizeReply(.tooManyGuilds, from: 3_000, to: 1)))
        stage.beat([.connected, .connected], seconds: 2, guilds: 1_250)
        #expect(stage.world.answer(1, request) == .resize(ResizeReply(.accepted, from: 2, to: 1)))
    }

    @Test("A resize stops no further bot while a moved shard does not connect, and says so", .slow)
    func stalls() throws {
        var stage = try Stage(ShardApplication(shards: 4, buckets: 1))
        stage.beat(Array(repeating: .connected, count: 4), seconds: 30)
        _ = stage.world.answer(1, .resize(stage.id, shards: 2, .stepwise))
        stage.world.run(for: .seconds(1))
        for shard in [2, 0] {
            _ = stage.world.answer(0, .disconnect(stage.id, stage.sessions.remove(at: shard)))
        }
        stage.world.run(for: .seconds(1))
        let moved = stage.connect(0)
        stage.sessions.append(try #require(moved))
        #expect(stage.beat([.connected, .connected, .disconnected(nil)], seconds: 130) == [])
        #expect(stage.problem(.resize).hasSuffix("It has stopped. Shard 0 does not connect to Discord."))
        #expect(stage.beat([.connected, .connected, .connected], seconds: 5).contains(1))
    }
}
