package import AgentSettings
import AsyncHTTPClient
import FoundationEssentials
import GossipRuntime
package import NIOCore
import NIOHTTP1
package import NIOSSL

/// Requests to other services: Discord, webhooks and Prometheus. It honours `HTTPS_PROXY`, `NO_PROXY` and `SSL_CERT_FILE`,
/// follows no redirects, and limits the time and size of answers.
package struct WebClient: Sendable {
    /// Its text shows neither a path nor headers, which may be secret.
    struct Trouble: Error, CustomStringConvertible {
        let description: String
    }

    /// Sends a request to an address, whose path replaces that of the request.
    package typealias Send = @Sendable (HTTPRequest, WebAddress) async throws -> HTTPResponse

    package let group: any EventLoopGroup
    /// Only tests use others than the system's.
    var trust: NIOSSLTrustRoots
    package var environment = ProcessInfo.processInfo.environment
    /// A file with further root certificates.
    package var authorityFile: String?
    /// Discord's answers have at most 1 KB.
    package var answerBytesMax = 64 << 10
    package var answerTimeout = TimeAmount.seconds(10)

    package init(group: any EventLoopGroup, trust: NIOSSLTrustRoots = .system) {
        self.group = group
        self.trust = trust
    }

    private static let connectTimeout = TimeAmount.seconds(5)

    /// - Throws: if no complete answer came.
    package func send(_ request: HTTPRequest, to address: WebAddress) async throws -> HTTPResponse {
        try await withConnection(to: address) { send in try await send(request, address) }
    }

    /// Lets several requests to one origin share a connection. None is kept in between, so renewed certificates count at once.
    package func withConnection<Result: Sendable>(
        to origin: WebAddress, _ body: (Send) async throws -> Result
    )
        async throws -> Result
    {
        var tls = TLSConfiguration.makeClientConfiguration()
        (tls.trustRoots, tls.minimumTLSVersion) = (trust, .tlsv12)
        // As in OpenSSL, a variable that names no file is ignored.
        let inherited = environment["SSL_CERT_FILE"].flatMap { FileAccess.exists($0) ? $0 : nil }
        tls.additionalTrustRoots = [inherited, authorityFile].compactMap { $0.map { .file($0) } }
        if origin.isSecure, trust == .certificates([]), tls.additionalTrustRoots.isEmpty {
            throw Trouble(
                description: "no root certificates; install ca-certificates or set SSL_CERT_FILE")
        }
        let proxy = try OutboundProxy(environment).proxy(for: origin)
        let configuration = HTTPClient.Configuration(
            tls: tls, connectTimeout: Self.connectTimeout, proxy: proxy)
        let way = proxy.map { ", through the proxy \($0.host):\($0.port)" } ?? ""
        return try await HTTPClient.withHTTPClient(eventLoopGroup: group, configuration: configuration) {
            client in
            try await body { request, address in
                do {
                    return try await request.send(
                        to: "\(address)\(address.path)", with: client, answerBytesMax: answerBytesMax,
                        within: answerTimeout)
                } catch let error as HTTPClientError {
                    throw Trouble(description: error.shortDescription + way)
                } catch {
                    throw Trouble(description: "\(error)\(way)")
                }
            }
        }
    }
}
