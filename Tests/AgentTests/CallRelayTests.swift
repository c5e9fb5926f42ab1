import Glibc
import GossipRuntime
import NIOCore
import NIOPosix
import TestTraits
import Testing

@testable import AgentClient
@testable import AgentExec
@testable import AgentSettings
@testable import member_agent

@Suite("The relay for calls", .realTime, .timeLimit(.minutes(3)))
struct CallRelayTests {
    /// A node that answers the request with prepared bytes. It then echoes one read, and hangs up.
    private final class Node: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        typealias OutboundOut = ByteBuffer

        private var answer: String?

        init(answer: String) { self.answer = answer }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            guard let answer = answer.take() else {
                context.writeAndFlush(data, promise: nil)
                return context.close(promise: nil)
            }
            let request = String(buffer: unwrapInboundIn(data))
            guard request.hasPrefix("GET /calls "), request.contains("Authorization: secret"),
                request.contains("Upgrade: rollcall-calls")
            else { return context.close(promise: nil) }
            context.writeAndFlush(wrapOutboundOut(ByteBuffer(string: answer)), promise: nil)
        }
    }

    /// All that a program reads, which has written a line before the node answered.
    private func heard(after answer: String) async throws -> String {
        let group = MultiThreadedEventLoopGroup.singleton
        let server = try await ServerBootstrap(group: group).childChannelInitializer { channel in
            channel.eventLoop.makeCompletedFuture {
                try channel.pipeline.syncOperations.addHandler(Node(answer: answer))
            }
        }.bind(host: "127.0.0.1", port: 0).get()
        defer { server.close(promise: nil) }
        let endpoint = try #require(Endpoint("127.0.0.1:\(server.localAddress?.port ?? 0)"))
        var ends: [Int32] = [0, 0]
        try #require(socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, &ends) == 0)
        let program = ends[0]
        defer { close(program) }
        try #require(write(program, "early\n", 6) == 6)
        let relay = CallRelay(
            ends[1],
            to: ShardClient(nodes: [NodeClient(endpoint: endpoint, token: nil)], secret: Secret("secret")))
        defer { withExtendedLifetime(relay) {} }
        return try await NIOThreadPool.singleton.runIfActive {
            var (bytes, byte) = ([UInt8](), UInt8(0))
            var waiting = pollfd(fd: program, events: Int16(POLLIN), revents: 0)
            while poll(&waiting, 1, 30_000) == 1, read(program, &byte, 1) == 1 { bytes.append(byte) }
            return String(decoding: bytes, as: UTF8.self)
        }
    }

    @Test("No byte is lost on either side of the upgrade")
    func upgrade() async throws {
        let head =
            "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: rollcall-calls\r\n\r\n"
        #expect(try await heard(after: head + "welcome\n") == "welcome\nearly\n")
    }

    @Test(
        "The program hears once why the node did not upgrade",
        arguments: [
            (
                "HTTP/1.1 403 Forbidden\r\nContent-Length: 2\r\n\r\n{}",
                #"It refuses the secret.","retry_after":30}"#
            ),
            ("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n", #"0.5.0 or later.","retry_after":30}"#),
            ("HTTP/1.1 503 Unavailable\r\nContent-Length: 0\r\n\r\n", #""retry_after":1}"#),
            ("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: other\r\n\r\nbytes", "}"),
            ("SSH-2.0\r\n", #"gave no answer.","retry_after":1}"#),
        ])
    func refusal(answer: String, end: String) async throws {
        let text = try await heard(after: answer)
        #expect(text.hasPrefix(#"{"type":"refused","#) && text.hasSuffix(end + "\n"), "\(text)")
        #expect(text.count { $0 == "\n" } == 1)
    }
}
