package import NIOCore
package import NIOHTTP1

/// Answers requests without a connection, as `ExchangeHandler` does it with one. Only the fuzzer uses it.
package struct DirectRequests: Sendable {
    private let responder: Responder

    package struct Answer: Sendable {
        package var status: HTTPResponseStatus
        package var headers: [(name: String, value: String)]
        package var body: [UInt8]
    }

    package init(configuration: ViewerConfiguration, service: any NodeService) {
        responder = Responder(configuration: configuration, service: service)
    }

    /// Blocks until the answer is there, so do not call it on an event loop.
    package func answer(
        _ head: HTTPRequestHead, body: [UInt8], from remote: SocketAddress, on loop: any EventLoop
    ) throws -> Answer {
        let client = responder.configuration.trustedProxies.client(of: remote, head.headers)
        switch responder.admit(head, remoteKey: LimitKey.of(client)) {
        case .refused(let reply): return Answer(reply)
        case .admitted(let call):
            let body = call.route.method == .POST ? ByteBuffer(bytes: body) : ByteBuffer()
            switch responder.answer(call, body: body, on: loop) {
            case .now(let reply): return Answer(reply)
            case .later(let reply): return Answer(try reply.wait())
            case .stream(_, let headers): return Answer(status: .ok, headers: headers, body: [])
            case .upgrade: return Answer(status: .switchingProtocols, headers: [], body: [])
            }
        }
    }
}

extension DirectRequests.Answer {
    fileprivate init(_ reply: Reply) {
        self.init(
            status: reply.status, headers: reply.headers,
            body: reply.body.map { Array($0.readableBytesView) } ?? [])
    }
}
