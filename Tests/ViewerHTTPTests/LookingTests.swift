import Membership
import TestTraits
import Testing

@testable import ViewerHTTP

@Suite("Reads of metrics", .realTime)
struct LookingTests {
    private static let fleet = FleetName("asia").map { HistorySubject.fleet($0) }
    private static let cluster = ClusterIdentity("asia-one").map { HistorySubject.cluster($0) }

    @Test(
        "Routes with metrics or shards report each read with its subject, and the first read waits for the metrics",
        arguments: [
            ("/api/fleet/view", nil), ("/v1/fleets", nil), ("/v1/shards", nil), ("/status", nil),
            ("/v1/overview", .all),
            ("/v1/fleet?name=asia", fleet), ("/v1/cluster?identity=asia-one", cluster),
            ("/api/fleet/cluster?fleet=asia&number=1", cluster),
        ] as [(String, HistorySubject?)])
    func looks(path: String, subject: HistorySubject?) async throws {
        let node = FakeNode { $0.hasMetrics = false }
        try await TestServer.run(node) { server in
            let first = try await server.get(path)
            #expect(first.status == 200)
            #expect(node.heard.looks == [subject] && node.heard.gathered == [subject])
            let second = try await server.get(path)
            #expect(second.status == 200)
            #expect(node.heard.looks == [subject, subject] && node.heard.gathered == [subject])
        }
    }

    @Test(
        "Routes without metrics, and requests with look=no, are not reported as reads",
        arguments: [
            "/metrics", "/v1/members", "/v1/status", "/api/fleet/targets", "/api/config", "/healthz",
            "/v1/overview?look=no", "/v1/fleets?look=no", "/v1/shards?look=no",
        ])
    func doesNot(path: String) async throws {
        let node = FakeNode { $0.hasMetrics = false }
        try await TestServer.run(node) { server in
            let answer = try await server.get(path)
            #expect(answer.status == 200)
            #expect(node.heard.looks.isEmpty && node.heard.gathered.isEmpty)
        }
    }

    @Test("Unknown metrics are left out, never zero, and the age of a copy is included")
    func unknown() async throws {
        let node = FakeNode()
        node.show { picture in
            let known = picture.fleets[1].clusters[0]
            picture.fleets[1].clusters[0] = FleetPicture.Cluster(
                identity: known.identity, fleet: known.fleet, number: known.number, down: nil,
                since: known.since, lastSeen: known.lastSeen, home: known.home, version: "", scrapeTarget: "",
                metrics: nil, shards: [], history: [])
            picture.fleets[1].rollup = nil
            picture.global = nil
            picture.freshness = .copied(at: FleetPicture.instant)
        }
        try await TestServer.run(node) { server in
            let view = try await server.get("/api/fleet/view").text
            #expect(view.contains(#""global":{}"#) && view.contains(#""rollup":{}"#))
            #expect(view.contains(#""metrics":{},"shards":[]"#))
            let fleet = try await server.get("/v1/fleet?name=eu").text
            #expect(fleet.contains(#""metrics_live":false,"metrics_as_of":"2026-11-21T08:58:12.238Z""#))
            #expect(fleet.contains("null,null,null,null,null,null]"))
            let overview = try await server.get("/v1/overview").text
            #expect(overview.contains(#""metrics_live":false"#))
        }
    }
}
