import GossipCore
import Testing

@testable import Membership
@testable import Operations
@testable import Simulation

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

    @Test("They reach every node, and end when no more come", arguments: [5, nil] as [Double?])
    func expiry(pushed: Double?) throws {
        var world = world()
        if let pushed { world.beat(6, "bot", guilds: pushed) }
        world.input(.scraped([("bot", scraped), ("stranger", scraped)]), to: 0)
        world.run(for: .seconds(16))
        for host in 0..<7 {
            world.look(host)
            let cluster = try #require(world.cluster(host, "bot"))
            #expect(
                (cluster.metrics?.guilds, cluster.metrics?.errorRate, cluster.shards.count) == (7, 0.1, 200))
            #expect(
                cluster.shards.first
                    == DiscordShard(id: "0", isUp: false, latencySeconds: pushed.map { _ in 0.05 }))
            #expect(cluster.sources.prometheus == [.guilds, .cachedUsers, .errorRate, .shardsUp])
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

    @Test("All nodes agree on one reader and show its trouble, until the next one takes over")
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
                #expect(picture.prometheusReader?.node.id == order[turn].id)
                let problems = try #require(world.assessment(host.index)).judgement.problems
                #expect(problems.contains { $0.kind == .prometheus } == (turn == 0))
            }
            world.crash(order[turn].index)
        }
    }
}
