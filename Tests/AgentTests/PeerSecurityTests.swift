import GossipCore
import GossipRuntime
import Membership
import NIOCore
import NIOPosix
import Sharding
import TestTraits
import Testing
import ViewerHTTP

@testable import AgentClient
@testable import member_agent

@Suite("TLS between exec and the nodes of other hosts", .realTime, .timeLimit(.minutes(3)))
struct PeerSecurityTests {
    private static func keyring(_ byte: UInt8, label: String = "") throws -> Keyring {
        Keyring(
            keys: [try #require(GroupKey(bytes: Array(repeating: byte, count: 32)))], label: Array(label.utf8)
        )
    }

    @Test(
        "A node accepts the keys of its present and former group keys, and no other",
        arguments: [false, true])
    func handshake(hasCertificate: Bool) async throws {
        let (former, bot) = (try Self.keyring(1), ApplicationID(name: "default"))
        let present = Keyring(keys: try Self.keyring(2).keys, former: former.keys, label: [])
        var configuration = ViewerConfiguration(host: "127.0.0.1", port: 0, version: "")
        configuration.peers = PeerSecurity { present }
        if hasCertificate {
            configuration.certificate = try ServerCertificate(
                chain: Array(TestCertificate.certificate.utf8), key: Array(TestCertificate.key.utf8))
        }
        let directory = try TemporaryDirectory()
        try await TestAgent.run(TestAgent.settings(directory)) { _, service, _ in
            let (ports, listening) = AsyncStream.makeStream(of: Int.self)
            let server = ViewerServer(
                configuration: configuration, service: service,
                eventLoopGroup: MultiThreadedEventLoopGroup.singleton
            ) { listening.yield($0.port ?? 0) }
            let running = Task { try await server.run() }
            let port = await ports.first { _ in true }
            let endpoint = try #require(Endpoint("127.0.0.1:\(port ?? 0)"))
            func isAnswered(_ keyring: Keyring?) async -> Bool {
                var client = NodeClient(endpoint: endpoint, token: nil, security: .checked)
                client.sharedKey = TransportSecurity { keyring.map { PeerKey(for: bot, $0) } }
                return (try? await client.send(HTTPRequest(path: "/healthz"))) != nil
            }
            // A busy machine can miss the client's limit for a handshake. The suite's limit ends the wait for a refused key.
            for keyring in [present, former] {
                while await !isAnswered(keyring) { try await Task.sleep(for: .milliseconds(100)) }
            }
            for keyring in [nil, try Self.keyring(3), try Self.keyring(2, label: "other")] {
                #expect(await !isAnswered(keyring))
            }
            let usual = NodeClient(
                endpoint: endpoint, token: nil, security: hasCertificate ? .ownHost : .none)
            #expect((try? await usual.send(HTTPRequest(path: "/healthz"))) != nil)
            running.cancel()
            _ = await running.result
        }
    }

    @Test("Each application has a key of its own, which is never printed")
    func separation() throws {
        let keyring = try Self.keyring(1)
        let keys = ["default", "music"].map { PeerKey(for: ApplicationID(name: $0), keyring) }
        #expect(keys[0].bytes != keys[1].bytes && keys[0].bytes != keyring.sealing.bytes)
        var dumped = ""
        dump(keys[0], to: &dumped)
        #expect(dumped == "- PeerKey(\(keys[0].identity))\n")
    }
}
