package import GossipRuntime
import NIOCore
import NIOHTTP1
import NIOPosix
package import ShardRunner
import Synchronization

/// Answers `GET /readyz` for `exec --ready-http`.
package final class ReadinessServer: Sendable {
    /// Anybody may connect, so these two keep the open files for the programs.
    private static let connectionsMax = 16
    private static let timeout = TimeAmount.seconds(2)

    private let readiness = Mutex(HostReadiness.unheard)
    /// The newest ones, of which some may be closed.
    private let connections = Mutex<[any Channel]>([])

    /// Listens until the process ends.
    package init(at endpoint: Endpoint) async throws(Failure) {
        let bootstrap = ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton.next())
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(AcceptBackoffHandler())
                }
            }
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try self.accept(channel) }
            }
        do {
            do {
                _ = try await bootstrap.bind(host: endpoint.host, port: Int(endpoint.port)).get()
            } catch  where endpoint.host == "::" {
                // Some container networks have no IPv6.
                _ = try await bootstrap.bind(host: "0.0.0.0", port: Int(endpoint.port)).get()
            }
        } catch {
            throw .failed("Cannot listen at \(endpoint) for --ready-http: \(GossipPort.reason(error)).")
        }
    }

    package func show(_ new: HostReadiness) { readiness.withLock { $0 = new } }

    private func accept(_ channel: any Channel) throws {
        let oldest = connections.withLock { connections in
            connections.append(channel)
            return connections.count > Self.connectionsMax ? connections.removeFirst() : nil
        }
        oldest?.close(promise: nil)
        let timeout = channel.eventLoop.scheduleTask(in: Self.timeout) { channel.close(promise: nil) }
        channel.closeFuture.whenComplete { _ in timeout.cancel() }
        try channel.pipeline.syncOperations.configureHTTPServerPipeline()
        try channel.pipeline.syncOperations.addHandler(ProbeHandler(readiness.withLock { $0 }))
    }
}

private final class ProbeHandler: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    private let readiness: HostReadiness

    init(_ readiness: HostReadiness) { self.readiness = readiness }

    private var answer: (HTTPResponseStatus, String) {
        switch readiness {
        case .ready: (.ok, "ready")
        case .unheard: (.serviceUnavailable, "no coordinator has answered yet")
        case .failing: (.serviceUnavailable, "the program has failed, and has never stayed connected")
        case .connecting: (.serviceUnavailable, "a cluster is not connected")
        case .untried: (.serviceUnavailable, "the program has not passed its trial yet")
        case .stopping: (.serviceUnavailable, "stopping")
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .head(let request) = unwrapInboundIn(data) else { return }
        let (status, text) =
            request.uri.prefix { $0 != "?" } == "/readyz" ? answer : (.notFound, "ask for /readyz")
        let headers: HTTPHeaders = [
            "Content-Type": "text/plain", "Content-Length": "\(text.utf8.count)", "Connection": "close",
        ]
        context.write(
            wrapOutboundOut(.head(.init(version: .http1_1, status: status, headers: headers))), promise: nil)
        if request.method != .HEAD {
            context.write(wrapOutboundOut(.body(.byteBuffer(ByteBuffer(string: text)))), promise: nil)
        }
        context.writeAndFlush(wrapOutboundOut(.end(nil))).whenComplete { [channel = context.channel] _ in
            channel.close(promise: nil)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
