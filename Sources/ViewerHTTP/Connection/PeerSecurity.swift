package import GossipCore
import Membership
import NIOCore
import NIOSSL
import Synchronization

/// Accepts TLS with a `PeerKey` on the HTTP port, from the `exec` of another host. Requests still need their secret.
package final class PeerSecurity: Sendable {
    private struct UnknownKey: Error {}

    let keyring: @Sendable () -> Keyring
    /// Made at its first use, since most nodes never need it.
    private let context = Mutex<NIOSSLContext?>(nil)

    package init(keyring: @escaping @Sendable () -> Keyring) { self.keyring = keyring }

    func key(for request: PSKServerContext) throws -> PSKServerIdentityResponse {
        guard let key = PeerKey(identity: request.clientIdentity, keyring()) else { throw UnknownKey() }
        return PSKServerIdentityResponse(key: NIOSSLSecureBytes(key.bytes))
    }

    /// For a node without a certificate.
    func handler() throws -> any ChannelHandler {
        let context = try context.withLock { known in
            if let known { return known }
            var configuration = TLSConfiguration.makePreSharedKeyConfiguration()
            (configuration.minimumTLSVersion, configuration.maximumTLSVersion) = (.tlsv12, .tlsv12)
            (configuration.trustRoots, configuration.pskServerProvider) = (.certificates([]), key)
            configuration.shutdownTimeout = ServerCertificate.shutdownTimeout
            let made = try NIOSSLContext(configuration: configuration)
            known = made
            return made
        }
        return NIOSSLServerHandler(context: context)
    }
}

/// Adds TLS to a connection that begins with a handshake. No HTTP request begins with that byte.
final class HandshakeDetector: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    private static let handshakeRecord: UInt8 = 22

    /// nil after the first read.
    private var security: PeerSecurity?

    init(_ security: PeerSecurity) { self.security = security }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard let security = security.take() else { return context.fireChannelRead(data) }
        let pipeline = context.pipeline.syncOperations
        if unwrapInboundIn(data).readableBytesView.first == Self.handshakeRecord {
            do { try pipeline.addHandler(security.handler(), position: .after(self)) } catch {
                return context.close(promise: nil)
            }
        }
        context.fireChannelRead(data)
        pipeline.removeHandler(context: context, promise: nil)
    }
}
