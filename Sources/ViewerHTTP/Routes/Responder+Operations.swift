import GossipCore
import Membership
import NIOCore
import NIOHTTP1
import Operations

/// The routes of the history (docs/reference/history.md).
extension Responder {
    func history(_ call: Call, _ loop: any EventLoop) -> Answering {
        let isTimeline = call.route == .availability
        let (more, coding) = (gate.corsHeaders(call.head), ContentCoding(acceptedBy: call.head.headers))
        return withOperations(call, loop) { [service] operations in
            func query() throws(HistoryQuery.Mistake) -> HistoryQuery {
                try HistoryQuery(
                    call.target, now: service.picture.historyTime(Clocks.wall()),
                    limit: isTimeline ? (100, 500) : (1_000, 100_000))
            }
            do throws(HistoryQuery.Mistake) {
                let name = try query().application
                let (book, isComplete) = await operations.history()
                if let name,
                    !(service.picture.pools.map(\.name) + PoolHistory.applications(in: book)).contains(name)
                {
                    return .failure(.notFound, "there is no such application", path: call.target.path)
                }
                // Read again, because the present has moved on during the wait.
                let present = try query()
                let document =
                    isTimeline
                    ? AvailabilityDocument.render(book, isComplete: isComplete, present)
                    : HistoryDocument.render(book, isComplete: isComplete, present, service.picture)
                return .json(document, coding, more: more)
            } catch {
                return .failure(.badRequest, error.text, path: call.target.path)
            }
        }
    }

    func withOperations(
        _ call: Call, _ loop: any EventLoop,
        _ answer: @escaping @Sendable (any OperationsService) async -> Reply
    ) -> Answering {
        guard let operations = configuration.operations else {
            return .now(.failure(.notFound, "not found", path: call.target.path))
        }
        return later(loop) { await answer(operations) }
    }
}
