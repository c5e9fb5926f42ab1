import Membership
import NIOCore
import TestTraits
import Testing

@testable import ViewerHTTP

@Suite("Refused requests", .realTime)
struct RefusalsTests {
    private static let minute: UInt64 = 60_000_000_000

    private static func refuse(_ refusals: Refusals, _ host: String, _ times: Int, at now: UInt64 = 0) throws
    {
        let client = try SocketAddress(ipAddress: host, port: 1)
        for _ in 0..<times { refusals.count(.token, from: client, now: now) }
    }

    @Test(
        "Clients with many refused requests are reported until they stop"
    )
    func recent() throws {
        let refusals = Refusals()
        try Self.refuse(refusals, "10.0.0.1", 4)
        try Self.refuse(refusals, "10.0.0.2", 3)
        try Self.refuse(refusals, "::ffff:10.0.0.2", 2, at: 3 * Self.minute)
        try Self.refuse(refusals, "2001:db8::1", 9, at: 4 * Self.minute)
        #expect(
            refusals.recent(at: 4 * Self.minute) == [
                Findings.Refusal(address: "2001:db8::1", count: 9),
                Findings.Refusal(address: "10.0.0.2", count: 5),
            ])
        #expect(refusals.recent(at: 5 * Self.minute).map(\.address) == ["2001:db8::1"])
        #expect(refusals.recent(at: 6 * Self.minute) == [])
    }

    @Test("A flood of addresses displaces neither a frequent client nor a new one")
    func flood() throws {
        let refusals = Refusals()
        try Self.refuse(refusals, "10.0.0.1", 9)
        for number in 0..<1_000 { try Self.refuse(refusals, "10.1.\(number / 250).\(number % 250)", 1) }
        try Self.refuse(refusals, "10.0.0.2", 9)
        #expect(refusals.recent(at: 0).map(\.address) == ["10.0.0.1", "10.0.0.2"])
    }

    @Test("Wrong and missing secrets count, but not a browser that asks for the sign-in page")
    func secrets() async throws {
        try await BotRouteTests.run { server in
            for _ in 0..<3 {
                _ = try await server.get("/", "Accept: text/html", token: nil)
                _ = try await server.get("/v1/status", token: "wrong")
                _ = try await server.get("/v1/status", token: nil)
                _ = try await server.get("/connect", "Authorization: wrong", token: nil)
                _ = try await server.get("/connect", token: nil)
            }
            let status = try await server.get("/v1/status").text
            #expect(status.hasSuffix(#""refused":[{"address":"127.0.0.1","count":12}]}"#))
            let metrics = try await server.get("/metrics").text
            #expect(metrics.contains("rollcall_refused_requests_total{kind=\"token\"} 6\n"))
            #expect(metrics.contains("rollcall_refused_requests_total{kind=\"shard secret\"} 6\n"))
        }
    }
}
