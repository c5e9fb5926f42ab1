import GossipCore
import Membership
import NIOCore
import NIOHTTP1
import Operations

/// The routes of the history (docs/history.md), and of restarts and evacuations (docs/actions.md).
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
                let render = isTimeline ? AvailabilityDocument.render : HistoryDocument.render
                return .json(render(book, isComplete, try query()), coding, more: more)
            } catch {
                return .failure(.badRequest, error.text, path: call.target.path)
            }
        }
    }

    /// Restarts `?shard=N`, or with `?all=true` every shard in turn.
    func restart(_ call: Call, _ loop: any EventLoop) -> Answering {
        let (text, isAll) = (call.target.first("shard"), call.target.first("all") == "true")
        let shard = text.flatMap { UInt16($0) }.map(Int.init)
        guard let name = Route.restartedName(in: call.target.path), isAll ? text == nil : shard != nil else {
            return .now(.failure(.badRequest, "give either shard=N or all=true", path: call.target.path))
        }
        return start(.restart(application: name, shard: shard), call, loop)
    }

    func start(_ goal: Rollout.Goal, _ call: Call, _ loop: any EventLoop) -> Answering {
        let path = call.target.path
        let text = call.target.first("timeout") ?? "\(Rollout.timeoutSeconds)s"
        guard let seconds = Double(text) ?? TypedTime.seconds(text), (15...86_400).contains(seconds) else {
            return .now(.failure(.badRequest, "timeout must be from 15s to 24h", path: path))
        }
        return withOperations(call, loop) { operations in
            do throws(Rollout.Refusal) {
                var reply = Reply.json(
                    Self.document(try await operations.start(goal, timeout: .seconds(seconds))))
                reply.status = .accepted
                return reply
            } catch {
                return .failure(error.isNotFound ? .notFound : .conflict, error.reason, path: path)
            }
        }
    }

    func action(_ call: Call, _ loop: any EventLoop) -> Answering {
        let more = gate.corsHeaders(call.head)
        return withOperations(call, loop) { operations in
            if call.route == .cancelAction { await operations.cancelAction() }
            guard let action = await operations.action else {
                return .failure(
                    .notFound, "this node has led no restart or evacuation since it started",
                    path: call.target.path)
            }
            return .json(Self.document(action), more: more)
        }
    }

    func undrain(_ call: Call, _ loop: any EventLoop) -> Answering {
        withOperations(call, loop) { operations in
            await operations.undrain()
            return .noContent
        }
    }

    private func withOperations(
        _ call: Call, _ loop: any EventLoop,
        _ answer: @escaping @Sendable (any OperationsService) async -> Reply
    ) -> Answering {
        guard let operations = configuration.operations else {
            return .now(.failure(.notFound, "not found", path: call.target.path))
        }
        return later(loop) { await answer(operations) }
    }

    private static func document(_ action: Action) -> JSONWriter {
        let rollout = action.rollout
        var document = JSONWriter(capacity: 512)
        document.object { json in
            json.field("kind", rollout.goal == .evacuate ? "evacuation" : "restart")
            if case .restart(let application, let shard) = rollout.goal {
                json.field("application", application)
                if let shard { json.field("shard_id", shard) }
            }
            json.field("started_at", action.startedAt)
            json.field("state", rollout.state.rawValue)
            json.field("done", rollout.done)
            json.field("total", rollout.total)
            json.field("message", rollout.message)
            json.key("steps")
            json.array { json in
                for step in rollout.steps { json.string(step) }
            }
        }
        return document
    }
}
