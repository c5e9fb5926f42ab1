import GossipCore
import Testing

@testable import ShardRunner

/// Hosts with several places each, in virtual time. The pool has the coordinator's rule for a last resort.
private struct Hosts {
    struct Host {
        var share: HostShare
        var runners: [Runner] = []
        var programs: [Int: [Int]] = [:]
    }

    var now = Instant.zero + .seconds(100)
    var shards: Int
    var nodes: Int
    var hosts: [Int: Host] = [:]
    /// The host of each shard that is granted.
    var holders: [Int: Int] = [:]
    /// The shard that an operator wants back.
    var leaving: Int?
    private let shardsEach: Int
    private var betterSpares: [[Int]: Instant] = [:]
    private var answers: [(host: Int, place: Int, id: RequestID, answer: NodeAnswer)] = []

    init(shards: Int, nodes: Int, shardsEach: Int = 1) {
        (self.shards, self.nodes, self.shardsEach) = (shards, nodes, shardsEach)
    }

    /// The programs of each host.
    var loads: [Int] { hosts.keys.sorted().map { hosts[$0]?.programs.count ?? 0 } }

    mutating func start(_ host: Int, _ limit: HostShare.Limit = .automatic(cap: 32)) {
        hosts[host] = Host(share: HostShare(limit, shardsEach: shardsEach))
    }

    mutating func kill(_ host: Int) {
        (hosts[host], holders, nodes) = (nil, holders.filter { $0.value != host }, nodes - 1)
        answers.removeAll { $0.host == host }
    }

    mutating func run(seconds: Int) {
        var settings = Runner.Settings(
            shardsMax: shardsEach, wantsShortLease: false, watchdog: .seconds(10), hasHealthCheck: false)
        settings.hasNeighbours = true
        for _ in 0..<seconds * 20 {
            now = now + Runner.tickPeriod
            for (host, place, id, answer) in exchange(&answers, with: []) {
                hosts[host]?.share.take(answer, at: now)
                hand(.answer(id, answer), host, place)
            }
            for (index, var host) in hosts.sorted(by: { $0.key < $1.key }) {
                (host.share.nodes, host.share.shards) = (nodes, shards)
                while host.runners.count < host.share.count(host.runners.map(\.activity)) {
                    host.runners.append(Runner(settings))
                }
                for (place, offer) in host.share.offers(host.runners.map(\.activity), at: now).enumerated() {
                    host.runners[place].offer = offer
                }
                hosts[index] = host
                for place in host.runners.indices { hand(.tick, index, place) }
            }
        }
    }

    mutating func hand(_ input: Runner.Input, _ host: Int, _ place: Int) {
        if case .exited = input { hosts[host]?.programs[place] = nil }
        for action in hosts[host]?.runners[place].handle(input, at: now) ?? [] {
            if case .ask(let id, let request) = action {
                answers.append((host, place, id, answer(request, [host, place])))
            }
            if case .start(let grants, _, _) = action { hosts[host]?.programs[place] = grants.map(\.shard) }
        }
    }

    private mutating func answer(_ request: NodeRequest, _ bot: [Int]) -> NodeAnswer {
        switch request {
        case .connect(let place, let isLastResort, _):
            let yields =
                isLastResort
                && betterSpares.contains { $0.key != bot + [place] && now - $0.value < .seconds(5) }
            guard !yields, let shard = (0..<shards).first(where: { holders[$0] == nil }) else {
                if !isLastResort { betterSpares[bot + [place]] = now }
                return .refused(ShardRefusal(status: 401, text: "", retryAfter: .seconds(2)))
            }
            (holders[shard], betterSpares[bot + [place]]) = (bot[0], nil)
            return .granted(
                ShardGrant(
                    session: "\(shard)", shard: shard, shards: shards, end: now + .seconds(60),
                    span: .seconds(60)))
        case .beat(let session, _, _, _):
            return .renewed(until: now + .seconds(60), isAskedToLeave: Int(session) == leaving)
        case .identify, .turn: return .done
        case .disconnect(let session), .switchOver(let session, _):
            holders[Int(session) ?? 0] = nil
            return .done
        }
    }
}

