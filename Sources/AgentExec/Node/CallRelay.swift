import AgentClient
import AgentSettings
import GossipRuntime
import Membership
import NIOCore
import NIOHTTP1
import NIOPosix
import Synchronization

/// Joins a program's connection for calls with one to its node, and copies bytes between them (docs/reference/channel.md, Calls). All
/// relays share a thread, so calls hold up no beat.
package final class CallRelay: Sendable {
    private let program: EventLoopFuture<any Channel>

    private static let thread = MultiThreadedEventLoopGroup(numberOfThreads: 1)

    /// NIO ends the process if it lacks the files for an event loop, so the loop is made while there are some.
    package static func prepare() { _ = thread }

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
        let request = HTTPRequestHead(
            version: .http1_1, method: .GET, uri: "/calls",
            headers: ["Host": "\(node.endpoint)", "Authorization": secret.text])
        ClientBootstrap(group: program.eventLoop).connectTimeout(.seconds(3))
            .channelOption(.socketOption(.so_keepalive), value: 1)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    try node.protection()?.protect(pipeline, to: node.endpoint.host)
                    let handler = UpgradeHandler(request, program: program, endpoint: "\(node.endpoint)")
                    try pipeline.addHTTPClientHandlers(
                        leftOverBytesStrategy: .forwardBytes, withClientUpgrade: ([handler], { _ in }))
                    try pipeline.addHandler(handler)
                }
            }
            .connect(host: node.endpoint.host, port: Int(node.endpoint.port))
            .whenComplete { result in
                guard case .success(let channel) = result else {
                    return refuse(program, "No node answers at \(node.endpoint).", seconds: 1)
                }
                program.closeFuture.whenComplete { _ in channel.close(promise: nil) }
            }
    }

    /// - Parameter seconds: when the program should try again.
    fileprivate static func refuse(_ program: any Channel, _ message: String, seconds: Int) {
        let line = JSONWriter.line("refused") { json in
            json.field("message", message)
            json.field("retry_after", seconds)
        }
        program.writeAndFlush(ByteBuffer(bytes: line)).whenComplete { _ in program.close(promise: nil) }
    }
}

/// Asks the node for the upgrade. Then it joins the two connections, or tells the program why not.
private final class UpgradeHandler: ChannelInboundHandler, RemovableChannelHandler,
    NIOHTTPClientProtocolUpgrader
{
    typealias InboundIn = HTTPClientResponsePart
    typealias OutboundOut = HTTPClientRequestPart

    let supportedProtocol = "rollcall-calls"
    let requiredUpgradeHeaders: [String] = []

    private let request: HTTPRequestHead
    private let program: any Channel
    private let endpoint: String
    /// nil once the node has answered.
    private var timeout: Scheduled<Void>?

    init(_ request: HTTPRequestHead, program: any Channel, endpoint: String) {
        (self.request, self.program, self.endpoint) = (request, program, endpoint)
    }

    func channelActive(context: ChannelHandlerContext) {
        timeout = context.eventLoop.scheduleTask(in: .seconds(5)) { [node = context.channel] in
            node.close(promise: nil)
        }
        context.write(wrapOutboundOut(.head(request)), promise: nil)
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
    }

    func addCustom(upgradeRequestHeaders: inout HTTPHeaders) {}

    func shouldAllowUpgrade(upgradeResponse: HTTPResponseHead) -> Bool { true }

    func upgrade(context: ChannelHandlerContext, upgradeResponse: HTTPResponseHead) -> EventLoopFuture<Void> {
        do {
            try context.pipeline.syncOperations.addHandler(Copier(to: program))
            try program.pipeline.syncOperations.addHandler(Copier(to: context.channel))
            timeout.take()?.cancel()
            // NIO's upgrade handler refuses writes until it has left the pipeline.
            context.eventLoop.execute { [program] in
                try? program.syncOptions?.setOption(.autoRead, value: true)
            }
        } catch { context.close(promise: nil) }
        return context.pipeline.syncOperations.removeHandler(self)
    }

    /// Only a refusal gets here.
    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard timeout != nil, case .head(let head) = unwrapInboundIn(data) else { return }
        let remedy =
            head.status == .forbidden ? "It refuses the secret." : "Calls need a node of 0.5.0 or later."
        // An older node counts each try as a wrong token.
        refuse("answered \(head.status.code). \(remedy)", seconds: head.status.code >= 500 ? 1 : 30)
    }

    func channelInactive(context: ChannelHandlerContext) { refuse("gave no answer.", seconds: 1) }

    private func refuse(_ reason: String, seconds: Int) {
        guard let timeout = timeout.take() else { return }
        timeout.cancel()
        CallRelay.refuse(program, "The node at \(endpoint) \(reason)", seconds: seconds)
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
