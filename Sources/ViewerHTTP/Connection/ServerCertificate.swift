package import GossipCore
import NIOCore
import NIOSSL
import Synchronization

/// The certificate for HTTPS, with its key. It can be replaced while the server runs.
package final class ServerCertificate: Sendable {
    /// What a certificate cannot be used for.
    package enum Defect: Error {
        case noCertificate
        case noKey
        case notTheKeyOfTheCertificate
    }

    private struct Content: Sendable {
        var context: NIOSSLContext
        var validity: Range<WallTime>
    }

    /// The certificate is read before the node has its group keys.
    private final class Peers: Sendable {
        let security = Mutex<PeerSecurity?>(nil)
    }

    /// A client that does not answer the goodbye must not delay the end of the node.
    static let shutdownTimeout = TimeAmount.milliseconds(500)

    private let content: Mutex<Content>
    private let peers = Peers()

    /// - Parameters:
    ///   - chain: the certificates in PEM, the server's own first.
    ///   - key: its private key in PEM.
    package init(chain: [UInt8], key: [UInt8]) throws(Defect) {
        content = Mutex(try Self.read(chain, key, peers))
    }

    /// Uses another certificate for new connections.
    package func replace(chain: [UInt8], key: [UInt8]) throws(Defect) {
        let new = try Self.read(chain, key, peers)
        content.withLock { $0 = new }
    }

    /// When clients accept it.
    package var validity: Range<WallTime> { content.withLock { $0.validity } }

    /// Also accepts their pre-shared keys from now on.
    func admit(_ security: PeerSecurity?) { peers.security.withLock { $0 = security } }

    /// The handler that decrypts a new connection.
    func handler() -> any ChannelHandler {
        NIOSSLServerHandler(context: content.withLock { $0.context })
    }

    private static func read(_ chain: [UInt8], _ key: [UInt8], _ peers: Peers) throws(Defect) -> Content {
        guard let certificates = try? NIOSSLCertificate.fromPEMBytes(chain), let own = certificates.first
        else {
            throw .noCertificate
        }
        guard let key = try? NIOSSLPrivateKey(bytes: key, format: .pem) else { throw .noKey }
        var configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: certificates.map { .certificate($0) }, privateKey: .privateKey(key))
        configuration.minimumTLSVersion = .tlsv12
        configuration.applicationProtocols = ["http/1.1"]
        configuration.shutdownTimeout = shutdownTimeout
        configuration.pskServerProvider = { request in
            guard let security = peers.security.withLock({ $0 }) else { throw Defect.noKey }
            return try security.key(for: request)
        }
        guard let context = try? NIOSSLContext(configuration: configuration) else {
            throw .notTheKeyOfTheCertificate
        }
        let start = Self.time(own.notValidBefore)
        return Content(context: context, validity: start..<max(start, Self.time(own.notValidAfter)))
    }

    private static func time(_ seconds: Int) -> WallTime {
        WallTime(milliseconds: UInt64(max(seconds, 0)) * 1_000)
    }
}
