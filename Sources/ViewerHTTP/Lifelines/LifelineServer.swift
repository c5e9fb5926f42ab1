import Membership
package import NIOCore
import NIOPosix
import Sharding

/// Frees the shard of a local bot as soon as its process is gone (docs/reference/leases.md).
///
/// A bot keeps a Unix socket open for its leases, and the kernel closes it when the last process that has it ends. Unlike a
/// TCP connection, no network, proxy or timeout can end it.
package struct LifelineServer: Sendable {
    /// A path, or an abstract name after `@`.
    private let address: String
    /// Every local user can connect, but only bots are told this. The plus tells `exec` that one socket takes several tickets.
    private let secret = "+" + String(UInt64.random(in: 0...UInt64.max), radix: 36)

    /// - Parameter socket: a Unix stream socket that is bound to `address`. It closes with the event loops.
    package init(socket: CInt, address: String, service: any NodeService, on loops: any EventLoopGroup)
        async throws
    {
        self.address = address
        let strangers = ConnectionQuota(LifelineHandler.strangersMax)
        _ = try await ServerBootstrap(group: loops)
            .serverChannelOption(.backlog, value: ViewerLimits.backlog)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(AcceptBackoffHandler())
                }
            }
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

/// One bot's lifeline: a line for each ticket, and then silence until the bot is gone.
private final class LifelineHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private struct Ticket: Hashable {
        let application: ApplicationID
        let session: SessionID
    }

    static let strangersMax = 128
    private static let ticketBytesMax = 128
    /// Far more than the 32 shards of a process. Further leases have to expire.
    private static let ticketsMax = 1_024
    private static let ticketTimeout = TimeAmount.seconds(5)
    /// Enough to outlast a change of coordinator. After that, the lease decides.
    private static let releaseTries = 20

    private let secret: String
    private let strangers: ConnectionQuota
    private let service: any NodeService
    private var tickets: Set<Ticket> = []
    private var line: [UInt8] = []
    private var timeout: Scheduled<Void>?

    init(_ secret: String, _ strangers: ConnectionQuota, _ service: any NodeService) {
        (self.secret, self.strangers, self.service) = (secret, strangers, service)
    }

    func channelActive(context: ChannelHandlerContext) {
        let channel = context.channel
        strangers.take(1, for: channel, from: 0)
        timeout = context.eventLoop.scheduleTask(in: Self.ticketTimeout) { channel.close(promise: nil) }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        for byte in unwrapInboundIn(data).readableBytesView {
            if byte != UInt8(ascii: "\n"), line.count < Self.ticketBytesMax {
                line.append(byte)
            } else if let ticket = ticket(in: exchange(&line, with: [])) {
                if tickets.isEmpty { endWait(context) }
                if tickets.count < Self.ticketsMax { tickets.insert(ticket) }
            } else if tickets.isEmpty {
                return context.close(promise: nil)
            }
        }
    }

    private func ticket(in line: [UInt8]) -> Ticket? {
        let parts = String(decoding: line, as: UTF8.self).split(separator: ".")
        guard parts.count == 3, parts[0] == secret, let application = UInt64(parts[1], radix: 16),
            let session = SessionID(String(parts[2]))
        else { return nil }
        return Ticket(application: ApplicationID(number: application), session: session)
    }

    /// Only the end of the input is proof. The channel also closes on an error, and when this node stops.
    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard case ChannelEvent.inputClosed = event else { return }
        for ticket in exchange(&tickets, with: []) {
            Task { [service] in await LifelineHandler.release(ticket.session, of: ticket.application, service)
            }
        }
        context.close(promise: nil)
    }

    func channelInactive(context: ChannelHandlerContext) {
        tickets = []
        endWait(context)
    }

    private func endWait(_ context: ChannelHandlerContext) {
        timeout?.cancel()
        strangers.release(context.channel)
    }

    private static func release(
        _ session: SessionID, of application: ApplicationID, _ service: any NodeService
    ) async {
        for _ in 0..<releaseTries {
            guard case .unavailable = await service.shard(.disconnect(application, session)) else { return }
        }
    }
}
