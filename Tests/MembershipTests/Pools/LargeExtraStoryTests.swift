import GossipCore
import TestTraits
import Testing

@testable import Membership
@testable import Operations
@testable import Sharding
@testable import Simulation

@Suite("A large extra is served at every node, and costs only those that show it")
struct LargeExtraStoryTests {
    /// Three voters and another node. The bots are at a host that does not coordinate.
    private struct Stage {
        let id = ShardApplication().id
        var world: World
        var home = 0
        var sessions: [SessionID] = []

        init(shards: Int = 2) throws {
            var settings = Settings()
            settings.applications = [ShardApplication(shards: shards, buckets: 16)]
            world = World(4, settings: settings)
            world.run(for: .seconds(10))
            home = (try #require(world.coordinator(of: id)) + 1) % 4
            for _ in 0..<shards {
                let answer = world.answer(home, .connect(id, instance: nil, can: .askForTurn))
                if case .connected(let session, _, _, _, _, _, _)? = answer { sessions.append(session) }
            }
            try #require(sessions.count == shards)
        }

        /// Each bot beats once a second.
        /// - Returns: whether all beats were renewed.
        @discardableResult
        mutating func beat(seconds: Int, _ extra: (_ shard: Int, _ second: Int) -> [UInt8]) -> Bool {
            var areRenewed = true
            for second in 0..<seconds {
                for session in sessions {
                    var report = SessionReport(.connected)
                    report.extra = extra(session.shard, second)
                    if case .renewed? = world.answer(home, .beat(id, session, report)) {
                    } else {
                        areRenewed = false
                    }
                }
                world.run(for: .seconds(1))
            }
            return areRenewed
        }

        mutating func shown(at host: Int) -> [[UInt8]?] {
            world.look(host)
            return world.picture(host)?.pools.first?.holders.map(\.report.extraJSON) ?? []
        }

        var sentBytes: UInt64 { world.hosts.reduce(0) { $0 + ($1.node?.traffic.sentBytes ?? 0) } }
    }

    /// A JSON text in which no two pieces are equal.
    private static func text(_ seed: Int, bytes: Int = 16_384) -> [UInt8] {
        [34] + (0..<bytes - 2).map { UInt8(97 + ($0 + seed) % 23) } + [34]
    }

    @Test(
        "The first look at any node shows it, and later ones show its changes", .slow,
        arguments: [513, 16_384])
    func everywhere(bytes: Int) throws {
        var stage = try Stage()
        for seed in [0, 5] {
            #expect(stage.beat(seconds: 3) { shard, _ in Self.text(shard + seed, bytes: bytes) } == true)
            for host in 0..<4 {
                #expect(stage.shown(at: host) == [0, 1].map { Self.text($0 + seed, bytes: bytes) })
            }
        }
        stage.beat(seconds: 3) { shard, _ in shard == 0 ? [] : [55] }
        for host in 0..<4 { #expect(stage.shown(at: host) == [nil, [55]]) }
    }

    @Test("The coordinator's readers must ask for a look, which they otherwise skip")
    func needsLook() throws {
        var stage = try Stage()
        let coordinator = try #require(stage.world.coordinator(of: stage.id))
        stage.beat(seconds: 2) { _, _ in [55] }
        #expect(stage.world.picture(coordinator)?.isComplete == true)
        stage.beat(seconds: 2) { shard, _ in Self.text(shard) }
        #expect(stage.world.picture(coordinator)?.isComplete == false)
    }

    @Test("It arrives although a fifth of all datagrams is lost", .slow)
    func loss() throws {
        var stage = try Stage()
        stage.world.lose(0.2)
        let reader = (stage.home + 1) % 4
        stage.world.look(reader)
        stage.beat(seconds: 30) { shard, _ in Self.text(shard) }
        #expect(stage.shown(at: reader) == [Self.text(0), Self.text(1)])
    }

    @Test("It is not sent while nobody looks, nor again while it stays the same", .slow)
    func traffic() throws {
        var stage = try Stage()
        func cost(_ extra: (Int, Int) -> [UInt8]) -> UInt64 {
            let before = stage.sentBytes
            stage.beat(seconds: 20, extra)
            return stage.sentBytes - before
        }
        let small = cost { _, _ in [55] }
        #expect(cost { shard, second in Self.text(shard + second) } < small + 16_384)
        let reader = (stage.home + 1) % 4
        _ = stage.shown(at: reader)
        let followed = cost { _, _ in [55] }
        #expect(cost { shard, _ in Self.text(shard) } < followed + 4 * 16_384)
    }

    @Test("A dropped one keeps the lease, and is a warning until the bot sends less")
    func dropped() throws {
        var stage = try Stage()
        var report = SessionReport()
        report.dropExtra()
        func problems() -> [String] {
            stage.world.look(3)
            return stage.world.assessment(3)?.judgement.problems.filter { $0.kind == .extra }.map(
                \.what.plain) ?? []
        }
        #expect(stage.beat(seconds: 3) { shard, _ in shard == 1 ? report.extra : [] } == true)
        #expect(problems() == ["Shard 1 sends too much extra data"])
        stage.beat(seconds: 3) { shard, _ in Self.text(shard) }
        #expect(problems() == [])
    }

    @Test("A node keeps a limited number, and none beyond its lease")
    func memory() {
        var extras = LargeExtras(own: NodeID(high: 1, low: 1))
        var report = SessionReport()
        report.extra = Self.text(0, bytes: 600)
        func isKept(_ shard: Int) -> Bool {
            let request = ShardRequest.beat(
                ShardApplication().id, SessionID(high: 0, low: UInt64(shard)), report)
            guard case .beat(_, _, let sent) = extras.keep(from: request, until: .zero + .seconds(70)) else {
                return false
            }
            return sent.extraDigest != nil
        }
        #expect((0...LargeExtras.countMax).filter { !isKept($0) } == [LargeExtras.countMax])
        #expect(isKept(0))
        extras.expire(at: .zero + .seconds(71))
        #expect(isKept(LargeExtras.countMax))
    }
}
