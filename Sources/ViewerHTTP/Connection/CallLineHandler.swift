import GossipCore
import NIOCore
import Sharding

/// A connection after its upgrade by `GET /calls`. It stands before the handlers of HTTP, and keeps all bytes from them.
final class CallLineHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let service: any CallService
    private let application: ApplicationID
    private let isStillAllowed: () -> Bool
    private var process: UInt64 = 0
    private var bytes: [UInt8] = []
    private var unconfirmedBytes = 0
    /// Then nothing more is read until the service has caught up.
    private var isBehind: Bool { unconfirmedBytes > 65_536 }
    private var isReadDue = false
    private var check: Scheduled<Void>?

    /// How soon a connection ends whose secret was replaced.
    private static let checkPeriod = TimeAmount.seconds(10)

    init(_ service: any CallService, _ application: ApplicationID, isStillAllowed: @escaping () -> Bool) {
        (self.service, self.application, self.isStillAllowed) = (service, application, isStillAllowed)
    }

    func handlerAdded(context: ChannelHandlerContext) {
        let (loop, channel, bound) = (
            context.eventLoop, context.channel, NIOLoopBound(context, eventLoop: context.eventLoop)
        )
        try? channel.syncOptions?.setOption(.socketOption(.so_keepalive), value: 1)
        let outlet = CallOutlet(
            write: { bytes, written in
                let buffer = ByteBuffer(bytes: bytes)
                loop.execute {
                    if channel.isActive {
                        bound.value.writeAndFlush(NIOAny(buffer), promise: written)
                    } else {
                        written?.fail(ChannelError.ioOnClosedChannel)
                    }
                }
            },
            close: { channel.close(promise: nil) })
        process = service.join(application, outlet)
        scheduleCheck(context)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        bytes += unwrapInboundIn(data).readableBytesView
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        guard !bytes.isEmpty else { return }
        defer { bytes = [] }
        unconfirmedBytes += bytes.count
        guard isBehind else { return service.take(bytes, from: process, then: nil) }
        let done = context.eventLoop.makePromise(of: Void.self)
        done.futureResult.assumeIsolated().whenComplete { _ in
            self.unconfirmedBytes = 0
            if exchange(&self.isReadDue, with: false) { context.read() }
        }
        service.take(bytes, from: process, then: done)
    }

    func read(context: ChannelHandlerContext) { if isBehind { isReadDue = true } else { context.read() } }

    func channelInactive(context: ChannelHandlerContext) {
        check?.cancel()
        channelReadComplete(context: context)
        service.leave(process)
        context.fireChannelInactive()
    }

    private func scheduleCheck(_ context: ChannelHandlerContext) {
        check = context.eventLoop.assumeIsolated().scheduleTask(in: Self.checkPeriod) {
            if self.isStillAllowed() { self.scheduleCheck(context) } else { context.close(promise: nil) }
        }
    }
}
