import NIOCore
import NIOEmbedded
import Testing

@testable import ViewerHTTP

@Suite("The limit of open connections")
struct AcceptLimitTests {
    private final class Reads: ChannelOutboundHandler {
        typealias OutboundIn = Never

        var count = 0

        func read(context: ChannelHandlerContext) { count += 1 }
    }

    @Test("At the limit nothing is accepted, until a connection closes")
    func limit() throws {
        let (loop, reads) = (EmbeddedEventLoop(), Reads())
        let server = EmbeddedChannel(handlers: [reads, AcceptLimit(2)], loop: loop)
        var open: [EmbeddedChannel] = []
        for (isFull, expected) in [(false, 1), (true, 2), (true, 3)] {
            open.append(EmbeddedChannel(loop: loop))
            try server.writeInbound(open[open.count - 1] as any Channel)
            server.read()
            if isFull {
                #expect(reads.count == expected - 1)
                _ = try open.removeFirst().finish()
                loop.run()
            }
            #expect(reads.count == expected)
        }
    }
}
