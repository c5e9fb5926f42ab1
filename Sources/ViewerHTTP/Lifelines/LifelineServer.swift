import Membership
package import NIOCore
import NIOPosix
import Sharding

/// Frees the shard of a local bot as soon as its process is gone (docs/failover.md).
///
/// A bot keeps a Unix socket open for each lease, and the kernel closes it when the last process that has it ends. Unlike a
/// TCP connection, no network, proxy or timeout can end it.
package struct LifelineServer: Sendable {
    /// A path, or an abstract name after `@`.
    private let address: String
    /// Every local user can connect, but only bots are told this.
    private let secret = String(UInt64.random(in: 0...UInt64.max), radix: 36)

    /// - Parameter socket: a Unix stream socket that is bound to `address`. It closes with the event loops.
    package init(socket: CInt, address: String, service: any NodeService, on loops: any EventLoopGroup)
        async throws
    {
        self.address = address
        let strangers = ConnectionQuota(LifelineHandler.strangersMax)
        _ = try await ServerBootstrap(group: loops)
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelInitializer { [secret] channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(
                        LifelineHandler(secret, strangers, service))
                }
            }
            .withBoundSocket(socket).get()
    }

    /// The value of the header `Rollcall-Lifeline`: a ticket, and where to present it.
    func offer(for session: SessionID, of application: ApplicationID) -> String {
        "\(secret).\(application).\(session) \(address)"
    }
}

/// One bot's lifeline: a line with the ticket, and then silence until the bot is gone.
private final class LifelineHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private enum State {
        case closed
        case awaitingTicket([UInt8])
        case holding(ApplicationID, SessionID)
    }

    static let strangersMax = 128
    private static let ticketBytesMax = 128
    private static let ticketTimeout = TimeAmount.seconds(5)
    /// Enough to outlast a change of coordinator. After that, the lease decides.
    private static let releaseTries = 20

    private let secret: String
    private let strangers: ConnectionQuota
    private let service: any NodeService
    private var state = State.closed
    private var timeout: Scheduled<Void>?

    init(_ secret: String, _ strangers: ConnectionQuota, _ service: any NodeService) {
        (self.secret, self.strangers, self.service) = (secret, strangers, service)
    }

    func channelActive(context: ChannelHandlerContext) {
        let channel = context.channel
        state = .awaitingTicket([])
        strangers.take(1, for: channel, from: 0)
        timeout = context.eventLoop.scheduleTask(in: Self.ticketTimeout) { channel.close(promise: nil) }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .awaitingTicket(var bytes) = state else { return }
        bytes += unwrapInboundIn(data).readableBytesView
        guard bytes.count <= Self.ticketBytesMax else { return context.close(promise: nil) }
        guard let end = bytes.firstIndex(of: UInt8(ascii: "\n")) else {
            return state = .awaitingTicket(bytes)
        }
        let parts = String(decoding: bytes[..<end], as: UTF8.self).split(separator: ".")
        guard parts.count == 3, parts[0] == secret, let application = UInt64(parts[1], radix: 16),
            let session = SessionID(String(parts[2]))
        else { return context.close(promise: nil) }
        enter(.holding(ApplicationID(number: application), session), context)
    }

    /// Only the end of the input is proof. The channel also closes on an error, and when this node stops.
    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard case ChannelEvent.inputClosed = event else { return }
        if case .holding(let application, let session) = state {
            Task { [service] in await LifelineHandler.release(session, of: application, service) }
        }
        context.close(promise: nil)
    }

    func channelInactive(context: ChannelHandlerContext) { enter(.closed, context) }

    private func enter(_ next: State, _ context: ChannelHandlerContext) {
        timeout?.cancel()
        strangers.release(context.channel)
        state = next
    }

    private static func release(
        _ session: SessionID, of application: ApplicationID, _ service: any NodeService
    ) async {
        for _ in 0..<releaseTries {
            guard case .unavailable = await service.shard(.disconnect(application, session)) else { return }
        }
    }
}
