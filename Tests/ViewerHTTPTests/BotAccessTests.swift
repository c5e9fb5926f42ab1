import GossipCore
import Membership
import NIOCore
import NIOHTTP1
import Sharding
import TestTraits
import Testing

@testable import ViewerHTTP

@Suite("Secrets of bots", .realTime)
struct BotAccessTests {
    private static let routes = [
        ("GET", "/connect"), ("POST", "/beat"), ("GET", "/disconnect"), ("POST", "/identify"),
    ]

    private static func expect(_ status: Int, _ answer: TestAnswer) { #expect(answer.status == status) }

    @Test("A request without the header gets FastAPI's error, whatever its body", arguments: routes)
    func missing(method: String, path: String) async throws {
        try await BotRouteTests.run { server in
            let answer = try await server.send(method, path, body: Array("{".utf8), token: nil)
            #expect(answer.status == 422)
            #expect(answer["content-type"] == "application/json; charset=utf-8")
            #expect(
                answer.text
                    == #"{"detail":[{"loc":["header","authorization"],"msg":"field required","type":"value_error.missing"}]}"#
            )
        }
    }

    @Test("A wrong secret is refused before the body is read", arguments: routes)
    func wrong(method: String, path: String) async throws {
        try await BotRouteTests.run { server in
            for secret in ["", "s3cre", "s3cret ?", "Bearer", "Bearer x", "Basic s3cret", TestServer.token] {
                let answer = try await server.send(
                    method, path, ["Authorization: \(secret)"], body: Array("{".utf8), token: nil)
                #expect((answer.status, answer.text) == (403, #"{"detail":"Invalid Token"}"#), "\(secret)")
            }
            #expect(server.node.heard.shards.isEmpty)
        }
    }

    @Test("Without configured secrets any secret stands for the default application, but there must be one")
    func open() async throws {
        try await TestServer.run { server in
            Self.expect(204, try await server.get("/connect", "Authorization: SECRET", token: nil))
            Self.expect(422, try await server.get("/connect", token: nil))
            #expect(server.node.heard.shards == [.connect(BotRouteTests.bots, instance: nil)])
        }
    }

    @Test("An empty secret in the configuration is never valid")
    func emptySecret() async throws {
        try await TestServer.run(FakeNode(), { $0.shardSecrets = [("", BotRouteTests.bots)] }) { server in
            for header in ["Authorization: ", "Authorization: x", "Authorization: Bearer "] {
                Self.expect(403, try await server.get("/connect", header, token: nil))
            }
        }
    }

    @Test(
        "Wrong secrets are counted on each route, and requests without one are not",
        arguments: [
            (HTTPMethod.GET, "/connect", "wrong", true), (.POST, "/fleet/register", "Bearer wrong", true),
            (.GET, "/no/such/path", "Bearer wrong", true), (.GET, "/v1/status?token=wrong", "", true),
            (.GET, "/v1/status", "", false), (.GET, "/v1/status", "Bearer a-token", false),
        ])
    func countedGuesses(method: HTTPMethod, path: String, authorization: String, isCounted: Bool) {
        var configuration = ViewerConfiguration(
            host: "", port: 0, version: "", ingestTokens: ["a-token"], viewerTokens: ["a-token"])
        configuration.shardSecrets = [("right", BotRouteTests.bots)]
        let responder = Responder(configuration: configuration, service: FakeNode())
        var head = HTTPRequestHead(version: .http1_1, method: method, uri: path)
        if !authorization.isEmpty { head.headers.add(name: "Authorization", value: authorization) }
        for _ in 0..<2 * ViewerLimits.wrongSecretsMax {
            _ = responder.admit(head, remoteKey: Self.thisHost)
        }
        #expect(responder.secrets.isGuessing(Self.thisHost) == isCounted)
    }

