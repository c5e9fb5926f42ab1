import GossipCore
import TestTraits
import Testing

@testable import Membership
@testable import Operations
@testable import Simulation
@testable import Sharding

@Suite("Values from Prometheus")
struct PrometheusStoryTests {
    private func world() -> World {
        var settings = Settings()
        settings.readsPrometheus = true
        var world = World(7, settings: settings)
        world.register(6, "bot")
        world.run(for: .seconds(2))
        return world
    }

    private let scraped = ClusterReport(
        scraped: [.guilds: 7, .cachedUsers: 9, .shardsUp: 0], commands: (10, 1),
        shards: (0..<200).map { DiscordShard(id: "\($0)", isUp: false, latencySeconds: $0 == 0 ? nil : 0.25) }
    )

    @Test("They reach every node, and end when no more come", .slow, arguments: [5, nil] as [Double?])
    func expiry(pushed: Double?) throws {
        var world = world()
        if let pushed { world.beat(6, "bot", guilds: pushed) }
        world.input(.scraped([("bot", scraped), ("stranger", scraped)]), to: 0)
        world.run(for: .seconds(16))
        for host in 0..<7 {
            world.look(host)
            let cluster = try #require(world.cluster(host, "bot"))
            #expect((cluster.metrics?.guilds, cluster.metrics?.errorRate) == (7, 0.1))
            #expect(cluster.shards.count == (pushed == nil ? 200 : 1))
            #expect(
                cluster.shards.first
                    == DiscordShard(id: "0", isUp: pushed != nil, latencySeconds: pushed.map { _ in 0.05 }))
            #expect(
                cluster.sources.prometheus == [
                    .guilds, .cachedUsers, .errorRate, pushed == nil ? .shardsUp : [],
                ])
            #expect(cluster.sources.unreported.contains(.uptime))
        }
        for _ in 0..<4 {
            world.beat(6, "bot")
            world.run(for: .seconds(15))
        }
        for host in 0..<7 {
            world.look(host)
            let cluster = try #require(world.cluster(host, "bot"))
            #expect(cluster.metrics?.guilds == pushed ?? 0 && cluster.shards.count == (pushed == nil ? 0 : 1))
            #expect(cluster.sources.prometheus == [])
            #expect(cluster.sources.unreported == MetricSet.all.subtracting(pushed == nil ? [] : .guilds))
        }
    }

    @Test("An old sample supplies the rates, and a newer snapshot the rest", arguments: [2, 50])
    func age(seconds: Int) throws {
        var world = world()
        let sample = ClusterReport(
            scraped: [.guilds: 7, .cachedUsers: 9, .interactionsRate: 3], commands: nil, shards: [],
            age: .seconds(seconds))
        world.beat(6, "bot", guilds: 5)
        world.input(.scraped([("bot", sample)]), to: 0)
        world.run(for: .seconds(16))
        world.look(1)
        let metrics = try #require(world.cluster(1, "bot")?.metrics)
        #expect(
            (metrics.guilds, metrics.cachedUsers, metrics.interactionsRate) == (seconds == 2 ? 7 : 5, 9, 3))
    }

    enum Snapshots: CaseIterable { case alwaysUp, none, downOnce }

    @Test("No sample moves a shard, though a spare waits", .slow, arguments: Snapshots.allCases)
    func failover(snapshots: Snapshots) throws {
        var settings = Settings()
        let application = ShardApplication(shards: 1, buckets: 1)
        (settings.readsPrometheus, settings.applications) = (true, [application])
        var world = World(3, settings: settings)
        world.run(for: .seconds(10))
        world.register(0, "bot")
        let answer = world.answer(
            0, .connect(application.id, instance: nil, cluster: "bot", can: .askForTurn))
        guard case .connected(let session, _, _, _, _, _, _)? = answer else {
            Issue.record("the bot got no shard")
            return
        }
        let isUp = snapshots == .downOnce
        let sample = ClusterReport(
            scraped: [.shardsUp: isUp ? 1 : 0, .guilds: 7], commands: nil,
            shards: [DiscordShard(id: "0", isUp: isUp, latencySeconds: nil)], age: .seconds(10))
        var digest = SnapshotDigest()
        digest.shards = [DiscordShard(id: "0", isUp: snapshots == .alwaysUp, latencySeconds: nil)]
        let heartbeat = HeartbeatBody(identity: "bot", lease: nil, digest: snapshots == .none ? nil : digest)
        for second in 0..<240 {
            if second % 15 == 0, snapshots != .downOnce || second == 75 {
                world.request(at: 0) { .heartbeat($0, heartbeat) }
            }
            if second % 15 == 5 { world.input(.scraped([("bot", sample)]), to: 1) }
            let beat = world.answer(0, .beat(application.id, session, SessionReport(nil)))
            try #require(beat != .notFound, "the bot is stopped after \(second) s")
            world.ask(2, .connect(application.id, instance: nil, can: .askForTurn))
            world.run(for: .seconds(1))
        }
        world.look(2)
        #expect(
            world.picture(2)?.pools.first?.holders.map(\.shardState) == [
                snapshots == .alwaysUp ? .connected : .held
            ])
        #expect(world.cluster(2, "bot")?.shards.map(\.isUp) == [snapshots != .none])
    }

    @Test("All nodes agree on the readers, and show the trouble of one until it dies")
    func reader() throws {
        var world = world()
        let order = world.hosts.sorted { $0.id < $1.id }
        var status = PrometheusStatus()
        status.failure = "It answers with status 500"
        world.input(.prometheus(status), to: order[0].index)
        for turn in 0...1 {
            world.run(for: .seconds(10))
            for host in order[turn...] {
                let picture = try #require(world.picture(host.index))
                #expect(picture.prometheusReaders.map(\.node.id) == order[turn...1].map(\.id))
                let problems = try #require(world.assessment(host.index)).judgement.problems
                #expect(problems.contains { $0.kind == .prometheus } == (turn == 0))
            }
            world.crash(order[turn].index)
        }
    }

    @Test("The next node reads while those before it fail, and three read at most")
    func failingReaders() {
        var world = world()
        let order = world.hosts.sorted { $0.id < $1.id }
        func readers(after status: PrometheusStatus, at place: Int) -> [Int] {
            world.input(.prometheus(status), to: order[place].index)
            world.run(for: .seconds(10))
            return order.indices.filter {
                world.picture(order[$0].index)?.prometheusReader?.node.id == order[$0].id
            }
        }
        var status = PrometheusStatus()
        status.failure = "The request fails or times out"
        #expect(readers(after: status, at: 0) == [0, 1])
        #expect(readers(after: status, at: 1) == [0, 1, 2])
        #expect(readers(after: status, at: 2) == [0, 1, 2])
        status.isAmbiguous = true
        #expect(readers(after: status, at: 1) == [0, 1])
        #expect(readers(after: PrometheusStatus(), at: 0) == [0])
    }
}
