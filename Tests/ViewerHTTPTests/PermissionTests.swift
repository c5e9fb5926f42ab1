import NIOHTTP1
import TestTraits
import Testing

@testable import ViewerHTTP

@Suite("Who may use which route", .realTime)
struct PermissionTests {
    private static let tokens = ["none", "wrong", "read", "worker", "ingest", "shard", "viewer", "host"]

    /// The tokens that each route admits. It repeats the rules on purpose, so that a change of one needs two edits.
    private static let table: [(admitted: [String], paths: [String])] = [
        (tokens, ["/healthz", "/readyz", "/readyz/joined", "/assets/{name}"]),
        (
            ["worker", "shard"],
            [
                "/connect", "/beat", "/disconnect", "/handover", "/identify", "/place", "/calls", "/call",
                "/totals", "/status",
            ]
        ),
        (["worker", "ingest", "host"], ["/fleet/register", "/fleet/heartbeat"]),
        (
            ["read", "viewer", "host"],
            [
                "/", "/metrics", "/api/config", "/api/fleet/view", "/api/fleet/cluster", "/api/fleet/targets",
                "/v1/status", "/v1/members", "/v1/fleets", "/v1/overview", "/v1/fleet", "/v1/cluster",
                "/v1/shards", "/v1/guild",
                "/v1/scale", "/v1/events", "/v1/history", "/v1/availability", "/v1/action",
                "/v1/action/check", "/v1/shards/{application}/stopped",
            ]
        ),
        (
            ["viewer", "host"],
            [
                "/v1/leave", "/v1/drain", "/v1/members/{name}/forget", "/v1/clusters/{identity}/forget",
                "/v1/shards/{application}/resize", "/v1/webhooks/test", "/v1/failure", "/v1/logs",
            ]
        ),
        (
            ["host"],
            [
                "/v1/rotate-key", "/v1/admit", "/v1/shards/{application}/restart",
                "/v1/shards/{application}/rebalance", "/v1/evacuate",
                "/v1/undrain", "/v1/shards/{application}/stop", "/v1/shards/{application}/resume",
                "/v1/action/cancel",
            ]
        ),
    ]

    private static func configure(_ configuration: inout ViewerConfiguration) {
        configuration.ingestTokens = ["ingest", "worker", "host"]
        configuration.viewerTokens = ["viewer", "host"]
        configuration.readTokens = ["read"]
        configuration.hostToken = "host"
        configuration.shardSecrets = ["shard", "worker"].map { ($0, ShardGate.defaultApplication) }
        configuration.protectsStatus = true
    }

    @Test("Each route admits exactly the tokens of the table", arguments: Route.allCases)
    func routes(route: Route) throws {
        var configuration = ViewerConfiguration(host: "", port: 0, version: "")
        Self.configure(&configuration)
        let responder = Responder(configuration: configuration, service: FakeNode())
        let row = try #require(Self.table.first { $0.paths.contains(route.label) })
        let admitted = Self.tokens.filter { token in
            var head = HTTPRequestHead(
                version: .http1_1, method: route.method,
                uri: route == .asset ? "/assets/base.css" : route.label)
            if token != "none" { head.headers.add(name: "Authorization", value: "Bearer \(token)") }
            if case .admitted = responder.admit(head, remoteKey: 1) { return true } else { return false }
        }
        #expect(admitted == row.admitted)
    }

    @Test(
        "A node without tokens shows a program's output only to its host", arguments: ["", "host"],
        [Route.failure, .logs])
    func output(token: String, route: Route) {
        var configuration = ViewerConfiguration(host: "", port: 0, version: "")
        configuration.hostToken = "host"
        let head = HTTPRequestHead(
            version: .http1_1, method: route.method, uri: "\(route.label)?token=\(token)",
            headers: ["Host": "127.0.0.1"]
        )
        let admission = Responder(configuration: configuration, service: FakeNode()).admit(head, remoteKey: 1)
        if case .admitted = admission { #expect(token == "host") } else { #expect(token.isEmpty) }
    }

    @Test(
        "At a node without tokens, a URL alone lets a bot do no more than read and report",
        arguments: Route.allCases)
    func trickedBot(route: Route) {
        var configuration = ViewerConfiguration(host: "", port: 0, version: "")
        configuration.hostToken = "host"
        let responder = Responder(configuration: configuration, service: FakeNode())
        func admits(_ authorization: String, isFromBot: Bool) -> Bool {
            let head = HTTPRequestHead(
                version: .http1_1, method: route.method,
                uri: (route == .asset ? "/assets/base.css" : route.label) + "?token=guess",
                headers: ["Authorization": authorization])
            guard case .admitted = responder.admit(head, remoteKey: 1, isFromBot: { isFromBot }) else {
                return false
            }
            return true
        }
        let isHarmless = [.open, .read, .ingest].contains(route.permission) || route == .shardStatus
        #expect(admits("Bearer host", isFromBot: true))
        #expect(admits("Basic eDp5", isFromBot: true) == isHarmless)
        if route.permission == .operate {
            #expect(admits("", isFromBot: false) == (route.method == .POST && route != .logs))
        }
    }

    @Test("The read token signs a browser in, and is told that it cannot operate")
    func reader() async throws {
        try await TestServer.run(FakeNode(), Self.configure) { server in
            let cookie = try #require(try await server.get("/?token=read", token: nil)["set-cookie"])
            let header = "Cookie: \(cookie.prefix { $0 != ";" })"
            #expect(try await server.get("/v1/fleets", header, token: nil).status == 200)
            #expect(try await server.post("/v1/leave", "", header, token: nil).status == 401)
            for answer in [
                try await server.post("/v1/leave", token: "read"),
                try await server.post("/v1/leave?token=read", token: nil),
            ] {
                #expect(answer.status == 403 && answer.text.contains("can only read"))
            }
            #expect(server.node.heard.leaves == 0)
        }
    }
}
