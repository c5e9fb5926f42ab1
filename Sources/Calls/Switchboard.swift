package import GossipCore
import Membership
package import Sharding

/// A node's part in the calls of bots, without input or output (docs/bots/calls.md).
package struct Switchboard: Sendable {
    package enum Input: Sendable {
        case joined(process: UInt64, ApplicationID)
        /// Any part of the stream of a process, or one message of a node.
        case received(CallConnection, [UInt8])
        /// The body of an HTTP request for a call; nil for the totals.
        case request(UInt64, ApplicationID, [UInt8]?)
        /// An operator's request for output, with a `LogQuery` as JSON.
        case logs(request: UInt64, ApplicationID, [UInt8])
        /// The node has answered the greeting.
        case connected(NodeID)
        /// It follows each `dial` that fails, and each connection that ends without a `close`.
        case ended(CallConnection)
        /// So many of the bytes for it have left.
        case written(CallConnection, Int)
        /// The pools are up to date. Due while `needsPools`.
        case pools(MeshMap)
        /// Due at `nextDeadline`.
        case wake(MeshMap)
        /// It follows each `restart`.
        case restartAnswered(process: UInt64, id: UInt64, refusal: String?)
    }

    package enum Output: Hashable, Sendable {
        case write(CallConnection, [UInt8])
        case dial(NodeID)
        case close(CallConnection)
        case reply(request: UInt64, CallAnswer)
        /// `HostReport.uncalled` has changed.
        case report([NodeID])
        /// Begin what `restart --all` does.
        case restart(application: String, process: UInt64, id: UInt64)
    }

    private typealias Question = CallQueue.Question

    private var map: MeshMap
    private var processes = Processes()
    private var cutters: [UInt64: LineCutter] = [:]
    private var calls = OpenCalls()
    private var queue = CallQueue()
    private var peers = Peers()
    private var restarts = RestartGuard()
    private var backlogs: [CallConnection: (bytes: Int, movedAt: Instant)] = [:]
    /// Those of `backlogs` and `cutters`.
    private var queuedBytes = 0
    private var reported: [NodeID] = []
    private var reviewAt: Instant?
    private var now = Instant.zero
    private var outputs: [Output] = []

    private static let reviewPeriod = Instant.Span.seconds(1)

    package init(_ map: MeshMap) { self.map = map }

    package var needsPools: Bool { nextTurn != nil }
    package var nextDeadline: Instant? { [calls.dueAt, queue.dueAt, reviewAt].compactMap(\.self).min() }
    package var keptBytes: Int { queuedBytes + queue.bytes + calls.bytes + processes.queuedBytes }
    private var room: Int { CallLimits.memoryBytesMax - keptBytes }

    /// The queue whose first question can start. The plain calls of a process also wait until it reads its answers.
    private var nextTurn: CallQueue.Key? {
        queue.nextTurn { key in
            let unread = key.lane == .plain ? key.process.map { unsent(to: .process($0)) } : nil
            return calls.hasRoom(for: key.process, in: key.lane) && unread ?? 0 < CallLimits.backlogBytesBusy
        }
    }

    package mutating func handle(_ input: Input, at now: Instant) -> [Output] {
        self.now = now
        reviewAt = reviewAt ?? now + Self.reviewPeriod
        switch input {
        case .joined(let process, let application):
            guard processes.count < CallLimits.processesMax else { return [.close(.process(process))] }
            processes.add(process, of: application)
            cutters[process] = LineCutter()
            let welcome = JSONWriter.line("welcome") { json in
                json.field("restart", true)
                json.field("logs", true)
            }
            write(welcome, to: .process(process))
        case .received(.process(let process), let bytes): read(bytes, from: process)
        case .received(let connection, let bytes):
            if case .dialled(let node) = connection { peers.onMessage(from: node) }
            if let message = PeerMessage(bytes) { take(message, from: connection) }
        case .request(let id, let application, let body):
            let call = body.map { Call.read(body: $0, of: application).map(Question.call) }
            admit(call ?? .success(.totals), of: application, for: .request(id))
        case .logs(let id, let application, let query):
            let call = Call(
                application: application, target: .logs, name: "logs", arguments: query,
                timeout: CallLimits.logsTimeout, lane: .adapter)
            admit(.success(.call(call)), of: application, for: .request(id))
        case .connected(let node):
            for case .call(let id, let call) in peers.onOpen(node) where calls.isOpen(id) {
                send(.call(id, call), to: node)
            }
        case .ended(let connection): forget(connection)
        case .written(let connection, let count):
            guard let unsent = backlogs[connection]?.bytes else { break }
            backlogs[connection] = count < unsent ? (unsent - count, now) : nil
            queuedBytes -= min(count, unsent)
        case .pools(let map):
            self.map = map
            while let key = nextTurn, let entry = queue.popFirst(of: key) { carryOut(entry) }
        case .wake(let map):
            self.map = map
            for entry in queue.expire(at: now) { carryOut(entry) }
            carryOut(calls.wake(map, at: now))
            if reviewAt.map({ $0 <= now }) == true { review() }
        case .restartAnswered(let process, let id, let refusal):
            let answer = refusal.map { CallAnswer(refusing: Fault(.failed, $0)) } ?? .done
            carryOut([.answer(.line(process: process, id: id), answer)])
        }
        startQueuedInvocations()
        return exchange(&outputs, with: [])
    }

    private mutating func startQueuedInvocations() {
        for process in processes.backedUp.sorted() {
            while let line = processes.startNext(
                in: process, at: now, unsent: { [backlogs] in backlogs[$0]?.bytes ?? 0 })
            {
                write(line, to: .process(process))
            }
        }
    }

    private mutating func read(_ bytes: [UInt8], from process: UInt64) {
        guard let application = processes.application(of: process), let kept = cutters[process]?.keptBytes
        else { return }
        let lines = cutters[process]?.take(bytes)
        queuedBytes += (cutters[process]?.keptBytes ?? 0) - kept
        guard let lines else {
            complain("A line was over 2 MiB.", to: process)
            return close(.process(process))
        }
        for line in lines where cutters[process] != nil {
            switch CallLine(line, of: application) {
            case .serve(let card):
                for call in processes.serve(card, as: process, at: now) { write(call, to: .process(process)) }
            case .serveLogs(let name): processes.serveLogs(named: name, as: process)
            case .call(let id, let call):
                admit(call.map(Question.call), of: application, for: .line(process: process, id: id))
            case .restart(let id, let session):
                admit(
                    .success(.restart(session: session)), of: application,
                    for: .line(process: process, id: id))
            case .totals(let id):
                admit(.success(.totals), of: application, for: .line(process: process, id: id))
            case .result(let id, let result):
                if let message = processes.take(result, id: id, from: process) { reply([message]) }
            case .unknown: break
            case nil: complain("A line was no valid message, and was ignored.", to: process)
            }
        }
    }

    private mutating func complain(_ message: String, to process: UInt64) {
        write(JSONWriter.line("error") { $0.field("message", message) }, to: .process(process))
    }

    private mutating func admit(
        _ question: Result<Question, Fault>, of application: ApplicationID, for caller: OpenCalls.Caller
    ) {
        do throws(Fault) {
            let question = try question.get()
            guard queueHasRoom(for: question, of: caller.process) else { throw .busy }
            queue.append(
                CallQueue.Entry(caller: caller, application: application, question: question, since: now))
        } catch {
            carryOut([.answer(caller, CallAnswer(refusing: error))])
        }
    }

    private func queueHasRoom(for question: Question, of process: UInt64?) -> Bool {
        let lane = question.lane
        if question.bytes >= room { return false }
        if lane == .plain, queue.bytes + question.bytes > CallLimits.queueBytesMax { return false }
        if queue.count(in: lane) + calls.count(of: nil, in: lane) >= CallLimits.pendingMax { return false }
        guard let process else { return true }
        return queue.count(of: .init(process: process, lane: lane)) + calls.count(of: process, in: lane)
            < CallLimits.pendingEachMax
    }

    private mutating func carryOut(_ asked: CallQueue.Entry) {
        switch asked.question {
        case .call(let call) where asked.hasExpired(at: now):
            carryOut([.answer(asked.caller, CallAnswer(expired: call, map))])
        case .call(let call):
            carryOut(calls.start(call, for: asked.caller, until: asked.since + call.timeout, map, at: now))
        case .totals: carryOut([.answer(asked.caller, CallAnswer(totalsOf: map.pool(of: asked.application)))])
        case .restart(let session):
            guard case .line(let process, let id) = asked.caller else {
                preconditionFailure("Only a line can ask for a restart")
            }
            do {
                let name = try restarts.check(session, in: map.pool(of: asked.application), at: now)
                outputs.append(.restart(application: name, process: process, id: id))
            } catch {
                carryOut([.answer(asked.caller, CallAnswer(refusing: error))])
            }
        }
    }

    private mutating func take(_ message: PeerMessage, from connection: CallConnection) {
        switch (message, connection) {
        case (.call(let id, let call), .accepted), (.call(let id, let call), .dialled(map.own)):
            let (messages, line, targets) = processes.run(call, id: id, from: connection, at: now, room: room)
            {
                [backlogs] in backlogs[$0]?.bytes ?? 0
            }
            reply(messages)
            for target in targets { write(line, to: .process(target)) }
        case (_, .dialled(let node)): carryOut(calls.take(message, from: node, room: room, at: now))
        default: break
        }
    }

    /// Passes on what the processes of this node have done with a call.
    private mutating func reply(_ messages: [Processes.Message]) {
        for (origin, message) in messages {
            if origin == .dialled(map.own) {
                take(message, from: origin)
            } else {
                write(message.encoded, to: origin)
            }
        }
    }

    private mutating func carryOut(_ effects: [OpenCalls.Effect]) {
        for effect in effects {
            switch effect {
            case .answer(.request(let id), let answer): outputs.append(.reply(request: id, answer))
            case .answer(.line(let process, let id), let answer):
                write(answer.line(id: id), to: .process(process))
            case .send(map.own, let message): take(message, from: .dialled(map.own))
            case .send(let node, let message): send(message, to: node)
            }
        }
    }

    private mutating func send(_ message: PeerMessage, to node: NodeID) {
        guard case .call(let id, let call) = message else { return }
        guard call.arguments.count < room, unsent(to: .dialled(node)) < CallLimits.targetBytesMax else {
            return carryOut(calls.fail(node, .busy, only: id, at: now))
        }
        let isNew = peers.status(of: node) == nil
        peers.want(node, message, isTooOld: map.nodes[node]?.takesCalls == false, at: now)
        switch peers.status(of: node) {
        case .open: write(message.encoded, to: .dialled(node))
        case .dialling: if isNew { outputs.append(.dial(node)) }
        case .failing, nil: carryOut(calls.fail(node, unreachable(node), only: id, at: now))
        }
    }

    private func unreachable(_ node: NodeID) -> Fault {
        let isOld = map.nodes[node]?.takesCalls == false
        return Fault(
            .unreachable,
            isOld ? "Its node is too old for calls." : "Its node cannot be reached by TCP on the gossip port."
        )
    }

    private func unsent(to connection: CallConnection) -> Int { backlogs[connection]?.bytes ?? 0 }

    private mutating func write(_ bytes: [UInt8], to connection: CallConnection) {
        if case .process(let process) = connection, cutters[process] == nil { return }
        let (unsent, movedAt) = backlogs[connection] ?? (0, now)
        // A connection that reads gets its answers even when the memory is used up, since they only move there.
        guard
            unsent + bytes.count <= (room < 0 ? 3 * CallLimits.backlogBytesBusy : CallLimits.backlogBytesMax)
        else {
            return close(connection)
        }
        backlogs[connection] = (unsent + bytes.count, movedAt)
        queuedBytes += bytes.count
        outputs.append(.write(connection, bytes))
    }

    private mutating func close(_ connection: CallConnection) {
        outputs.append(.close(connection))
        forget(connection)
    }

    private mutating func forget(_ connection: CallConnection) {
        queuedBytes -= backlogs.removeValue(forKey: connection)?.bytes ?? 0
        switch connection {
        case .process(let process):
            queuedBytes -= cutters.removeValue(forKey: process)?.keptBytes ?? 0
            reply(processes.remove(process, at: now))
        case .dialled(let node):
            let lost = Fault(.lost, "The connection to its node ended before it answered.")
            let wasOpen = peers.onEnd(node, at: now)
            carryOut(calls.fail(node, wasOpen ? lost : unreachable(node), at: now))
        case .accepted: break
        }
    }

    private mutating func review() {
        processes.expire(at: now)
        for (connection, backlog) in backlogs where now - backlog.movedAt >= CallLimits.stallSpan {
            close(connection)
        }
        let (dial, useless) = peers.review(map, at: now)
        outputs += dial.map { .dial($0) }
        for node in useless { close(.dialled(node)) }
        let failing = peers.failing(at: now)
        if exchange(&reported, with: failing) != failing { outputs.append(.report(failing)) }
        let isIdle = peers.isEmpty && backlogs.isEmpty && !processes.hasInvocations
        reviewAt = isIdle ? nil : now + Self.reviewPeriod
    }
}
