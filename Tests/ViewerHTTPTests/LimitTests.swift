import Membership
import NIOCore
import NIOHTTP1
import TestTraits
import Testing

@testable import ViewerHTTP

@Suite("Limits", .realTime)
struct LimitTests {
    @Test("Reads are limited by address; requests with a wrong token and /healthz do not count")
    func reads() async throws {
        try await TestServer.run(FakeNode(), { $0.readLimit = 3 }) { server in
            for _ in 0..<10 { #expect(try await server.get("/api/config", token: "wrong").status == 401) }
            for _ in 0..<2 { #expect(try await server.get("/v1/status").status == 200) }
            #expect(try await server.send("HEAD", "/nope").status == 404)
            let text = try await server.get("/api/config")
            #expect((text.status, text.text) == (429, "read rate exceeded\n"))
            let wait = try #require(text["retry-after"].flatMap { Int($0) })
            #expect((1...20).contains(wait))
            let json = try await server.get("/v1/status")
            #expect((json.status, json.text) == (429, #"{"detail":"read rate exceeded"}"#))
            for path in ["/healthz", "/readyz"] { #expect(try await server.get(path).status == 200) }
            #expect(try await server.post("/fleet/heartbeat", #"{"identity": "a"}"#).status == 204)
        }
    }

    @Test("Behind a trusted proxy, each client has its own limit; nobody else can name another address")
    func proxies() async throws {
        let proxies = try #require(TrustedProxies(["127.0.0.1", "10.0.0.0/8", "fd00::/8"]))
        for (proxies, statuses) in [
            (proxies, [200, 200, 429, 200, 429]), (TrustedProxies(), [200, 429, 429, 429, 429]),
        ] {
            let set: (inout ViewerConfiguration) -> Void = {
                $0.readLimit = 1
                $0.trustedProxies = proxies
            }
            try await TestServer.run(FakeNode(), set) { server in
                var found: [Int] = []
                // The last one that no proxy has counts. A client can write anything before it.
                for hops in [
                    "1.1.1.1", "2.2.2.2", "3.3.3.3, 2.2.2.2, 10.1.2.3", "2001:db8::1, fd00::1", "2001:db8::2",
                ] {
                    found.append(try await server.get("/v1/status", "X-Forwarded-For: \(hops)").status)
                }
                #expect(found == statuses)
            }
        }
        let client = try SocketAddress(ipAddress: "10.0.0.9", port: 1)
        for (hops, found) in [
            ("3.3.3.3, 2.2.2.2", "2.2.2.2"), ("2.2.2.2, 127.0.0.1", "10.0.0.9"), ("", "10.0.0.9"),
        ] {
            let headers = HTTPHeaders([("X-Forwarded-For", hops)])
            #expect(TrustedProxies.peers.client(of: client, headers)?.ipAddress == found)
        }
        for wrong in ["proxy", "10.0.0.0/33", "10.0.0.0/8/8", "10.0.0.0/", ""] {
            #expect(TrustedProxies([wrong]) == nil)
        }
    }

    @Test("Registrations are limited by address, and bad bodies do not count")
    func registrations() async throws {
        try await TestServer.run(FakeNode(), { $0.registerLimit = 2 }) { server in
            for (body, status) in [("{}", 400), (#"{"identity": "a"}"#, 200), (#"{"identity": "b"}"#, 200)] {
                let answer = try await server.post("/fleet/register", body)
                #expect(answer.status == status)
            }
            let answer = try await server.post("/fleet/register", #"{"identity": "c"}"#)
            #expect((answer.status, answer.text) == (429, "register rate exceeded\n"))
            let wait = try #require(answer["retry-after"].flatMap { Int($0) })
            #expect((1...30).contains(wait))
            #expect(server.node.heard.registrations.map { $0.identity } == ["a", "b"])
        }
    }

    @Test("Beats are limited by identity, and two spellings are two identities")
    func beats() async throws {
        try await TestServer.run(FakeNode(), { $0.beatLimit = 1 }) { server in
            for identity in ["a", "caf\u{E9}", "cafe\u{301}"] {
                #expect(
                    try await server.post("/fleet/heartbeat", #"{"identity": "\#(identity)"}"#).status == 204)
            }
            let answer = try await server.post("/fleet/heartbeat", #"{"identity": "a"}"#)
            #expect((answer.status, answer.text) == (429, "heartbeat rate exceeded\n"))
            let wait = try #require(answer["retry-after"].flatMap { Int($0) })
            #expect((1...60).contains(wait))
        }
    }
}

@Suite("The rate limiter", .realTime)
struct RateLimiterTests {
    private static let second: UInt64 = 1_000_000_000

    @Test("A full bucket allows all requests of a minute at once, then one each time it refills")
    func bucket() {
        let limiter = RateLimiter(perMinute: 60)
        let start = 1_000 * Self.second
        for _ in 0..<60 { #expect(limiter.take(1, now: start) == nil) }
        #expect(limiter.take(1, now: start) == 1)
        #expect(limiter.take(1, now: start + Self.second - 1) == 1)
        #expect(limiter.take(1, now: start + Self.second) == nil)
        #expect(limiter.take(1, now: start + Self.second) == 1)
        // A minute later it is full again, and not more than full.
        let later = start + 120 * Self.second
        for _ in 0..<60 { #expect(limiter.take(1, now: later) == nil) }
        #expect(limiter.take(1, now: later) == 1)
    }

    @Test("Keys are independent")
    func keys() {
        let limiter = RateLimiter(perMinute: 1)
        #expect(limiter.take(1, now: 0) == nil)
        #expect(limiter.take(2, now: 0) == nil)
        #expect(limiter.take(1, now: 0) == 60)
    }

    @Test("Zero means no limit, and stores no keys")
    func off() {
        let limiter = RateLimiter(perMinute: 0)
        for key in 0..<1_000 as Range<UInt64> { #expect(limiter.take(key, now: 0) == nil) }
        #expect(limiter.count == 0)
    }

    @Test("A flood of keys does not make it grow, and does not reset a key that is at its limit")
    func flood() {
        let limiter = RateLimiter(perMinute: 10)
        for _ in 0..<10 { #expect(limiter.take(0, now: 0) == nil) }
        for key in 1...100_000 as ClosedRange<UInt64> {
            #expect(limiter.take(key, now: key) == nil)
            if limiter.count > RateLimiter.keysMax {
                Issue.record("\(limiter.count) keys")
                break
            }
        }
        #expect(limiter.take(0, now: 100_001) == 6)
    }
}
