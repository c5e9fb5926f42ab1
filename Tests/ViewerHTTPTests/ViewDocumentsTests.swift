import GossipCore
import Membership
import Operations
import Synchronization
import TestTraits
import Testing

@testable import ViewerHTTP

@Suite("The documents of the web view", .realTime)
struct ViewDocumentsTests {
    @Test("The overview counts each cluster once, and shards only of clusters that are up")
    func overview() async throws {
        try await TestServer.run { server in
            let text = try await server.get("/v1/overview").text
            #expect(
                text.contains(
                    #""states":{"up":2,"suspect":1,"pending":1,"down":0},"clusters_retired":0,"shards_up":3,"shards_total":6"#
                ))
            #expect(text.contains(#"{"name":"eu","states":{"up":1,"suspect":0,"pending":0,"down":0}"#))
        }
    }

    @Test("The overview has the judgement, with names and commands marked")
    func judgement() async throws {
        let node = FakeNode()
        node.judgement.withLock { $0 = .sample }
        try await TestServer.run(node) { server in
            let text = try await server.get("/v1/overview").text
            #expect(text.contains(#""headline":["All 4 clusters are up"],"problem_count":1,"#))
            #expect(
                text.contains(
                    #"{"kind":"node dead","subject":"node-b","severity":"warning","action":"soon","since":null,"#
                        + #""what":["Node ",{"text":"node-b","is":"node"}," is dead"],"why":[],"#
                        + #""remedy":[{"text":"member-agent forget node-b","is":"command"}],"consequences":[]}"#
                ))
        }
    }

    @Test("A fleet is found by name; with a cursor only changed rows are sent")
    func deltas() async throws {
        try await TestServer.run { server in
            let whole = try await server.get("/v1/fleet?name=asia").text
            #expect(whole.contains(#""partial":false"#))
            #expect(whole.contains(#"["asia-one",1,"up",null,"#))
            let cursor = try #require(whole.firstMatch(of: /"cursor":"([^"]+)"/)?.1)
            let none = try await server.get("/v1/fleet?name=asia&since=\(cursor)").text
            #expect(none.contains(#""partial":true"#))
            #expect(none.contains(#""rows":[]"#))
            server.node.show { $0.fleets[0].clusters[1] = .changed($0.fleets[0].clusters[1]) }
            let reader = try await TestStream(
                port: server.port, "/v1/events?kinds=cluster", "Last-Event-ID: x")
            #expect(try await reader.event().name == "reset")
            // The change is either in the first document or in the stream.
            var one = try await server.get("/v1/fleet?name=asia&since=\(cursor)").text
            if one.contains(#""rows":[]"#) {
                #expect(try await reader.event().name == "cluster")
                one = try await server.get("/v1/fleet?name=asia&since=\(cursor)").text
            }
            #expect(one.contains(#""rows":[["asia-two",2,"up",null,"#))
            #expect(!one.contains("asia-one"))
        }
    }

    @Test("A cursor of another run, or of the future, gets every row")
    func foreignCursors() async throws {
        try await TestServer.run { server in
            for cursor in ["x-7", "7", "", "-", "a-b-c"] {
                let text = try await server.get("/v1/fleet?name=eu&since=\(cursor)").text
                #expect(text.contains(#""partial":false"#))
            }
        }
    }

    @Test("A cluster has its home, its history by metric, and its events")
    func cluster() async throws {
        try await TestServer.run { server in
            let text = try await server.get("/v1/cluster?identity=eu-one").text
            #expect(
                text.contains(
                    #""cluster":{"number":1,"pending":false,"pending_reason":null,"identity":"eu-one","#))
            #expect(text.contains(#""home_state":"alive","home_http":"10.0.0.1:9190""#))
            #expect(
                text.contains(#""history":{"t":["2026-11-21T08:58:12.238Z"],"latency_seconds":[0.0423],"#))
            #expect(text.contains(#""events":[]"#))
        }
    }

    @Test("Unknown names get 404, and a request without a name 400")
    func missing() async throws {
        try await TestServer.run { server in
            let expected = [
                ("/v1/fleet?name=atlantis", 404), ("/v1/fleet", 400), ("/v1/cluster?identity=nobody", 404),
                ("/v1/cluster?identity=", 400),
            ]
            for (path, status) in expected {
                let answer = try await server.get(path)
                #expect(answer.status == status, "\(path)")
            }
        }
    }

    @Test("A trend covers the whole run with few points, including the newest")
    func trend() {
        var trend = Trend(step: 1_000)
        for second in 0..<10_000 {
            trend.record(
                Trend.Point(
                    at: WallTime(milliseconds: UInt64(second) * 1_000), clustersUp: second, metrics: Metrics()
                ))
            #expect(trend.points.count <= Trend.pointsMax)
        }
        #expect(trend.points.count > Trend.pointsMax / 2)
        #expect(trend.points.last.map { $0.clustersUp > 9_800 } == true)
        #expect(zip(trend.points, trend.points.dropFirst()).allSatisfy { $0.at < $1.at })
    }
}

extension Judgement {
    /// A dead node.
    fileprivate static var sample: Judgement {
        var sample = Judgement()
        sample.headline = "All 4 clusters are up"
        let (node, command) = ("node-b", "member-agent forget node-b")
        sample.problems = [
            Problem(
                .nodeDead, node, .warning, "Node \(node: node) is dead", why: "",
                remedy: "\(command: command)")
        ]
        return sample
    }
}
