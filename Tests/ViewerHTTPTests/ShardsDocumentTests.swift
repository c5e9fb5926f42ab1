import GossipCore
import Membership
import Operations
import Sharding
import TestTraits
import Testing

@testable import ViewerHTTP

@Suite("The document of shards", .realTime)
struct ShardsDocumentTests {
    private static let at = #""2026-11-21T08:58:12.238Z""#

    private static func node() -> FakeNode {
        var picture = FleetPicture.sample()
        picture.pools = [.sample(), ShardPool(application: BotRouteTests.others, name: "other bot")]
        return FakeNode(picture)
    }

    @Test("Each shard has a row with its holder, its lease and the report of its bot")
    func whole() async throws {
        try await TestServer.run(Self.node()) { server in
            let answer = try await server.get("/v1/shards")
            #expect(answer.status == 200)
            let at = Self.at
            let expected = [
                #""partial":false,"applications":[{"name":"default","total_shards":4,"max_concurrency":1,"#,
                #""identify":{"total":1000,"left":990,"reset_at":\#(at)}"#,
                #""counts":{"held":2,"grace":1,"lost":0,"free":1},"#,
                #""states":{"free":2,"starting":0,"connected":0,"disconnected":0,"silent":0,"held":2},"has_majority":true,"#,
                #""shard_states":[{"shard_id":0,"state":"held","close_code":null,"extra_json":"{\"a\":1}"},"#,
                #"{"shard_id":2,"state":"held","close_code":null},"#,
                #""coordinator":null,"term":null,"problems":[],"#, #""columns":["shard_id","#,
                #""rows":[[0,"held","node-a","asia-one","asia",1,60,1200,0.0421,\#(at),\#(at)],"#,
                #"[1,"grace","node-a",null,null,null,70,null,null,\#(at),\#(at)],"#,
                #"[3,"free",null,null,null,null,null,null,null,\#(at),null]]}"#,
                #"{"name":"other bot","total_shards":null,"#, #""rows":[]}]}"#,
            ]
            for text in expected { #expect(answer.text.contains(text), "\(text)") }
        }
    }

    @Test("It is rendered once for each picture, and needs the viewer token")
    func cached() async throws {
        try await TestServer.run(Self.node()) { server in
            let tag = try #require(try await server.get("/v1/shards")["etag"])
            let same = try await server.get("/v1/shards", "If-None-Match: \(tag)")
            #expect(same.status == 304)
            server.node.show { $0.pools[0].holders[0].state = .lost }
            let newer = try await server.get("/v1/shards", "If-None-Match: \(tag)")
            #expect(newer.status == 200)
            #expect(newer.text.contains(#"[0,"lost","node-a","#))
            let stranger = try await server.get("/v1/shards", token: nil)
            #expect(stranger.status == 401)
        }
    }

    @Test(
        "An autoscaler keeps the bots of former shards until a resize is over, and is told no number that may be wrong"
    )
    func scale() async throws {
        try await TestServer.run(Self.node()) { server in
            let whole = try await server.get("/v1/scale")
            #expect(whole.text == #"{"wished_replicas":4,"wished_shards":4,"shards":4,"held":2}"#)
            server.node.show {
                $0.pools[0].resize = ResizeProgress(formerShards: 8, movedShards: 1, missingBots: 0)
            }
            #expect(try await server.get("/v1/scale").text.hasPrefix(#"{"wished_replicas":8,"#))
            #expect(try await server.get("/v1/scale?application=other%20bot").status == 503)
            #expect(try await server.get("/v1/scale?application=unknown").status == 404)
            server.node.show { $0.status.hasMajority = false }
            #expect(try await server.get("/v1/scale").status == 503)
        }
    }

    @Test("Without a majority, the last known holders count as silent")
    func withoutMajority() {
        var picture = Self.node().picture
        let chronicle = Chronicle(Assessment(picture))
        picture.status.hasMajority = false
        picture.version += 1
        chronicle.observe(Assessment(picture))
        let states = chronicle.observation.picture.pools[0].states.filter { $0.count > 0 }
        #expect(states.map(\.state) == [.free, .silent] && states.map(\.count) == [2, 2])
    }

    @Test("With a cursor only changed rows are sent; after a pool has grown, all of them")
    func deltas() async throws {
        try await TestServer.run(Self.node()) { server in
            func cursor(_ text: String) throws -> String {
                String(try #require(text.firstMatch(of: /"cursor":"([^"]+)"/)?.1))
            }
            let first = try cursor(try await server.get("/v1/shards").text)
            let none = try await server.get("/v1/shards?since=\(first)").text
            #expect(none.contains(#""partial":true"#))
            #expect(none.contains(#""rows":[]},{"name":"other bot""#))
            server.node.show { $0.pools[0].holders[0].state = .lost }
            // The complete document has the newest picture, so the next differences start from it.
            let second = try cursor(try await server.get("/v1/shards").text)
            let one = try await server.get("/v1/shards?since=\(first)").text
            #expect(one.contains(#""partial":true"#))
            #expect(one.contains(#""rows":[[0,"lost","node-a","asia-one","asia",1,69,"#))
            // The time since it is lost, not since its session began.
            #expect(one.contains(#""2026-11-21T08:58:13.238Z",\#(Self.at)]]"#))
            #expect(!one.contains(#"[1,"grace""#))
            server.node.show { $0.pools[0].size = PoolSize(shards: 5, buckets: 1, source: .discord) }
            _ = try await server.get("/v1/shards")
            let grown = try await server.get("/v1/shards?since=\(second)").text
            #expect(grown.contains(#""partial":false"#))
            #expect(grown.contains(#"[4,"free","#))
            let foreign = try await server.get("/v1/shards?since=x-7")
            #expect(foreign.text.contains(#""partial":false"#))
        }
    }

    @Test("The metrics have each pool by application, and leave out unknown values")
    func metrics() async throws {
        try await TestServer.run(Self.node()) { server in
            let lines = Set(try await server.get("/metrics").text.split(separator: "\n").map { String($0) })
            for line in [
                #"rollcall_pool_size{application="default",scope="mesh"} 4"#,
                #"rollcall_shards{application="default",state="held",scope="mesh"} 2"#,
                #"rollcall_shards{application="default",state="grace",scope="mesh"} 1"#,
                #"rollcall_shards{application="default",state="lost",scope="mesh"} 0"#,
                #"rollcall_shards{application="default",state="free",scope="mesh"} 1"#,
                #"rollcall_identifies_left{application="default",scope="mesh"} 990"#,
                #"rollcall_wished_shards{application="default",scope="mesh"} 4"#,
                #"rollcall_pool_should_grow{application="default",scope="mesh"} 0"#,
                #"rollcall_largest_guilds{application="default",scope="mesh"} 1200"#,
            ] {
                #expect(lines.contains(line), "\(line)")
            }
            #expect(!lines.contains { $0.contains("other bot") })
        }
    }

    @Test("Events of shards have the application, the home and the cluster")
    func events() async throws {
        try await TestServer.run(Self.node()) { server in
            let reader = try await TestStream(port: server.port, "/v1/events?kinds=shard")
            server.node.show { $0.pools[0].holders.removeFirst() }
            let event = try await reader.event()
            #expect(event.name == "shard")
            #expect(
                event.data
                    == #"{"kind":"shard","at":"2026-11-21T08:58:13.238Z","change":"free","application":"default","#
                    + #""shard_id":0,"home":"node-a","home_id":"0123456789abcdeffedcba9876543210","#
                    + #""identity":"asia-one","fleet":"asia","number":1}"#)
        }
    }
}
