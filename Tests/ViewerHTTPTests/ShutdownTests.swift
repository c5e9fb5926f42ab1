import Synchronization
import TestTraits
import Testing

@testable import ViewerHTTP

@Suite("Stopping", .realTime)
struct ShutdownTests {
    @Test("Idle connections are closed at once, and no new ones are accepted")
    func idle() async throws {
        try await TestServer.run { server in
            // Each sends a request at once: a silent connection is closed after ten seconds.
            var connections: [TestConnection] = []
            for _ in 0..<10 {
                let connection = try TestConnection(port: server.port)
                #expect(
                    try await connection.exchange(TestConnection.request("GET", "/healthz")).status == 200)
                connections.append(connection)
            }
            await server.stop()
            for connection in connections { #expect(try await connection.isClosedByServer()) }
        }
    }

    @Test("An unfinished request does not delay the shutdown until its timeout")
    func stuck() async throws {
        let clock = ContinuousClock()
        let stopped = Mutex<ContinuousClock.Instant?>(nil)
        try await TestServer.run { server in
            let connection = try TestConnection(port: server.port)
            // The first answer shows that the server has the connection; the second request never ends.
            let whole = TestConnection.request("GET", "/healthz")
            #expect(try await connection.exchange(whole).status == 200)
            try await connection.send(
                "POST /fleet/heartbeat HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\n{")
            stopped.withLock { $0 = clock.now }
            await server.stop()
            #expect(try await connection.isClosedByServer())
        }
        let start = try #require(stopped.withLock { $0 })
        // The limit is 1.5 s, for a body 30 s. The rest is for a busy machine.
        #expect(clock.now - start < .seconds(25))
    }

    @Test("A port in use is an error")
    func portInUse() async throws {
        try await TestServer.run { server in
            await #expect(throws: (any Error).self) {
                try await TestServer.run(FakeNode(), { $0.port = server.port }) { _ in }
            }
        }
    }
}
