import Membership
package import NIOCore
import NIOExtras
import NIOPosix
import ServiceLifecycle

/// The HTTP server of a node, as a service. After a graceful shutdown it ends within two seconds, even if clients are
/// still connected.
package struct ViewerServer: Service {
    private let configuration: ViewerConfiguration
    let responder: Responder
    private let eventLoopGroup: any EventLoopGroup
    private let onListening: @Sendable (SocketAddress) async -> Void

    /// - Parameters:
    ///   - service: the node; called from many threads.
    ///   - eventLoopGroup: the threads for connections.
    ///   - onListening: gets the bound address when the server accepts connections.
    package init(
        configuration: ViewerConfiguration, service: any NodeService,
        eventLoopGroup: any EventLoopGroup,
        onListening: @escaping @Sendable (SocketAddress) async -> Void = { _ in }
    ) {
        OpenFiles.raise()
        configuration.certificate?.admit(configuration.peers)
        self.configuration = configuration
        self.responder = Responder(configuration: configuration, service: service)
        self.eventLoopGroup = eventLoopGroup
        self.onListening = onListening
    }

    /// Accepts the tokens and shard secrets of `configuration` from now on, and no others. All else of it is ignored.
    package func replaceSecrets(with configuration: ViewerConfiguration) {
        responder.secrets.replace(with: configuration)
    }

    /// Runs the server until a graceful shutdown.
    /// - Throws: an `IOError` if the address cannot be bound.
    package func run() async throws {
        let (chronicle, service) = (responder.chronicle, responder.service)
        let watch = PictureWatch(chronicle, service, on: eventLoopGroup.next())
        defer { watch.stop() }
        let refusals = responder.refusals
        let report = eventLoopGroup.next().scheduleRepeatedTask(
            initialDelay: Refusals.period, delay: Refusals.period
        ) { _ in
            service.tell(.refusals(refusals.recent(at: Clocks.nanoseconds())))
        }
        defer { report.cancel() }
        let connections = ServerQuiescingHelper(group: eventLoopGroup)
        let channel = try await ServerBootstrap(group: eventLoopGroup)
            .serverChannelOption(.backlog, value: ViewerLimits.backlog)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandlers(
                        // Without it, a node that is out of files would spin.
                        AcceptBackoffHandler(), AcceptLimit(OpenFiles.connectionsMax),
                        connections.makeServerChannelHandler(channel: channel))
                }
            }
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelInitializer(ViewerChannel(responder: responder).setup)
            .bind(host: configuration.host, port: configuration.port).get()
        if let address = channel.localAddress { await onListening(address) }
        // Cancellation ends the server in the same way.
        try? await gracefulShutdown()
        let closed = channel.eventLoop.makePromise(of: Void.self)
        connections.initiateShutdown(promise: closed)
        try await closed.futureResult.get()
    }
}
