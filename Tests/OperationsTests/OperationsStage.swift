import GossipCore
import Sharding
import Testing

@testable import Membership
@testable import Operations
@testable import Simulation

/// A `ProductWorld` with a pool of two shards, and a record of when each had no bot.
struct OperationsStage {
    static let application = ProductWorld.applicationName

    var world: ProductWorld
    private var leader: Int?
    /// When each shard really had no bot, in milliseconds.
    private(set) var dark: [[Range<UInt64>]] = [[], []]
    /// The most shards that were without a bot at once.
    var darkAtOnce = 0

    /// - Parameter bots: their hosts.
    init(hosts: Int = 4, bots: [Int], seed: UInt64 = 1, identifies: Int? = nil) {
        world = ProductWorld(seed: seed, hosts: hosts, identifies: identifies)
        run(seconds: 30)
        for (index, host) in bots.enumerated() {
            world.bots.append(GatewayBot(host: host, instance: "bot-\(index)"))
            run(seconds: 8)
        }
        run(seconds: 20)
        (dark, darkAtOnce) = ([[], []], 0)
    }

    var mesh: World { world.mesh }
    var rollout: Rollout? { leader.flatMap { world.operations[$0].rollout } }
    var wall: WallTime { mesh.hosts[0].clock.wall(at: mesh.time) }
    func now(at host: Int) -> Instant { mesh.hosts[host].clock.monotonic(at: mesh.time) }
    func holder(of shard: Int) -> Int? { world.bots.firstIndex { $0.serves?.number == shard } }

    mutating func run(seconds: Int, until isReached: (Self) -> Bool = { _ in false }) {
        for _ in 0..<seconds * 2 where !isReached(self) {
            let before = wall.milliseconds
            world.run(seconds: 0.5)
            #expect(world.checker.violation == nil)
            let shards = dark.indices.filter { holder(of: $0) == nil }
            darkAtOnce = max(darkAtOnce, shards.count)
            for shard in shards {
                let start =
                    dark[shard].last?.upperBound == before ? dark[shard].removeLast().lowerBound : before
                dark[shard].append(start..<wall.milliseconds)
            }
        }
    }

    mutating func begin(_ goal: Rollout.Goal, at host: Int, isForced: Bool = false) throws {
        world.mesh.look(host)
        var options = Rollout.Options()
        (options.timeout, options.isForced) = (.seconds(60), isForced)
        world.operations[host].begin(
            try Rollout(goal, options, try #require(mesh.assessment(host)), at: now(at: host)))
        leader = host
    }

    @discardableResult
    mutating func finish() -> Rollout.State? {
        run(seconds: 300) { $0.rollout?.state != .running }
        return rollout?.state
    }

    mutating func crash(_ host: Int) { world.crashHost(host) }
    mutating func start(_ host: Int) { world.startHost(host) }

    mutating func read(at host: Int) -> Logbook {
        let asked = now(at: host)
        world.operations[host].historian.onRead(at: asked)
        run(seconds: 4)
        run(seconds: 50) { $0.world.operations[host].historian.isComplete(at: $0.now(at: host)) }
        return world.operations[host].historian.book
    }

    /// The outages from a time on, oldest first.
    mutating func outages(at host: Int, since: WallTime) -> [PoolHistory.Outage] {
        let book = read(at: host)
        return PoolHistory(Self.application, in: book, at: wall).outages.filter { $0.record.lastAt > since }
            .sorted { $0.record.start < $1.record.start }
    }
}
