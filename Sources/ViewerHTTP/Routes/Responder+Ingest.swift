import Membership
import NIOCore
import NIOHTTP1

/// `POST /fleet/register` and `POST /fleet/heartbeat`.
extension Responder {
    func register(_ call: Call, _ body: ByteBuffer, _ loop: any EventLoop) -> Answering {
        var registration: Registration
        do {
            registration = try RegisterBody.parse(body.readableBytesSpan)
        } catch { return .now(.text(error.sentence, status: .badRequest)) }
        if let refusal = overLimit(registerLimiter, call.remoteKey, "register rate exceeded") {
            return .now(refusal)
        }
        let more = gate.corsHeaders(call.head)
        registration.isReservation = call.target.first("reserve") == "yes"
        if registration.isReservation, let text = call.target.first("unused") {
            guard let unused = UnusedNumbers(text) else {
                let sentence =
                    "unused must be FIRST-LAST, a range of at most \(UnusedNumbers.countMax) numbers"
                return .now(.text(sentence, status: .badRequest))
            }
            registration.unused = unused
        }
        return later(loop) { [service, registration] in
            guard await service.waitForImport() else { return Self.importing }
            return switch await service.register(registration) {
            case .numbered(let number, let lease): Self.registered(number, lease, more)
            case .pending(let lease): Self.registered(nil, lease, more)
            case .notDurable: Self.notDurable
            case .capReached: .text("fleet cluster cap reached", status: .forbidden)
            case .leasedToAnother: .text("identity is leased to another holder", status: .conflict)
            case nil: Self.stopping(call)
            }
        }
    }

    private static func registered(
        _ number: ClusterNumber?, _ lease: String, _ more: [(name: String, value: String)]
    ) -> Reply {
        var document = JSONWriter(capacity: 128)
        document.object { json in
            json.key("number")
            if let number { json.number(number.value) } else { json.null() }
            json.field("lease", lease)
            json.field("settled", number != nil)
        }
        return .json(document, more: more)
    }

    func heartbeat(_ call: Call, _ body: ByteBuffer, _ loop: any EventLoop) -> Answering {
        let beat: HeartbeatBody
        do {
            beat = try HeartbeatBody.parse(body.readableBytesSpan, names: sampleNames)
        } catch { return .now(.text(error.sentence, status: .badRequest)) }
        if !heartbeatLimiter.isOff,
            let refusal = overLimit(
                heartbeatLimiter, LimitKey.of(identity: beat.identity), "heartbeat rate exceeded")
        {
            return .now(refusal)
        }
        if service.takeHeartbeat(beat) { return .now(.noContent) }
        return later(loop) { [service] in
            switch await service.heartbeat(beat) {
            case .accepted: .noContent
            case .unknownIdentity: .text("unknown identity: register first", status: .notFound)
            case .leasedToAnother: .text("identity is leased to another holder", status: .conflict)
            case nil: Self.stopping(call)
            }
        }
    }

    private static var importing: Reply {
        .text(
            "this node is importing numbers: retry", status: .serviceUnavailable, more: [("Retry-After", "5")]
        )
    }

    private static var notDurable: Reply {
        .text(
            "this node cannot write to its disk: retry, or use another node", status: .serviceUnavailable,
            more: [("Retry-After", "5")])
    }

    /// The answer if the node stops before it has handled the request. After the pause the node is back, or the client can
    /// use another one.
    static func stopping(_ call: Call) -> Reply {
        .failure(
            .serviceUnavailable, "this node is stopping: retry, or use another node", path: call.target.path,
            more: [("Retry-After", "5")])
    }

    func later(_ loop: any EventLoop, _ work: @escaping @Sendable () async -> Reply) -> Answering {
        .later(loop.makeFutureWithTask(work))
    }
}
