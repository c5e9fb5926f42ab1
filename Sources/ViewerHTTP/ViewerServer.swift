import HummingbirdCore
package import Logging
package import NIOCore
import ServiceLifecycle

/// The HTTP server of a node, as a service. After a graceful shutdown it ends within two seconds, even if clients are
/// still connected.
package struct ViewerServer: Service {
    private let configuration: ViewerConfiguration
    let responder: Responder
    private let eventLoopGroup: any EventLoopGroup
    private let logger: Logger
    private let onListening: @Sendable (SocketAddress) async -> Void

    /// - Parameters:
    ///   - service: the node; called from many threads.
    ///   - eventLoopGroup: the threads for connections.
    ///   - onListening: gets the bound address when the server accepts connections.
    package init(
        configuration: ViewerConfiguration, service: any NodeService,
        eventLoopGroup: any EventLoopGroup, logger: Logger,
        onListening: @escaping @Sendable (SocketAddress) async -> Void = { _ in }
    ) {
        OpenFiles.raise()
        self.configuration = configuration
        self.responder = Responder(configuration: configuration, service: service)
        self.eventLoopGroup = eventLoopGroup
        // The server logs its address at level info; the caller already does so in `onListening`.
        var quieter = logger
        quieter.logLevel = max(logger.logLevel, .notice)
        self.logger = quieter
        self.onListening = onListening
    }

    /// Accepts the tokens and shard secrets of `configuration` from now on, and no others. All else of it is ignored.
    package func replaceSecrets(with configuration: ViewerConfiguration) {
        responder.secrets.replace(with: configuration)
    }

    /// Runs the server until a graceful shutdown.
    /// - Throws: an `IOError` if the address cannot be bound.
    package func run() async throws {
        let onListening = onListening
        let (chronicle, service) = (responder.chronicle, responder.service)
        let watch = eventLoopGroup.next().scheduleRepeatedTask(
            initialDelay: .zero, delay: Chronicle.period
        ) { _ in
            chronicle.observe(service.picture)
        }
        defer { watch.cancel() }
        let refusals = responder.refusals
        let report = eventLoopGroup.next().scheduleRepeatedTask(
            initialDelay: Refusals.period, delay: Refusals.period
        ) { _ in
            service.takeRefusals(refusals.recent(at: Clocks.nanoseconds()))
        }
        defer { report.cancel() }
        let server = ViewerChannel(responder: responder).server(
            configuration: ServerConfiguration(
                address: .hostname(configuration.host, port: configuration.port),
                availableConnectionsDelegate: .maximum(OpenFiles.connectionsMax, logger: logger)),
            onServerRunning: { channel in
                if let address = channel.localAddress { await onListening(address) }
            },
            eventLoopGroup: eventLoopGroup,
            logger: logger)
        try await server.run()
    }
}
