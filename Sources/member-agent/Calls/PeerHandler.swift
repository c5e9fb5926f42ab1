import Calls
import GossipCore
import GossipRuntime
import NIOCore
import Synchronization

/// The group keys that a node has now, for other threads than the gossip loop.
final class SharedKeys: Sendable {
    let keyring: Mutex<Keyring>

    init(_ keyring: Keyring) { self.keyring = Mutex(keyring) }
}

/// A TCP connection to another node, sealed by a `SealedStream`.
final class PeerHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    enum Event {
        case opened(NodeID)
        case message([UInt8])
        case ended
    }

    private let keys: SharedKeys
    private let tell: (PeerHandler, Event) -> Void
    private var stream: SealedStream
    private var context: ChannelHandlerContext?
    private var deadline: Scheduled<Void>?
    private var isFlushDue = false

    init(own: NodeID, isDialling: Bool, keys: SharedKeys, tell: @escaping (PeerHandler, Event) -> Void) {
        (self.keys, self.tell) = (keys, tell)
        stream = SealedStream(
            own: own, isDialling: isDialling, keyring: keys.keyring.withLock { $0 },
            random: SecureRandom.bytes(SealedStream.randomByteCount))
    }

    /// Messages of one turn of the loop leave together.
    func send(_ message: [UInt8], _ written: EventLoopPromise<Void>) {
        guard let context, hasKey else {
            close()
            return written.fail(ChannelError.ioOnClosedChannel)
        }
        context.write(wrapOutboundOut(ByteBuffer(bytes: stream.seal(message))), promise: written)
        guard !exchange(&isFlushDue, with: true) else { return }
        context.eventLoop.assumeIsolated().execute {
            self.isFlushDue = false
            self.context?.flush()
        }
    }

    func close() { context?.close(promise: nil) }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    func channelActive(context: ChannelHandlerContext) {
        deadline = context.eventLoop.assumeIsolated().scheduleTask(
            in: .nanoseconds(CallLimits.greetingSpan.nanoseconds)
        ) {
            self.close()
        }
        write(stream.greeting)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard hasKey, let progress = try? stream.take(unwrapInboundIn(data).readableBytesView) else {
            return close()
        }
        write(progress.reply)
        if let peer = progress.peer {
            deadline?.cancel()
            tell(self, .opened(peer))
        }
        for message in progress.messages { tell(self, .message(message)) }
    }

    func channelInactive(context: ChannelHandlerContext) {
        deadline?.cancel()
        tell(self, .ended)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { close() }

    /// False once `rotate-key` has dropped the key of this connection.
    private var hasKey: Bool {
        stream.hint.map { hint in keys.keyring.withLock { $0.keys.contains { $0.hint == hint } } } ?? true
    }

    private func write(_ bytes: [UInt8]) {
        if !bytes.isEmpty { context?.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: bytes)), promise: nil) }
    }
}
