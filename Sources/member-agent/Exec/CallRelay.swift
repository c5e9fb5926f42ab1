import GossipRuntime
import Membership
import NIOCore
import NIOPosix
import Synchronization

/// Joins a program's connection for calls with one to its node, and copies bytes between them (docs/channel.md, Calls). All
/// relays share a thread, so calls hold up no beat.
final class CallRelay: Sendable {
    private let program: EventLoopFuture<any Channel>

    private static let thread = MultiThreadedEventLoopGroup(numberOfThreads: 1)

    /// NIO ends the process if it lacks the files for an event loop, so the loop is made while there are some.
    static func prepare() { _ = thread }

    /// - Parameter descriptor: of the program's connection, which ends with the relay.
    init(_ descriptor: Int32, to client: ShardClient) {
        let (node, secret) = (client.nodes[client.chosenNode], client.secret)
        program = ClientBootstrap(group: Self.thread).channelOption(.autoRead, value: false)
            .withConnectedSocket(
                descriptor)
        program.whenSuccess { program in Self.connect(program, to: node, secret) }
    }

    deinit { program.whenSuccess { $0.close(promise: nil) } }

    private static func connect(_ program: any Channel, to node: NodeClient, _ secret: Secret) {
        let request =
            "GET /calls HTTP/1.1\r\nHost: \(node.endpoint)\r\nAuthorization: \(secret.text)\r\n"
            + "Connection: Upgrade\r\nUpgrade: rollcall-calls\r\n\r\n"
        ClientBootstrap(group: program.eventLoop).connectTimeout(.seconds(3))
            .channelOption(.socketOption(.so_keepalive), value: 1)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    try node.protection()?.protect(pipeline, to: node.endpoint.host)
                    try pipeline.addHandler(UpgradeHandler(program: program, endpoint: "\(node.endpoint)"))
                }
            }
            .connect(host: node.endpoint.host, port: Int(node.endpoint.port))
            .whenComplete { result in
                guard case .success(let channel) = result else {
                    return refuse(program, "No node answers at \(node.endpoint).", seconds: 1)
                }
                program.closeFuture.whenComplete { _ in channel.close(promise: nil) }
                channel.writeAndFlush(ByteBuffer(string: request), promise: nil)
            }
    }

    /// - Parameter seconds: when the program should try again.
    fileprivate static func refuse(_ program: any Channel, _ message: String, seconds: Int) {
        let line =
            #"{"type":"refused","message":\#(JSONText.quoted(message)),"retry_after":\#(seconds)}"# + "\n"
        program.writeAndFlush(ByteBuffer(string: line)).whenComplete { _ in program.close(promise: nil) }
    }
}

/// Reads the head of the node's answer, and then joins the two connections.
private final class UpgradeHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer

    private let program: any Channel
    private let endpoint: String
    /// nil once it is read.
    private var head: [UInt8]? = []

    private static let headBytesMax = 16_384
    private static let end = Array("\r\n\r\n".utf8)

    init(program: any Channel, endpoint: String) { (self.program, self.endpoint) = (program, endpoint) }

    func channelActive(context: ChannelHandlerContext) {
        context.eventLoop.assumeIsolated().scheduleTask(in: .seconds(5)) {
            if self.head != nil { context.close(promise: nil) }
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard let bytes = head.map({ $0 + unwrapInboundIn(data).readableBytesView }) else {
            return context.fireChannelRead(data)
        }
        guard let end = bytes.indices.first(where: { bytes[$0...].starts(with: Self.end) }) else {
            head = bytes
            if bytes.count > Self.headBytesMax { context.close(promise: nil) }
            return
        }
        head = nil
        let status = String(decoding: bytes.dropFirst("HTTP/1.1 ".count).prefix(3), as: UTF8.self)
        guard status == "101" else {
            let remedy = status == "403" ? "It refuses the secret." : "Calls need a node of 0.5.0 or later."
            // An older node counts each try as a wrong token.
            let seconds = status.hasPrefix("5") ? 1 : 30
            return CallRelay.refuse(
                program, "The node at \(endpoint) answered \(status). \(remedy)", seconds: seconds)
        }
        do {
            try context.pipeline.syncOperations.addHandler(Copier(to: program))
            try program.pipeline.syncOperations.addHandler(Copier(to: context.channel))
            try program.syncOptions?.setOption(.autoRead, value: true)
        } catch { context.close(promise: nil) }
        context.fireChannelRead(wrapInboundOut(ByteBuffer(bytes: bytes[(end + Self.end.count)...])))
    }

    func channelInactive(context: ChannelHandlerContext) {
        if head.take() != nil {
            CallRelay.refuse(program, "The node at \(endpoint) gave no answer.", seconds: 1)
        }
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}

/// Writes what it reads to another channel of its loop, and reads no faster than that one takes it.
private final class Copier: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let other: any Channel

    init(to other: any Channel) { self.other = other }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        other.write(unwrapInboundIn(data), promise: nil)
    }

    func channelReadComplete(context: ChannelHandlerContext) { other.flush() }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        try? other.syncOptions?.setOption(.autoRead, value: context.channel.isWritable)
    }

    func channelInactive(context: ChannelHandlerContext) {
        other.flush()
        other.close(promise: nil)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
