import GossipCore
import Membership
import NIOCore
import NIOHTTP1
import Operations
import Sharding

/// The routes of actions (docs/reference/actions.md).
extension Responder {
    /// An action that moves shards is answered when it has begun, any other action when it has ended.
    func start(_ kind: ActionTicket.Kind, of application: String? = nil, _ call: Call, _ loop: any EventLoop)
        -> Answering
    {
        let (path, query) = (call.target.path, ActionQuery(call.target))
        let goal: Rollout.Goal
        let options: Rollout.Options
        do throws(ActionQuery.Mistake) {
            goal = try query.goal(kind, application: application ?? "")
            options = try query.options(for: goal)
        } catch {
            return .now(.failure(.badRequest, error.text, path: path))
        }
        return withOperations(call, loop) { [service] operations in
            do throws(Rollout.Refusal) {
                if goal.movesShards {
                    return .json(Self.document(try await operations.start(goal, options)), status: .accepted)
                }
                let action = try await operations.perform(goal, options)
                guard action.rollout.state == .done else {
                    return .failure(.conflict, action.rollout.message, path: path)
                }
                if goal == .leave { await service.leave() }
                return .json(Self.document(action))
            } catch {
                let sentence = goal.movesShards ? error.reason : Rollout.unchanged + error.reason
                return .failure(error.isNotFound ? .notFound : .conflict, sentence, path: path)
            }
        }
    }

    /// Says what `?kind=` would do. It is a route of its own, because an older node would ignore a parameter, and act.
    func checkAction(_ call: Call, _ loop: any EventLoop) -> Answering {
        let (path, query, more) = (call.target.path, ActionQuery(call.target), gate.corsHeaders(call.head))
        let name = call.target.first("kind") ?? ""
        let kind = ActionTicket.Kind.allCases.first { "\($0)" == name }
        let asked: (goal: Rollout.Goal, options: Rollout.Options)?
        do throws(ActionQuery.Mistake) {
            guard kind != nil || name == "forget" else {
                throw ActionQuery.Mistake(
                    text: "kind must be restart, evacuation, rebalance, drain, leave, resize or forget")
            }
            if let kind {
                let goal = try query.goal(
                    kind, application: call.target.first("application") ?? ShardApplication.defaultName)
                asked = (goal, try query.options(for: goal))
            } else {
                asked = nil
            }
        } catch {
            return .now(.failure(.badRequest, error.text, path: path))
        }
        let isForced = query.isForced
        return later(loop) { [service] in
            await service.gatherMetrics(for: nil)
            var (steps, objection): ([String], String?) = ([], nil)
            if let asked {
                do throws(Rollout.Refusal) {
                    steps = try Rollout.preview(asked.goal, asked.options, service.assessment)
                } catch {
                    if error.isNotFound { return .failure(.badRequest, error.reason, path: path) }
                    objection = error.reason
                }
            } else if !isForced {
                objection = StepCheck(service.assessment).objectionToForgetting
            }
            var document = JSONWriter(capacity: 256)
            document.object { json in
                json.field("kind", name)
                json.field("state", objection == nil ? "possible" : "refused")
                json.field(
                    "message", objection.map { "This is not possible now: \($0)" } ?? "This is possible now")
                json.sentences("steps", steps)
            }
            return .json(document, more: more)
        }
    }

    func action(_ call: Call, _ loop: any EventLoop) -> Answering {
        let more = gate.corsHeaders(call.head)
        return withOperations(call, loop) { operations in
            if call.route == .cancelAction { await operations.cancelAction() }
            guard let action = await operations.action else {
                return .failure(
                    .notFound, "this node has led no action since it started", path: call.target.path)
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

    private static func document(_ action: Action) -> JSONWriter {
        let rollout = action.rollout
        var document = JSONWriter(capacity: 512)
        document.object { json in
            json.field("kind", "\(rollout.goal.kind)")
            if let application = rollout.goal.application { json.field("application", application) }
            if case .restart(_, let shard?) = rollout.goal { json.field("shard_id", shard) }
            json.field("started_at", action.startedAt)
            json.field("state", rollout.state.rawValue)
            json.field("done", rollout.done)
            json.field("total", rollout.total)
            if let left = rollout.timeLeft { json.field("seconds_left", Int(left.seconds)) }
            json.field("message", rollout.message)
            if let cluster = rollout.failedCluster { json.field("failed_cluster", cluster) }
            json.sentences("steps", rollout.steps)
        }
        return document
    }
}

extension JSONWriter {
    fileprivate mutating func sentences(_ name: StaticString, _ sentences: [String]) {
        key(name)
        array { json in
            for sentence in sentences { json.string(sentence) }
        }
    }
}
