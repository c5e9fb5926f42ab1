import GossipCore

/// The calls of this node's own callers, until each is answered. A call to all goes to every node of its route at once. Any
/// other goes to one node after the other, and on to the next only if that one has surely not run it.
/// While the only shards without an answer are switching, further rounds ask for those.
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

    /// The open calls of one lane: those of a process, or without one, all.
    private struct Account: Hashable, Sendable {
        var process: UInt64?
        var lane: Call.Lane
    }

    private typealias Reply = (shards: [Shard], entry: CallAnswer.Entry)

    private struct Open: Sendable {
        let caller: Caller
        var call: Call
        let deadline: Instant
        var route: CallRoute
        var names: [NodeID: String] = [:]
        /// Those of the former rounds.
        var replies: [Reply] = []
        /// The nodes of this round that have an idle process.
        var idle: Set<NodeID> = []
        /// Older nodes that have run it, and would do so again.
        var barred: Set<NodeID> = []
        /// When it last saw that its missing shards switch.
        var sawSwitchAt: Instant?
        /// Set between two rounds.
        var retryAt: Instant?
        var legs: [NodeID: Leg] = [:]
        /// How many nodes and processes have yet to answer.
        var awaited = 0
        /// Whether a process has the call, or may have it.
        var isDelivered = false
        var bytes: Int

        var late: Fault { Fault(.timeout, "No answer came within \(call.timeout.seconds) s.") }
        var missing: [Int] { route.missing(for: call.target, answered: call.answered, excused: []) }

        /// Turns what processes have taken into replies. The legs of nodes that did not answer stay.
        mutating func endRound() {
            for (node, leg) in legs.sorted(by: { $0.key < $1.key }) {
                guard case .taken(let cards, let results) = leg else { continue }
                legs[node] = nil
                for (place, card) in cards.enumerated() {
                    let entry = CallAnswer.Entry(
                        process: card.name, node: names[node] ?? "", shards: card.shards.map(\.number),
                        result: results[place] ?? .failure(late))
                    replies.append((card.shards, entry))
                    call.answered += card.shards
                }
            }
        }

        /// A call that is slow on its way to one node can reach both sides of a switch. The side with the lower count has
        /// all guilds of the other.
        var distinctEntries: [CallAnswer.Entry] {
            var seen: [Int: Set<Int>] = [:]
            return replies.sorted { $0.shards.first?.count ?? 0 < $1.shards.first?.count ?? 0 }.filter {
                reply in
                guard case .success = reply.entry.result else { return true }
                defer { for shard in reply.shards { seen[shard.count, default: []].insert(shard.number) } }
                return !reply.shards.allSatisfy { shard in
                    seen.contains {
                        shard.count.isMultiple(of: $0.key) && $0.value.contains(shard.number % $0.key)
                    }
                }
            }.map(\.entry)
        }
    }

    private var calls: [UInt64: Open] = [:]
    private var accounts: [Account: (calls: Int, argumentBytes: Int)] = [:]
    private var lastID: UInt64 = 0
    private(set) var bytes = 0
    /// No call times out or asks again before this.
    private(set) var dueAt: Instant?

    func isOpen(_ id: UInt64) -> Bool { calls[id] != nil }

    /// - Parameter process: nil for the whole node.
    func count(of process: UInt64?, in lane: Call.Lane) -> Int {
        accounts[Account(process: process, lane: lane)]?.calls ?? 0
    }

    /// Whether a further call may enter this lane now.
    func hasRoom(for process: UInt64?, in lane: Call.Lane) -> Bool {
        let factor: Int
        switch lane {
        case .nested, .adapter: return true
        case .plain: factor = 1
        case .waiting: factor = CallLimits.switchFactor
        }
        guard count(of: nil, in: lane) < CallLimits.callsMax * factor else { return false }
        guard let process, let open = accounts[Account(process: process, lane: lane)] else { return true }
        return open.calls < CallLimits.callsEachMax * factor
            && open.argumentBytes < CallLimits.openBytesEachMax * factor
    }

    private mutating func book(_ change: Int, _ call: Call, for caller: Caller) {
        for process in caller.process == nil ? [nil] : [nil, caller.process] {
            let account = Account(process: process, lane: call.lane)
            let (count, bytes) = accounts[account] ?? (0, 0)
            accounts[account] =
                count + change > 0 ? (count + change, bytes + change * call.arguments.count) : nil
        }
    }

    mutating func start(
        _ call: Call, for caller: Caller, until deadline: Instant, _ map: MeshMap, at now: Instant
    ) -> [Effect] {
        guard let route = CallRoute(call, map) else {
            return [.answer(caller, CallAnswer(refusing: Fault(.noSuchShard, "The bot has no such shard.")))]
        }
        lastID += 1
        calls[lastID] = Open(
            caller: caller, call: call, deadline: deadline, route: route,
            bytes: call.arguments.count)
        bytes += call.arguments.count
        book(1, call, for: caller)
        dueAt = min(dueAt ?? deadline, deadline)
        return beginRound(lastID, route, map, at: now)
    }

    /// - Parameter room: how many more bytes the node may keep.
    mutating func take(_ message: PeerMessage, from node: NodeID, room: Int, at now: Instant) -> [Effect] {
        switch message {
        case .call: return []
        case .taken(let id, let cards, let hasIdle):
            guard case .sent? = calls[id]?.legs[node] else { return [] }
            calls[id]?.legs[node] = .taken(cards, results: [:])
            calls[id]?.awaited += cards.count - 1
            if hasIdle == true { calls[id]?.idle.insert(node) }
            if hasIdle == nil, !cards.isEmpty { calls[id]?.barred.insert(node) }
            if !cards.isEmpty { calls[id]?.isDelivered = true }
            return advance(id, at: now)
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
            return advance(id, at: now)
        }
    }

    /// The connection to a node has ended, or there is none.
    /// - Parameter only: the call that could not be sent, if the others are not concerned.
    mutating func fail(_ node: NodeID, _ fault: Fault, only: UInt64? = nil, at now: Instant) -> [Effect] {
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
            return advance(id, at: now)
        }
    }

    /// Ends the calls whose time is over, and begins the rounds that are due.
    mutating func wake(_ map: MeshMap, at now: Instant) -> [Effect] {
        var effects = calls.filter { $0.value.deadline <= now }.keys.sorted().flatMap { finish($0) }
        let due = calls.filter { $0.value.retryAt.map { $0 <= now } == true }
        for (id, open) in due.sorted(by: { $0.key < $1.key }) {
            var route = CallRoute(open.call, map) ?? open.route
            let missing = route.missing(for: open.call.target, answered: open.call.answered, excused: [])
            route.narrow(to: missing, for: open.call.target, without: open.barred)
            effects += beginRound(id, route, map, at: now)
        }
        dueAt = calls.values.map { min($0.deadline, $0.retryAt ?? $0.deadline) }.min()
        return effects
    }

    private mutating func beginRound(_ id: UInt64, _ route: CallRoute, _ map: MeshMap, at now: Instant)
        -> [Effect]
    {
        guard var open = calls.removeValue(forKey: id) else { return [] }
        (open.route, open.idle, open.retryAt) = (route, [], nil)
        for node in route.nodes { open.names[node] = map.nodes[node]?.name }
        calls[id] = open
        return advance(id, at: now)
    }

    /// Plans another round if that can make the answer whole.
    private mutating func endRound(_ id: UInt64, at now: Instant) -> [Effect] {
        calls[id]?.endRound()
        guard var open = calls[id], open.legs.isEmpty, case let missing = open.missing, !missing.isEmpty
        else {
            return finish(id)
        }
        if missing.allSatisfy({ open.route.isSwitching($0, for: open.call.target, idle: open.idle) }) {
            open.sawSwitchAt = now
        }
        guard let sawSwitchAt = open.sawSwitchAt, now - sawSwitchAt < CallLimits.mapLag else {
            return finish(id)
        }
        // Otherwise it keeps its place, and the caller's further calls queue behind it.
        if hasRoom(for: open.caller.process, in: .waiting) {
            book(-1, open.call, for: open.caller)
            open.call.lane = .waiting
            book(1, open.call, for: open.caller)
        }
        let (age, pauses) = (now + open.call.timeout - open.deadline, CallLimits.retryPauses)
        let retryAt = now + min(max(age / 8, pauses.lowerBound), pauses.upperBound)
        (open.retryAt, dueAt) = (retryAt, min(dueAt ?? retryAt, retryAt))
        calls[id] = open
        return []
    }

    private mutating func advance(_ id: UInt64, at now: Instant) -> [Effect] {
        guard let open = calls[id], open.awaited == 0 else { return [] }
        let untried = open.route.nodes.dropFirst(open.legs.count)
        let next =
            [.all, .logs].contains(open.call.target) ? untried : untried.prefix(open.isDelivered ? 0 : 1)
        guard !next.isEmpty else { return endRound(id, at: now) }
        for node in next { calls[id]?.legs[node] = .sent }
        calls[id]?.awaited = next.count
        // The target must not start a call that its caller has given up.
        var call = open.call
        call.timeout = max(open.deadline - now, .zero)
        return next.map { .send(to: $0, .call(id, call)) }
    }

    private mutating func finish(_ id: UInt64) -> [Effect] {
        guard var open = calls.removeValue(forKey: id) else { return [] }
        bytes -= open.bytes
        book(-1, open.call, for: open.caller)
        open.endRound()
        var entries = open.distinctEntries
        let answered = open.call.answered
        let failures = open.legs.map { node, leg in
            let fault = if case .failed(let fault) = leg { fault } else { open.late }
            return CallAnswer.Entry(
                node: open.names[node] ?? "", shards: open.route.shards[node] ?? [], result: .failure(fault))
        }
        if open.call.target == .logs {
            let entries = open.replies.map(\.entry) + failures
            return [.answer(open.caller, CallAnswer(entries, missing: [], shards: open.route.count))]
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
