import NIOCore
import NIOHTTP1
import Sharding

/// The routes by which the processes of a bot work together: `/calls`, `/call` and `/totals` (docs/bots/calls.md).
extension Responder {
    static let callsProtocol = "rollcall-calls"

    func calls(_ call: Call, _ body: ByteBuffer, _ loop: any EventLoop) -> Answering {
        guard let calls = configuration.calls else { return .now(.detail("Not Found", .notFound)) }
        guard call.route == .calls else {
            let answer = calls.answer(
                call.route == .call ? Array(body.readableBytesView) : nil, for: call.bots)
            return .later(
                answer.hop(to: loop).map { status, json in
                    Reply(
                        status: HTTPResponseStatus(statusCode: status),
                        headers: [("Content-Type", "application/json; charset=utf-8")] + SecurityHeaders.live,
                        body: ByteBuffer(bytes: json))
                })
        }
        guard call.head.headers.first(name: "upgrade")?.lowercased() == Self.callsProtocol else {
            return .now(
                .detail(
                    "send `Upgrade: \(Self.callsProtocol)`", .upgradeRequired,
                    more: [("Upgrade", Self.callsProtocol)]))
        }
        return .upgrade(calls)
    }

    /// Whether the secret of a request still stands for its application.
    func stillAdmits(_ call: Call) -> Bool {
        switch shardGate.verdict(
            on: call.head.headers.first(name: "authorization"), call.route, remoteKey: call.remoteKey)
        {
        case .application(let application): application == call.bots
        case .open: call.bots == ShardGate.defaultApplication
        case .refused: false
        }
    }
}
