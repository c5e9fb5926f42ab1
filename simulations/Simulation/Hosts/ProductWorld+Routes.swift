import GossipCore
import Membership
import Operations
import ShardRunner
import Sharding

/// Stands in for HTTP between `exec` and its node. Messages and replies pass through their real encodings.
extension ProductWorld {
    mutating func post(_ body: SimulatedExec.Request.Body, from host: Int) {
        let peer =
            switch body {
            case .call(let call): call.peer
            case .exchange(let exchange): exchange.peer
            }
        let node = mesh.hosts.firstIndex { $0.name == peer } ?? host
        var request = SimulatedExec.Request(body: body, sentAt: mesh.monotonic(at: host), node: node)
        if reaches(node, from: host), let facts = hostFacts(at: node) {
            request.boot = mesh.hosts[node].boots
            request.questions = mesh.send(together: questions(body, facts, at: node), to: node)
        }
        hosted.execs[host].requests.append(request)
    }

    mutating func answerRequests(of host: Int) {
        for request in exchange(&hosted.execs[host].abandoned, with: [])
        where mesh.hosts[request.node].isUp && request.boot == mesh.hosts[request.node].boots {
            let answers = request.questions.compactMap(\.self).map { mesh.shardAnswers[$0] }
            if answers.contains(where: { $0 == nil }) { hosted.execs[host].abandoned.append(request) }
            for undoing in HostReply.undoing(answers, of: Self.application) {
                mesh.send(undoing, to: request.node)
            }
        }
        for request in exchange(&hosted.execs[host].requests, with: []) where hosted.execs[host].host != nil {
            if let event = answer(request, at: host) {
                hand(event, to: host)
            } else {
                hosted.execs[host].requests.append(request)
            }
        }
    }

    private func reaches(_ node: Int, from host: Int) -> Bool {
        hosts[node].side == hosts[host].side && !hosted.execs[node].isPoweredOff
    }

    private func hostFacts(at host: Int) -> HostFacts? {
        mesh.hosts[host].isUp
            ? operations[host].assessment.map {
                HostFacts($0.picture, Self.application) { hosted.isLoopbackOnly ? nil : $0.name }
            } : nil
    }

    private mutating func questions(_ body: SimulatedExec.Request.Body, _ facts: HostFacts, at host: Int)
        -> [ShardRequest?]
    {
        switch body {
        case .call(let call): return [question(call)]
        case .exchange(let exchange):
            guard var message = HostMessage(encoded: exchange.message.encoded), message == exchange.message
            else {
                preconditionFailure("a host's message does not survive its encoding")
            }
            for case (let index, .beat(let session, var report)) in message.requests.enumerated()
            where milliseconds < hosted.reconnectsUntil {
                report.gateway = .starting
                message.requests[index] = .beat(session, report)
            }

            if message.hasNews {
                mesh.input(.host(Self.application, message), to: host)
            }
            return message.shardRequests(
                of: Self.application, facts, offersShortLeases: hosted.hasShortLeases)
        }
    }

    private func question(_ call: NodeCall) -> ShardRequest? {
        switch call.request {
        case .connect(let place, let hasFailed, _):
            return .connect(
                Self.application, instance: call.sender.instance, cluster: call.sender.cluster,
                can: [.askForTurn, .succeed, .multiply, hasFailed ? .lastResort : []],
                waiter: Shards.tag("\(call.sender.process ?? "")/\(place)"))
        case .identify(let texts, let seconds):
            let sessions = texts.compactMap { SessionID($0) }
            return .identify(
                Self.application, sessions[0],
                IdentifyTurn(others: Array(sessions.dropFirst()), span: .seconds(seconds)))
        case .turn(let text, let isFirst):
            var turn = IdentifyTurn(span: .seconds(1))
            turn.isFirst = isFirst
            return SessionID(text).map { .identify(Self.application, $0, turn) }
        case .beat(let text, _, _, _): return SessionID(text).map { .beat(Self.application, $0, call.report) }
        case .disconnect(let text): return SessionID(text).map { .disconnect(Self.application, $0) }
        case .switchOver(let text, let time):
            return SessionID(text).map { .switchOver(Self.application, $0, from: time) }
        case .claim: preconditionFailure("a claim travels in an exchange")
        }
    }

    /// - Returns: nil while the node has not answered all of it.
    private mutating func answer(_ request: SimulatedExec.Request, at host: Int) -> ShardRunner.Host.Event? {
        let node = request.node
        if !reaches(node, from: host), mesh.monotonic(at: host) - request.sentAt < NodeExchange.timeout {
            return nil
        }
        let isOpen =
            reaches(node, from: host) && mesh.hosts[node].isUp && request.boot == mesh.hosts[node].boots
        if isOpen, request.questions.contains(where: { $0.map { mesh.shardAnswers[$0] == nil } ?? false }) {
            return nil
        }
        if hosted.permitLag > .zero, case .exchange(let exchange) = request.body,
            zip(exchange.calls, request.questions).contains(where: {
                $0.ticket != 0 && $1.flatMap { mesh.shardAnswers[$0] } == .done
            })
        {
            guard mesh.monotonic(at: host) - request.sentAt >= hosted.permitLag else { return nil }
            hosted.permitLag = .zero
        }
        let answers = request.questions.map { $0.flatMap { mesh.shardAnswers.removeValue(forKey: $0) } }
        var reset = ShardRefusal(status: nil, text: "The node gives no answer.")
        reset.isSilence = request.boot == nil
        switch request.body {
        case .call(let call):
            let answer = isOpen ? answers[0].map { NodeAnswer($0, sentAt: request.sentAt) } : nil
            return .replies([NodeReply(to: call, answer ?? .refused(reset))], nil)
        case .exchange(let exchange):
            guard isOpen, let facts = hostFacts(at: node),
                let reply = HostReply(
                    encoded: HostReply(
                        to: exchange.message, facts, answers, offer: { node == host ? $0.description : nil }
                    ).encoded)
            else { return exchange.event(for: reset) }
            return exchange.event(
                for: reply, sentAt: request.sentAt, isLocal: node == host, isOwn: node == host)
        }
    }
}
