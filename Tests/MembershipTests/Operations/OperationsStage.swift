import GossipCore
import Sharding
import Testing

@testable import Membership
@testable import Operations
@testable import Simulation

/// Whole nodes at the default timings, each with a `Historian`, and a pool of two shards with bots that report.
struct OperationsStage {
    static let application = LivenessWorld.applicationName

    var world: LivenessWorld
    var historians: [Historian]
    var rollout: (host: Int, value: Rollout)?
    /// When each shard really had no bot, in milliseconds.
    private(set) var dark: [[Range<UInt64>]] = [[], []]
    /// The most shards that were without a bot at once.
    var darkAtOnce = 0

    /// - Parameter bots: their hosts.
    init(hosts: Int = 4, bots: [Int], seed: UInt64 = 1) {
        world = LivenessWorld(seed: seed, shards: 2, buckets: 1)
        historians = Array(repeating: Historian(), count: hosts)
        world.startNodes(seed: seed, hosts: hosts)
        world.mesh?.options.keepsChanges = true
        run(seconds: 30)
        for (index, host) in bots.enumerated() {
            world.bots.append(GatewayBot(host: host, instance: "bot-\(index)"))
            run(seconds: 8)
        }
        run(seconds: 20)
        (dark, darkAtOnce) = ([[], []], 0)
    }

    var mesh: World {
        guard let mesh = world.mesh else { preconditionFailure("the nodes have started") }
        return mesh
    }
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
            driveHistorians()
            driveRollout()
        }
    }

    private mutating func driveHistorians() {
        let changes = mesh.changes
        world.mesh?.changes = []
        for case (let host, .history(let sender, let bytes)) in changes {
            let now = now(at: host)
            send(historians[host].receive(bytes, from: sender, at: now), from: host)
        }
        for host in historians.indices {
            guard let picture = mesh.picture(host) else { continue }
            let now = now(at: host)
            send(historians[host].look(at: picture, now: now), from: host)
        }
    }

    private mutating func send(_ messages: [HistorySync.Message], from host: Int) {
        for message in messages { world.mesh?.input(.history(to: message.to, message.bytes), to: host) }
    }

    private mutating func driveRollout() {
        guard let host = rollout?.host, let picture = mesh.picture(host) else { return }
        world.mesh?.request(at: host) { .look($0, nil) }
        let now = now(at: host)
        let former = rollout?.value.state
        if let request = rollout?.value.advance(picture, at: now) { world.mesh?.ask(host, request) }
        if rollout?.value.state != former { announce() }
        if rollout?.value.isFinishing == true { rollout?.value.finish(mayStop: true) }
    }

    mutating func begin(_ goal: Rollout.Goal, at host: Int) throws {
        world.mesh?.look(host)
        let picture = try #require(mesh.picture(host))
        rollout = (host, try Rollout(goal, picture, timeout: .seconds(60), at: now(at: host)))
        if goal == .evacuate { world.mesh?.input(.drain, to: host) }
        announce()
    }

    private mutating func announce() {
        guard let rollout, case .restart(let name, shard: nil) = rollout.value.goal else { return }
        world.mesh?.input(.leadRestart(ApplicationID(name: name), rollout.value.orderState), to: rollout.host)
    }

    @discardableResult
    mutating func finish() -> Rollout.State? {
        run(seconds: 300) { $0.rollout?.value.state != .running }
        return rollout?.value.state
    }

    /// Kills a node with its bots. Only its logbook and its cursors are on the disk.
    mutating func crash(_ host: Int) {
        world.mesh?.crash(host)
        historians[host] = Historian(
            Logbook(Array(historians[host].book.entries())), cursors: historians[host].sync.cursors)
        for bot in world.bots.indices where world.bots[bot].host == host {
            world.bots[bot].fault = (.killed, world.now)
            world.bots[bot].restart(at: world.now)
        }
    }

    mutating func start(_ host: Int) {
        world.mesh?.start(host)
        for bot in world.bots.indices where world.bots[bot].host == host { world.bots[bot].fault = nil }
    }

    mutating func read(at host: Int) -> Logbook {
        let asked = now(at: host)
        historians[host].onRead(at: asked)
        run(seconds: 4)
        run(seconds: 50) { $0.historians[host].isComplete(at: $0.now(at: host)) }
        return historians[host].book
    }

    /// The outages from a time on, oldest first.
    mutating func outages(at host: Int, since: WallTime) -> [PoolHistory.Outage] {
        let book = read(at: host)
        return PoolHistory(Self.application, in: book, at: wall).outages.filter { $0.record.lastAt > since }
            .sorted { $0.record.start < $1.record.start }
    }
}
