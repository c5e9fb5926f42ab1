import GossipCore

/// The calls of this node's own callers, until each is answered. A call to all goes to every node of its route at once. Any
/// other goes to one node after the other, and on to the next only if that one has surely not run it.
struct OpenCalls: Sendable {
    /// Who waits for an answer.
    enum Caller: Hashable, Sendable {
        case line(process: UInt64, id: UInt64)
        /// An HTTP request.
        case request(UInt64)

        var process: UInt64? { if case .line(let process, _) = self { process } else { nil } }
    }

    enum Effect: Sendable {
        case send(to: NodeID, PeerMessage)
        case answer(Caller, CallAnswer)
    }

    /// The part of a call at one node.
    private enum Leg: Sendable {
        case sent
        case taken([ProcessCard], results: [Int: CallResult])
        case failed(Fault)
    }

    private struct Open: Sendable {
        let caller: Caller
        var call: Call
        let deadline: Instant
        let route: CallRoute
        let names: [NodeID: String]
        var legs: [NodeID: Leg] = [:]
        /// How many nodes and processes have yet to answer.
        var awaited = 0
        /// Whether a process has the call, or may have it.
        var isDelivered = false
        var bytes: Int
    }

    private var calls: [UInt64: Open] = [:]
    private var counts: [UInt64: Int] = [:]
    private var lastID: UInt64 = 0
    private(set) var bytes = 0
    /// No call times out before this.
    private(set) var dueAt: Instant?

    var count: Int { calls.count }

    func isOpen(_ id: UInt64) -> Bool { calls[id] != nil }

    func count(of process: UInt64) -> Int { counts[process] ?? 0 }

    mutating func start(_ call: Call, for caller: Caller, until deadline: Instant, _ map: MeshMap) -> [Effect]
    {
        guard let route = CallRoute(call, map) else {
            return [.answer(caller, CallAnswer(refusing: Fault(.noSuchShard, "The bot has no such shard.")))]
        }
        lastID += 1
        let names = Dictionary(uniqueKeysWithValues: route.nodes.map { ($0, map.nodes[$0]?.name ?? "") })
        calls[lastID] = Open(
            caller: caller, call: call, deadline: deadline, route: route, names: names,
            bytes: call.arguments.count)
        bytes += call.arguments.count
        if let process = caller.process { counts[process, default: 0] += 1 }
        dueAt = min(dueAt ?? deadline, deadline)
        return advance(lastID)
    }

    /// - Parameter room: how many more bytes the node may keep.
    mutating func take(_ message: PeerMessage, from node: NodeID, room: Int) -> [Effect] {
        switch message {
        case .call: return []
        case .taken(let id, let cards):
            guard case .sent? = calls[id]?.legs[node] else { return [] }
            calls[id]?.legs[node] = .taken(cards, results: [:])
            calls[id]?.awaited += cards.count - 1
            if !cards.isEmpty { calls[id]?.isDelivered = true }
            return advance(id)
        case .result(let id, let place, var result):
            guard case .taken(let cards, var results)? = calls[id]?.legs[node], place < cards.count,
                results[place] == nil
            else { return [] }
            if case .success(let value) = result {
                if value.count > min(room, CallLimits.answerBytesMax - (calls[id]?.bytes ?? 0)) {
                    result = .failure(Fault(.tooLarge, "The values in flight are too large together."))
                } else {
                    calls[id]?.bytes += value.count
                    bytes += value.count
                }
            }
            // Without the other reference, the results grow in place.
            calls[id]?.legs[node] = nil
            results[place] = result
            calls[id]?.legs[node] = .taken(cards, results: results)
            calls[id]?.awaited -= 1
            return advance(id)
        }
    }

    /// The connection to a node has ended, or there is none.
    /// - Parameter only: the call that could not be sent, if the others are not concerned.
    mutating func fail(_ node: NodeID, _ fault: Fault, only: UInt64? = nil) -> [Effect] {
        (only.map { [$0] } ?? calls.keys.sorted()).flatMap { id -> [Effect] in
            switch calls[id]?.legs[node] {
            case .sent:
                calls[id]?.legs[node] = .failed(fault)
                calls[id]?.awaited -= 1
                if fault.code == .lost { calls[id]?.isDelivered = true }
            case .taken(let cards, var results):
                calls[id]?.awaited -= cards.count - results.count
                for place in cards.indices where results[place] == nil { results[place] = .failure(fault) }
                calls[id]?.legs[node] = .taken(cards, results: results)
            case .failed, nil: return []
            }
            return advance(id)
        }
    }

    mutating func expire(at now: Instant) -> [Effect] {
        let effects = calls.filter { $0.value.deadline <= now }.keys.sorted().flatMap { finish($0) }
        dueAt = calls.values.map(\.deadline).min()
        return effects
    }

    private mutating func advance(_ id: UInt64) -> [Effect] {
        guard let open = calls[id], open.awaited == 0 else { return [] }
        let untried = open.route.nodes.dropFirst(open.legs.count)
        let next = open.call.target == .all ? untried : untried.prefix(open.isDelivered ? 0 : 1)
        guard !next.isEmpty else { return finish(id) }
        for node in next { calls[id]?.legs[node] = .sent }
        calls[id]?.awaited = next.count
        return next.map { .send(to: $0, .call(id, open.call)) }
    }

    private mutating func finish(_ id: UInt64) -> [Effect] {
        guard let open = calls.removeValue(forKey: id) else { return [] }
        bytes -= open.bytes
        if let process = open.caller.process {
            counts[process] = count(of: process) > 1 ? count(of: process) - 1 : nil
        }
        let late = Fault(.timeout, "No answer came within \(open.call.timeout.seconds) s.")
        var (entries, answered, failures) = ([CallAnswer.Entry](), [Shard](), [CallAnswer.Entry]())
        for (node, leg) in open.legs {
            var entry = CallAnswer.Entry(
                node: open.names[node] ?? "", shards: open.route.shards[node] ?? [], result: .failure(late))
            guard case .taken(let cards, let results) = leg else {
                if case .failed(let fault) = leg { entry.result = .failure(fault) }
                failures.append(entry)
                continue
            }
            for (place, card) in cards.enumerated() {
                (entry.process, entry.shards) = (card.name, card.shards.map(\.number))
                entry.result = results[place] ?? .failure(late)
                entries.append(entry)
                answered += card.shards
            }
        }
        // A node that did not answer counts only for the shards that no other one has turned out to have.
        let isAll = open.call.target == .all
        let unanswered = Set(open.route.missing(for: .all, answered: answered, excused: []))
        var excused: Set<Int> = []
        for var entry in failures where isAll || answered.isEmpty {
            if isAll { entry.shards.removeAll { $0 < open.route.count && !unanswered.contains($0) } }
            // A caller must not take a call for undelivered that may have run.
            let mayHaveRun =
                if case .failure(let fault) = entry.result { [.lost, .timeout].contains(fault.code) } else {
                    false
                }
            guard !entry.shards.isEmpty || mayHaveRun && !isAll else { continue }
            entries.append(entry)
            excused.formUnion(entry.shards)
        }
        let missing = open.route.missing(for: open.call.target, answered: answered, excused: excused)
        return [.answer(open.caller, CallAnswer(entries, missing: missing, shards: open.route.count))]
    }
}
