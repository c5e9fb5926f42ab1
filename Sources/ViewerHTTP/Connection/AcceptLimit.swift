import NIOCore

/// Accepts no connections while too many are open. Further ones wait in the system's queue instead of failing.
final class AcceptLimit: ChannelDuplexHandler {
    typealias InboundIn = any Channel
    typealias OutboundIn = Never

    private var room: Int
    private var isReadHeld = false

    init(_ connectionsMax: Int) { room = connectionsMax }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        room -= 1
        unwrapInboundIn(data).closeFuture.hop(to: context.eventLoop).assumeIsolated().whenComplete { _ in
            self.room += 1
            if self.isReadHeld { self.read(context: context) }
        }
        context.fireChannelRead(data)
    }

    func read(context: ChannelHandlerContext) {
        isReadHeld = room <= 0
        if !isReadHeld { context.read() }
    }
}
