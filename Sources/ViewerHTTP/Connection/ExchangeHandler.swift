import NIOCore
import NIOHTTP1

/// Handles the requests of a connection, one after the other.
///
/// NIO's pipeline handler before it passes on one request at a time, so one phase is enough.
final class ExchangeHandler: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    private enum Phase {
        /// Between two requests.
        case idle
        /// Reads the body of a request.
        case reading(Call, body: ByteBuffer)
        /// Skips the body of a refused request, then answers.
        case refusing(Reply, HTTPRequestHead)
        case answering
        case streaming(EventStream)
        /// The last answer was sent. Further data is dropped until the connection is closed.
        case lingering
        case closed
    }

    private let responder: Responder
    private let remote: SocketAddress?
    /// The sender of the present request. It differs from `remote` behind a trusted proxy.
    private var client: SocketAddress?
    private var clientKey: UInt64
    private var phase = Phase.idle
    private let deadline = ConnectionDeadline()
    /// The `clientKey` of the last client with a right secret on this connection.
    private var knownKey: UInt64?
    /// The present request is not answered before this, because somebody at its address guesses secrets. Right secrets are
    /// delayed too: a quick answer would reveal them.
    private var heldUntil = NIODeadline.uptimeNanoseconds(0)
    /// Whether a part of a request arrived since the last `channelReadComplete`.
    private var sawPart = false
    /// Whether the client closed its sending side. It may still read.
    private var isHalfClosed = false
    /// The number of answers that are not completely written yet.
    private var unwritten = 0

    init(responder: Responder, remote: SocketAddress?) {
        self.responder = responder
        self.remote = remote
        client = remote
        clientKey = LimitKey.of(remote)
    }

    func handlerAdded(context: ChannelHandlerContext) {
        responder.unauthenticated.take(1, for: context.channel, from: clientKey)
        deadline.set(in: ViewerLimits.headTimeout, context)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        sawPart = true
        switch unwrapInboundIn(data) {
        case .head(let head): begin(head, context)
        case .body(let part): take(part, context)
        case .end: finish(context)
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        // Bytes without a complete part belong to an unfinished head. It has one deadline, also for slow clients.
        if !sawPart, case .idle = phase { deadline.tighten(to: ViewerLimits.headTimeout, context) }
        sawPart = false
        context.fireChannelReadComplete()
    }

    func channelInactive(context: ChannelHandlerContext) {
        deadline.cancel()
        if knownKey == nil { responder.unauthenticated.release(context.channel) }
        responder.bodies.release(context.channel)
        if case .streaming(let stream) = phase {
            stream.stop()
            responder.chronicle.dismissReader()
        }
        phase = .closed
        context.fireChannelInactive()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard case ChannelEvent.inputClosed? = event as? ChannelEvent else {
            return context.fireUserInboundEventTriggered(event)
        }
        isHalfClosed = true
        closeIfDone(context)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }

    // Reading a request.

    private func begin(_ head: HTTPRequestHead, _ context: ChannelHandlerContext) {
        guard case .idle = phase else { return }
        deadline.set(in: ViewerLimits.bodyTimeout, context)
        if !responder.configuration.trustedProxies.isEmpty {
            client = responder.configuration.trustedProxies.client(of: remote, head.headers)
            clientKey = LimitKey.of(client)
        }
        let isHeld = knownKey != clientKey && responder.secrets.isGuessing(clientKey)
        heldUntil = isHeld ? .now() + ViewerLimits.guessPause : .uptimeNanoseconds(0)
        let isFromBot = { self.responder.botConnections.include(context.channel) }
        switch responder.admit(head, remoteKey: clientKey, isFromBot: isFromBot) {
        case .refused(let reply) where Self.expectsContinue(head) || Responder.isTooLarge(head):
            forgetClient(context)
            phase = .answering
            whenDue(context) { self.send(reply, to: head, of: nil, context, isEarly: true) }
        case .refused(let reply):
            forgetClient(context)
            phase = .refusing(reply, head)
        case .admitted(let call):
            if call.route.isOpen { heldUntil = .uptimeNanoseconds(0) }
            phase = .reading(call, body: ByteBuffer())
            guard Self.expectsContinue(head) else { return }
            whenDue(context) {
                // The client may have sent the body without waiting.
                guard case .reading = self.phase else { return }
                let go = HTTPResponseHead(version: head.version, status: .continue)
                context.writeAndFlush(self.wrapOutboundOut(.head(go)), promise: nil)
            }
        }
    }

    /// Does something as soon as the present request may be answered.
    private func whenDue(_ context: ChannelHandlerContext, _ work: @escaping () -> Void) {
        guard heldUntil > .now() else { return work() }
        context.eventLoop.assumeIsolated().scheduleTask(deadline: heldUntil) {
            if case .closed = self.phase { return }
            work()
        }
    }

    /// The client has shown a right secret.
    private func rememberClient(_ context: ChannelHandlerContext) {
        if knownKey == nil { responder.unauthenticated.release(context.channel) }
        knownKey = clientKey
    }

    /// A request was refused, so the client has to show a right secret again.
    private func forgetClient(_ context: ChannelHandlerContext) {
        guard knownKey != nil else { return }
        knownKey = nil
        responder.unauthenticated.take(1, for: context.channel, from: clientKey)
    }

    /// Whether the client sends its body only after a 100 (RFC 9110, section 10.1.1).
    private static func expectsContinue(_ head: HTTPRequestHead) -> Bool {
        head.headers.first(name: "expect")?.lowercased() == "100-continue"
    }

    private func take(_ part: ByteBuffer, _ context: ChannelHandlerContext) {
        guard case .reading(let call, _) = phase, call.route.method == .POST else { return }
        responder.bodies.take(part.readableBytes, for: context.channel, from: clientKey)
        // If there is too little memory, the connection is closed now.
        guard case .reading(_, var body) = phase else { return }
        phase = .idle  // Releases the other reference to `body`, so that it can grow in place.
        if body.readableBytes + part.readableBytes > ViewerLimits.bodyBytesMax {
            return send(
                responder.tooLarge(call.target.path), to: call.head, of: call.route, context, isEarly: true)
        }
        if body.readableBytes == 0 {
            body = part
        } else {
            body.writeImmutableBuffer(part)
        }
        phase = .reading(call, body: body)
    }

    private func finish(_ context: ChannelHandlerContext) {
        switch phase {
        case .refusing(let reply, let head):
            phase = .answering
            whenDue(context) { self.send(reply, to: head, of: nil, context) }
        case .reading(let call, let body):
            phase = .answering
            deadline.set(in: ViewerLimits.answerTimeout, context)
            whenDue(context) { self.answer(call, body, context) }
        case .idle, .answering, .streaming, .lingering, .closed: break
        }
    }

    private func answer(_ call: Call, _ body: ByteBuffer, _ context: ChannelHandlerContext) {
        if call.route.provesClient { rememberClient(context) }
        if body.readableBytes > 0 { responder.bodies.release(context.channel) }
        switch responder.answer(call, body: body, on: context.eventLoop) {
        case .now(let reply):
            send(reply, to: call.head, of: call.route, context)
        case .later(let reply):
            reply.assumeIsolated().whenComplete { result in
                let reply =
                    (try? result.get())
                    ?? .failure(.internalServerError, "internal error", path: call.target.path)
                let wasOpen = context.channel.isActive
                self.send(reply, to: call.head, of: call.route, context)
                // NIO holds the end of the input back until the answer is written.
                if !wasOpen || self.isHalfClosed { reply.onUnread?() }
            }
        case .stream(let order, let headers):
            stream(order, headers, call, context)
        case .upgrade(let calls):
            upgrade(to: calls, call, context)
        }
    }

    // Writing the answer.

    /// - Parameter isEarly: whether the request has not been read to its end.
    private func send(
        _ reply: Reply, to request: HTTPRequestHead, of route: Route?, _ context: ChannelHandlerContext,
        isEarly: Bool = false
    ) {
        if case .closed = phase { return }
        let isLast = isEarly || isHalfClosed || !request.isKeepAlive
        var head = HTTPResponseHead(version: .http1_1, status: reply.status)
        head.headers.reserveCapacity(reply.headers.count + 3)
        for (name, value) in reply.headers { head.headers.add(name: name, value: value) }
        if let body = reply.body {
            head.headers.add(name: "Content-Length", value: String(body.readableBytes))
        }
        head.headers.add(name: "Date", value: responder.date.now)
        if isLast {
            head.headers.add(name: "Connection", value: "close")
        } else if request.version == .http1_0 {
            head.headers.add(name: "Connection", value: "keep-alive")
        }
        responder.counters.count(route, reply.status)
        if let secret = reply.refusedSecret {
            responder.refusals.count(secret, from: client, now: Clocks.nanoseconds())
        }
        // Set the phase first: writing the end may start the next request before this function returns.
        phase = isLast ? .lingering : .idle
        deadline.set(in: reply.body == nil ? ViewerLimits.idleTimeout : ViewerLimits.answerTimeout, context)
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        if let body = reply.body, request.method != .HEAD, body.readableBytes > 0 {
            context.write(wrapOutboundOut(.body(.byteBuffer(body))), promise: nil)
        }
        guard isLast || reply.body != nil else {
            return context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
        }
        unwritten += 1
        let written = context.eventLoop.makePromise(of: Void.self)
        written.futureResult.assumeIsolated().whenComplete { _ in
            self.unwritten -= 1
            if isLast {
                self.closeAfterAnswer(context, isEarly: isEarly)
            } else {
                if case .idle = self.phase { self.deadline.set(in: ViewerLimits.idleTimeout, context) }
                self.closeIfDone(context)
            }
        }
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: written)
    }

    /// Answers with a stream of events. It is the last answer of the connection.
    private func stream(
        _ order: EventStream.Order, _ headers: [(name: String, value: String)], _ call: Call,
        _ context: ChannelHandlerContext
    ) {
        deadline.cancel()
        // This fails only if the connection is already closed.
        try? context.channel.syncOptions?.setOption(
            .socketOption(.so_sndbuf), value: ViewerLimits.streamBufferBytes)
        var head = HTTPResponseHead(version: .http1_1, status: .ok)
        for (name, value) in headers { head.headers.add(name: name, value: value) }
        head.headers.add(name: "Date", value: responder.date.now)
        head.headers.add(name: "Connection", value: "close")
        responder.counters.count(call.route, .ok)
        let look = { [service = responder.service] in _ = service.look(at: nil) }
        let stream = EventStream(order, responder.chronicle, context, look: look) { text in
            context.writeAndFlush(self.wrapOutboundOut(.body(.byteBuffer(text))), promise: nil)
        }
        phase = .streaming(stream)
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        stream.start()
        closeIfDone(context)
    }

    private func upgrade(to calls: any CallService, _ call: Call, _ context: ChannelHandlerContext) {
        deadline.cancel()
        phase = .lingering
        responder.counters.count(call.route, .switchingProtocols)
        let headers: HTTPHeaders = ["Connection": "Upgrade", "Upgrade": Responder.callsProtocol]
        let head = HTTPResponseHead(version: .http1_1, status: .switchingProtocols, headers: headers)
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
        let handler = CallLineHandler(calls, call.bots) { [responder] in responder.stillAdmits(call) }
        do {
            let pipeline = context.pipeline.syncOperations
            try pipeline.addHandler(handler, position: .after(pipeline.handler(type: ShutdownHandler.self)))
        } catch { context.close(promise: nil) }
        closeIfDone(context)
    }

    /// Closes the connection if the client closed its sending side and has all answers. An unfinished request will never
    /// be completed.
    private func closeIfDone(_ context: ChannelHandlerContext) {
        guard isHalfClosed, unwritten == 0 else { return }
        switch phase {
        case .answering, .closed: break
        case .idle, .reading, .refusing, .streaming, .lingering: context.close(promise: nil)
        }
    }

    /// Closes the connection after the last answer. If the client is still sending, a full close would reset the
    /// connection and lose the answer, so only the sending side is closed.
    private func closeAfterAnswer(_ context: ChannelHandlerContext, isEarly: Bool) {
        guard isEarly, context.channel.isActive else { return context.close(promise: nil) }
        deadline.set(in: ViewerLimits.lingerTimeout, context)
        context.close(mode: .output, promise: nil)
    }
}
