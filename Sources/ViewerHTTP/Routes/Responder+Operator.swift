import GossipCore
import Membership
import NIOCore
import NIOHTTP1
import Sharding

/// The routes that change something for an operator.
extension Responder {
    func leave(_ call: Call, _ loop: any EventLoop) -> Answering {
        if ActionQuery(call.target).isAction { return start(.leave, call, loop) }
        return later(loop) { [service] in
            guard await service.prepareStop(isForGood: true) != false else {
                return Self.voteIsNeeded("/v1/leave")
            }
            await service.leave()
            return .noContent
        }
    }

    func drain(_ call: Call, _ loop: any EventLoop) -> Answering {
        if ActionQuery(call.target).isAction { return start(.drain, call, loop) }
        return later(loop) { [service] in
            service.tell(.drain)
            let isNeeded = await service.prepareStop(isForGood: false) == false
            return isNeeded && call.target.first("strict") == "true"
                ? Self.voteIsNeeded(call.target.path) : .noContent
        }
    }

    private static func voteIsNeeded(_ path: Substring) -> Reply {
        .failure(
            .conflict,
            """
            the other nodes would lose their majority, and none of them can become a voter. One must run that is \
            admitted, not drained, and without --no-vote
            """, path: path)
    }

    func forget(_ call: Call, _ loop: any EventLoop) -> Answering {
        guard let name = call.name else { return .now(.noContent) }
        return later(loop) { [service] in
            switch await service.ask(Answer.Forget.self, { .forget($0.id, name: name) }) {
            case .forgotten: .noContent
            case .notFound: .failure(.notFound, "no such member", path: call.target.path)
            case .stillAlive:
                .failure(
                    .conflict, "this node is alive: only a node that is dead or has left can be forgotten",
                    path: call.target.path)
            case nil: Self.stopping(call)
            }
        }
    }

    func forgetCluster(_ call: Call, _ loop: any EventLoop) -> Answering {
        guard let identity = call.name else { return .now(.noContent) }
        return later(loop) { [service] in
            switch await service.ask(Answer.Forget.self, { .forgetCluster($0.id, identity: identity) }) {
            case .forgotten: .noContent
            case .notFound: .failure(.notFound, "no such cluster", path: call.target.path)
            case .stillAlive:
                .failure(
                    .conflict, "only a cluster that is down can be forgotten", path: call.target.path)
            case nil: Self.stopping(call)
            }
        }
    }

    /// Changes the group key of the mesh. With `?without=NAME`, also repeated, these nodes do not get the new one.
    func rotateKey(_ call: Call, _ loop: any EventLoop) -> Answering {
        let path = call.target.path
        return later(loop) { [service] in
            let answer = await service.ask(Answer.Rotation.self) {
                guard let key = GroupKey(bytes: $0.random(GroupKey.byteCount)) else {
                    preconditionFailure("the size is right")
                }
                return .rotateKey($0.id, key, without: call.target.all("without"))
            }
            switch answer {
            case .begun(let key):
                var document = JSONWriter(capacity: 32)
                document.object { $0.field("group_key", key.description) }
                return .json(document)
            case .notFound: return .failure(.notFound, "no such member", path: path)
            case .tooManyExcluded:
                return .failure(
                    .conflict,
                    "at most 32 listed nodes can be shut out: `forget` those that are dead or were shut out before, then repeat this",
                    path: path)
            case .isOwn:
                return .failure(.conflict, "a node cannot shut itself out: ask another voter", path: path)
            case .isNoVoter:
                return .failure(
                    .conflict, "only a voter can change the group key: run this on one of \(voterNames)",
                    path: path)
            case .noDecision:
                return .failure(
                    .serviceUnavailable, "the voters did not decide in time: retry later", path: path,
                    more: [("Retry-After", "5")])
            case nil: return Self.stopping(call)
            }
        }
    }

    private var voterNames: String {
        let picture = service.picture
        let voters = picture.status.voting.voters
        let living = voters.filter { voter in
            picture.members.contains { $0.record.id == voter && !$0.record.state.isGone }
        }
        return (living.isEmpty ? voters : living).map { picture.name(of: $0) }.joined(separator: ", ")
    }

    /// From now on only the present voters and the nodes in `?name=NAME`, also repeated, can become voters. With `?proof=P`,
    /// made from a join code, it admits only this node.
    func admit(_ call: Call, _ loop: any EventLoop) -> Answering {
        let path = call.target.path
        return later(loop) { [service] in
            let answer = await service.ask(Answer.Admission.self) {
                if let proof = call.target.first("proof") {
                    .beAdmitted($0.id, proof: PercentEncoding.bytes(proof))
                } else {
                    .admit($0.id, names: call.target.all("name"))
                }
            }
            switch answer {
            case .done: return .noContent
            case .isMeeting:
                return .failure(
                    .conflict, "another mesh with the same group key is here: first decide which one stays",
                    path: path)
            case .notInvited:
                return .failure(.conflict, "no voter of this mesh made this join code", path: path)
            case .isNoVoter:
                let voters = voterNames
                return .failure(
                    .conflict,
                    voters.isEmpty
                        ? "there are no voters yet"
                        : "only a voter can admit nodes: run this on one of \(voters)",
                    path: path)
            case .notFound(let name):
                return .failure(.notFound, "no member has the name \(name)", path: path)
            case .ambiguous(let name):
                return .failure(
                    .conflict,
                    "several members have the name \(name): forget those that are gone, or use the node_id in `members --json`",
                    path: path)
            case nil: return Self.stopping(call)
            }
        }
    }

    /// Changes the number of shards of an application: `?shards=N`, with `&restart_all=true` if all may stop at once, or
    /// with `&live=true` if they should change while they run.
    func resize(_ call: Call, _ loop: any EventLoop) -> Answering {
        let path = call.target.path
        guard let name = call.name,
            let pool = service.picture.pools.first(where: { $0.name == name })
        else { return .now(.failure(.notFound, "this node has no such application", path: path)) }
        let query = ActionQuery(call.target)
        if query.isAction { return start(.resize, of: name, call, loop) }
        let request: ShardRequest
        do { request = .resize(pool.application, shards: try query.shards(), query.mode) } catch {
            return .now(.failure(.badRequest, error.text, path: path))
        }
        return later(loop) { [service] in
            switch await service.shard(request) {
            case .resize(let reply): Self.resized(reply, path)
            case .some:
                .failure(
                    .serviceUnavailable,
                    "no coordinator has answered, or the pool has no size yet. The resize may have begun: retry later",
                    path: path, more: [("Retry-After", "5")])
            case nil: Self.stopping(call)
            }
        }
    }

    private static func resized(_ reply: ResizeReply, _ path: Substring) -> Reply {
        if let reason = reply.reason { return .failure(.conflict, reason, path: path) }
        var document = JSONWriter(capacity: 32)
        document.object { json in
            json.field("from", reply.from)
            json.field("to", reply.to)
        }
        return .json(document)
    }
}