    @Test(
        "While somebody guesses secrets, new connections from there wait for each answer, and known ones do not"
    )
    func pause() async throws {
        try await TestServer.run { server in
            let known = try TestConnection(port: server.port)
            let right = TestConnection.request("GET", "/v1/status")
            #expect(try await known.exchange(right).status == 200)
            let secrets = server.server.responder.secrets
            let guesser = Task {
                while !Task.isCancelled {
                    for _ in 0..<ViewerLimits.wrongSecretsMax { secrets.countWrong(from: Self.thisHost) }
                    try await Task.sleep(for: .milliseconds(10))
                }
            }
            defer { guesser.cancel() }
            while !secrets.isGuessing(Self.thisHost) { await Task.yield() }
            func time(_ request: [UInt8], on connection: TestConnection) async throws -> (Int, Duration) {
                let begin = ContinuousClock.now
                return (try await connection.exchange(request).status, .now - begin)
            }
            let wrong = TestConnection.request("POST", "/v1/leave", token: "wrong")
            for (request, status) in [(wrong, 401), (right, 200)] {
                // On a busy machine the guesser may pause for so long that one connection need not wait.
                var longest = Duration.zero
                for _ in 0..<10 where longest < .milliseconds(990) {
                    let answer = try await time(request, on: TestConnection(port: server.port))
                    #expect(answer.0 == status)
                    longest = max(longest, answer.1)
                }
                #expect(longest >= .milliseconds(990))
            }
            // Other tests may slow down this one, but not all of these requests.
            var quickest = Duration.seconds(60)
            for _ in 0..<20 { quickest = min(quickest, try await time(right, on: known).1) }
            #expect(quickest < .milliseconds(990))
        }
    }

    /// The `LimitKey` of 127.0.0.1.
    private static let thisHost: UInt64 = 0x7F00_0001

    @Test("Another method is not allowed, and HEAD takes no shard")
    func methods() async throws {
        let expected = [
            ("POST", "/connect", "GET"), ("HEAD", "/connect", "GET"), ("HEAD", "/disconnect", "GET"),
            ("GET", "/beat", "POST"), ("GET", "/identify", "POST"), ("POST", "/status", "GET, HEAD"),
        ]
        try await BotRouteTests.run { server in
            for (method, path, allow) in expected {
                let answer = try await server.send(method, path, ["Authorization: s3cret"], token: nil)
                #expect((answer.status, answer["allow"]) == (405, allow), "\(method) \(path)")
                if method != "HEAD" { #expect(answer.text == #"{"detail":"Method Not Allowed"}"#) }
            }
            #expect(server.node.heard.shards.isEmpty)
        }
    }

    @Test("A body that is too large is refused in JSON, but only with a valid secret")
    func tooLarge() async throws {
        try await BotRouteTests.run { server in
            let connection = try TestConnection(port: server.port)
            let head =
                "POST /beat HTTP/1.1\r\nHost: x\r\nAuthorization: s3cret\r\nContent-Length: 5000000\r\n\r\n"
            let answer = try await connection.exchange(Array(head.utf8))
            #expect((answer.status, answer.text) == (413, #"{"detail":"the body is over 4 MiB"}"#))
        }
    }

    @Test("The status is open, shows the application of the secret, and can be protected")
    func status() async throws {
        let node = FakeNode()
        node.show { $0.pools = [.sample(), .sample(name: "other bot", shards: 2, holders: [])] }
        try await BotRouteTests.run(node) { server in
            let open = try await server.get("/status", token: nil)
            #expect(open.status == 200)
            #expect(
                open.text
                    == #"{"total_shards":4,"shards":[{"shard_id":0,"last_beat":"2026-11-21T08:58:12.238Z","#
                    + #""guild_count":1200,"latency":0.0421,"extra":{"a":1}},"#
                    + #"{"shard_id":2,"last_beat":"2026-11-21T08:58:12.238Z","guild_count":null,"latency":null,"#
                    + #""extra":null}]}"#)
            let other = try await server.get("/status", "Authorization: other", token: nil)
            #expect(other.text == #"{"total_shards":2,"shards":[]}"#)
            Self.expect(403, try await server.get("/status", "Authorization: wrong", token: nil))
        }
        try await TestServer.run(node, { $0.protectsStatus = true }) { server in
            Self.expect(422, try await server.get("/status", token: nil))
            Self.expect(200, try await server.get("/status", "Authorization: x", token: nil))
        }
    }
}
