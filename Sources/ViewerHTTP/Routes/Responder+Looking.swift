import Membership
import NIOCore

/// Reads of metrics. A node subscribes to metrics only while somebody reads them (docs/internals/reports.md).
extension Responder {
    /// Answers a read of metrics. The first reader waits for them, at most a second. With `look=no` the answer has only
    /// the metrics that the node already has.
    func looking(
        at subject: HistorySubject? = nil, _ call: Call, _ loop: any EventLoop,
        _ answer: @escaping @Sendable () -> Answering
    ) -> Answering {
        if call.target.first("look") == "no" || service.look(at: subject) { return answer() }
        let gathered = loop.makeFutureWithTask { [service, chronicle] in
            await service.gatherMetrics(for: subject)
            // The documents of the page are made from the chronicle's picture.
            chronicle.observe(service.assessment)
        }
        return .later(gathered.flatMap { answer().reply(on: loop) })
    }

    func members(_ call: Call, _ loop: any EventLoop) -> Answering {
        guard service.lacksMembers else { return tagged(.members, call, loop) }
        let painted = loop.makePromise(of: Void.self)
        service.paint { painted.succeed() }
        // A node that is stuck still answers, from its last picture.
        let timeout = loop.scheduleTask(in: .milliseconds(500)) { painted.succeed() }
        return .later(
            painted.futureResult.flatMap {
                timeout.cancel()
                return tagged(.members, call, loop).reply(on: loop)
            })
    }
}

extension Answering {
    fileprivate func reply(on loop: any EventLoop) -> EventLoopFuture<Reply> {
        switch self {
        case .now(let reply): loop.makeSucceededFuture(reply)
        case .later(let reply): reply
        case .stream, .upgrade: preconditionFailure("a stream does not wait for metrics")
        }
    }
}