@Suite("Several places on each host")
struct PlacesTests {
    private func threeHosts(shards: Int, shardsEach: Int = 1) -> Hosts {
        var hosts = Hosts(shards: shards, nodes: 3, shardsEach: shardsEach)
        for host in 0..<3 {
            hosts.start(host)
            hosts.run(seconds: 3)
        }
        hosts.run(seconds: 20)
        return hosts
    }

    @Test("Hosts that start within seconds share the pool evenly, in full programs", arguments: [1, 4])
    func spread(shardsEach: Int) {
        let hosts = threeHosts(shards: 12 * shardsEach, shardsEach: shardsEach)
        #expect(hosts.loads == [4, 4, 4])
        #expect(hosts.hosts.values.allSatisfy { $0.programs.values.allSatisfy { $0.count == shardsEach } })
    }

    @Test(
        "The others take the shards of a dead host within two seconds, and it gets its share when the pool doubles"
    )
    func lossAndGrowth() {
        var hosts = threeHosts(shards: 12)
        hosts.kill(0)
        hosts.run(seconds: 2)
        #expect(hosts.loads == [6, 6])
        hosts.nodes = 3
        hosts.start(0)
        for shards in [24, 48] {
            hosts.run(seconds: 20)
            hosts.shards = shards
            hosts.run(seconds: 20)
            #expect(hosts.loads == [shards / 3, shards / 3, shards / 3])
        }
    }

    @Test("A rolling restart spreads the shards of the first host, and a second one leaves them there")
    func rollingRestart() {
        var hosts = Hosts(shards: 6, nodes: 1)
        for host in 0..<3 {
            hosts.nodes = host + 1
            hosts.start(host)
            hosts.run(seconds: 20)
        }
        #expect(hosts.loads == [6, 0, 0])
        for _ in 0..<2 {
            for shard in 0..<6 {
                guard let host = hosts.holders[shard],
                    let place = hosts.hosts[host]?.programs.first(where: { $0.value == [shard] })?.key
                else { continue }
                hosts.leaving = shard
                hosts.run(seconds: 6)
                hosts.leaving = nil
                hosts.hand(.exited(143), host, place)
                hosts.run(seconds: 6)
            }
            #expect(hosts.loads == [2, 2, 2])
        }
    }

    @Test("Nodes without bots leave no shard free, and one host has room for the other")
    func nodesWithoutBots() {
        var hosts = Hosts(shards: 12, nodes: 7)
        for host in 0..<2 { hosts.start(host) }
        hosts.run(seconds: 30)
        #expect(hosts.holders.count == 12)
        hosts.kill(1)
        hosts.run(seconds: 5)
        #expect(hosts.loads == [12])
    }

    @Test("No host runs more than its limit", arguments: [HostShare.Limit.fixed(5), .automatic(cap: 5)])
    func limit(limit: HostShare.Limit) {
        var hosts = Hosts(shards: 12, nodes: 1)
        hosts.start(0, limit)
        hosts.run(seconds: 30)
        #expect(hosts.loads == [5])
    }

    @Test("A crashed program comes back at its place, at once and then after pauses that no free place skips")
    func crashes() {
        var hosts = Hosts(shards: 2, nodes: 1)
        hosts.start(0)
        hosts.run(seconds: 70)
        for pause in [0, 4, 8] {
            hosts.hand(.exited(1), 0, 1)
            hosts.run(seconds: max(pause - 1, 0))
            #expect(hosts.loads == [1])
            hosts.run(seconds: pause == 0 ? 1 : 2)
            #expect(hosts.hosts[0]?.programs == [0: [0], 1: [1]])
        }
    }

    @Test("With --restart always, a program that ends with 0 starts again and again, ever more slowly")
    func restartsAlways() {
        var stage = Stage(restartsAlways: true)
        stage.life = (.seconds(1), 0)
        stage.run(seconds: 600)
        #expect(stage.exitCode == nil && (11...16).contains(stage.starts.count))
    }

    @Test("A place does not give up while others run the same program")
    func keepsTrying() {
        var stage = Stage(hasNeighbours: true)
        (stage.life, stage.runner.mayGiveUp) = ((.seconds(1), 3), false)
        stage.run(seconds: 6_000)
        #expect(stage.exitCode == nil && stage.starts.count > 64)
        stage.runner.mayGiveUp = true
        stage.run(seconds: 70)
        #expect(stage.exitCode == 3)
    }
}
