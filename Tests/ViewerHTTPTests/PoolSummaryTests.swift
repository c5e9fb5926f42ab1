import GossipCore
import Membership
import Sharding
import TestTraits
import Testing

@testable import ViewerHTTP

@Suite("Shard pools in the documents of the web view", .realTime)
struct PoolSummaryTests {
    private static func pool() -> ShardPool {
        let instant = FleetPicture.instant
        let holders = [(0, ShardPool.Holder.State.held), (2, .grace), (3, .lost)].map { shard, state in
            ShardPool.Holder(
                shard: shard, state: state, home: FleetPicture.home, homeName: "node-a",
                cluster: shard == 0
                    ? .init(identity: "asia-one", fleet: "asia", number: ClusterNumber(1)) : nil,
                since: instant, lastBeat: instant, endsAt: instant, freeAt: instant)
        }
        return ShardPool(
            application: ApplicationID(name: "default"), name: "default",
            size: PoolSize(shards: 5, buckets: 1, source: .setting), holders: holders)
    }

    @Test("The overview counts the shards of a pool by state, including free ones")
    func counts() async throws {
        let node = FakeNode()
        node.show { $0.pools = [Self.pool()] }
        try await TestServer.run(node) { server in
            let text = try await server.get("/v1/overview").text
            #expect(text.contains(#""pools":[{"name":"default","total_shards":5,"max_concurrency":1,"#))
            #expect(text.contains(#""counts":{"held":1,"grace":1,"lost":1,"free":2}"#))
            #expect(text.contains(#""identify":null"#))
        }
    }

    @Test("The figures of a pool are those of the shards that run")
    func figures() async throws {
        let holders = [ShardPool.Holder.State.held, .grace, .held, .lost].enumerated().map { shard, state in
            var report = SessionReport()
            (report.guilds, report.latency) = (UInt64(100 << shard), UInt64(10_000 << shard))
            return ShardPool.holder(shard, state, report)
        }
        let node = FakeNode()
        node.show { $0.pools = [.sample(holders: holders), .sample(name: "quiet", holders: [])] }
        try await TestServer.run(node) { server in
            let text = try await server.get("/v1/overview").text
            #expect(text.contains(#""guilds":500,"latency_seconds":0.04,"#))
            #expect(text.contains(#""guilds":null,"latency_seconds":null,"#))
        }
    }

    @Test("The document of a cluster lists the shards that it holds")
    func shardsOfCluster() async throws {
        let node = FakeNode()
        node.show { $0.pools = [Self.pool()] }
        try await TestServer.run(node) { server in
            let holding = try await server.get("/v1/cluster?identity=asia-one").text
            #expect(
                holding.contains(#""pool_shards":[{"application":"default","shard_id":0,"state":"held","#))
            let other = try await server.get("/v1/cluster?identity=eu-one").text
            #expect(other.contains(#""pool_shards":[]"#))
        }
    }

    @Test("The status has the hints of the group keys")
    func keys() async throws {
        try await TestServer.run { server in
            let text = try await server.get("/v1/status").text
            #expect(text.contains(#""group_keys":["0a0b0c0d"]"#))
        }
    }
}
