import GossipRuntime
package import Membership
package import NIOCore
import NIOPosix
package import NIOSSL

extension NIOSSLTrustRoots {
    /// The host's root certificates, which a minimal image may lack. There, `.default` fails even if further ones are given.
    package static var system: NIOSSLTrustRoots {
        // The places in which NIOSSL looks.
        let places = ["/etc/ssl/certs", "/etc/pki/tls/certs/ca-bundle.crt"]
        return places.contains(where: FileAccess.exists) ? .default : .certificates([])
    }
}

/// TLS for connections to other services and to nodes.
package struct TransportSecurity: Sendable {
    package let configuration: TLSConfiguration

    /// - Parameters:
    ///   - trust: the trusted root certificates.
    ///   - more: a file with further ones.
    ///   - checksServer: whether the server must prove its name.
    package init(trust: NIOSSLTrustRoots = .system, more: String? = nil, checksServer: Bool = true) {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.trustRoots = trust
        if let more { configuration.additionalTrustRoots = [.file(more)] }
        configuration.minimumTLSVersion = .tlsv12
        configuration.applicationProtocols = ["http/1.1"]
        if !checksServer { configuration.certificateVerification = .none }
        self.configuration = configuration
    }

    /// Offers only a cipher suite in which the server has to know the key too.
    /// - Parameter key: is asked at each handshake, which fails if it gives none.
    package init(key: @escaping @Sendable () -> PeerKey?) {
        struct NoKey: Error {}
        var configuration = TLSConfiguration.makePreSharedKeyConfiguration()
        (configuration.minimumTLSVersion, configuration.maximumTLSVersion) = (.tlsv12, .tlsv12)
        (configuration.cipherSuites, configuration.trustRoots) = (
            "ECDHE-PSK-CHACHA20-POLY1305", .certificates([])
        )
        configuration.pskClientProvider = { _ in
            guard let key = key() else { throw NoKey() }
            return PSKClientIdentityResponse(key: NIOSSLSecureBytes(key.bytes), identity: key.identity)
        }
        self.configuration = configuration
    }

    /// Reads the root certificates, which takes milliseconds.
    func makeContext() throws -> NIOSSLContext { try NIOSSLContext(configuration: configuration) }

    package func protect(_ pipeline: ChannelPipeline.SynchronousOperations, to host: String) throws {
        // SNI allows only names; the certificate of an IP address is checked against the address itself.
        let isLiteral = (try? SocketAddress(ipAddress: host, port: 0)) != nil
        try pipeline.addHandler(
            NIOSSLClientHandler(context: makeContext(), serverHostname: isLiteral ? nil : host))
    }
}
