import GossipCore
import Sharding

/// The processes that are connected to this node, and the calls that they run. Nothing here is ever tried twice.
struct Processes: Sendable {
    typealias Message = (to: CallConnection, message: PeerMessage)

    private struct Process: Sendable {
        let application: ApplicationID
        var card = ProcessCard()
        var invocations = Invocations()
        /// Whether it is an `exec`, which answers only queries for output.
        var servesLogs = false

        var isIdle: Bool { card.shards.isEmpty && !servesLogs }

        func isTarget(of call: Call) -> Bool {
            guard application == call.application else { return false }
            if servesLogs { return call.target == .logs }
            return card.shards.contains(where: call.target.includes)
                && !card.shards.contains { call.answered.contains(where: $0.shares) }
        }
    }

    private var processes: [UInt64: Process] = [:]
    /// The processes that may have queued calls.
    private(set) var backedUp: Set<UInt64> = []
    private var lastInvocation: UInt64 = 0
    private var idleLeftAt: [ApplicationID: Instant] = [:]

    var count: Int { processes.count }
    var queuedBytes: Int { backedUp.reduce(0) { $0 + (processes[$1]?.invocations.queuedBytes ?? 0) } }
    var hasInvocations: Bool { processes.values.contains { !$0.invocations.isEmpty } }

    func application(of process: UInt64) -> ApplicationID? { processes[process]?.application }

    mutating func add(_ process: UInt64, of application: ApplicationID) {
        processes[process] = Process(application: application)
    }

    mutating func serveLogs(named name: String, as process: UInt64) {
        processes[process]?.card = ProcessCard(name: name)
        processes[process]?.servesLogs = true
    }

    /// Whether a process serves no shard, as both sides of a switch do, or such a process has just ended.
    private func hasIdle(of application: ApplicationID, at now: Instant) -> Bool {
        idleLeftAt[application].map { now - $0 < CallLimits.mapLag } == true
            || processes.values.contains { $0.application == application && $0.isIdle }
    }

    mutating func remove(_ process: UInt64, at now: Instant) -> [Message] {
        if let gone = processes[process], gone.isIdle { idleLeftAt[gone.application] = now }
        let fault = Fault(.lost, "The process ended, or lost its node, before it answered.")
        return processes.removeValue(forKey: process)?.invocations.all.map { $0.ending(.failure(fault)) }
            ?? []
    }

    /// A process that has lost a shard may not have said so yet. The latest claim to a guild counts.
    /// - Returns: the lines of its queued calls. Their callers count on this process, so it gets them before it finishes.
    mutating func serve(_ card: ProcessCard, as process: UInt64, at now: Instant) -> [[UInt8]] {
        guard let application = processes[process]?.application else { return [] }
        for (other, rival) in processes where rival.application == application {
            processes[other]?.card.shards.removeAll { shard in card.shards.contains(where: shard.shares) }
        }
        processes[process]?.card = card
        var lines: [[UInt8]] = []
        while let line = processes[process]?.invocations.startNext(at: now, canAnswer: { _ in true }) {
            lines.append(line)
        }
        return lines
    }

    /// Plain calls are queued for `startNext`.
    /// - Parameter room: how many more bytes the node may keep.
    /// - Returns: the messages for the caller, and the line for the processes that run it at once.
    mutating func run(
        _ call: Call, id: UInt64, from origin: CallConnection, at now: Instant, room: Int,
        unsent: (CallConnection) -> Int
    )
        -> (messages: [Message], line: [UInt8], targets: [UInt64])
    {
        let targets = processes.filter { $0.value.isTarget(of: call) }.keys.sorted()
        var (messages, running): ([Message], [UInt64]) = ([], [])
        let cards = targets.compactMap { processes[$0]?.card }
        messages.append((origin, .taken(id, cards, hasIdle: hasIdle(of: call.application, at: now))))
        lastInvocation += 1
        let line = targets.isEmpty ? [] : call.line(id: lastInvocation)
        for (place, target) in targets.enumerated() {
            let invocation = Invocations.Invocation(
                origin: origin, call: id, place: place, lane: call.lane, deadline: now + call.timeout)
            if (place + 1) * line.count > room
                || processes[target]?.invocations.isFull(call.lane, unsent: unsent(.process(target))) == true
            {
                messages.append(invocation.ending(.failure(.busy)))
            } else if call.lane == .plain {
                processes[target]?.invocations.enqueue(invocation, id: lastInvocation, line: line)
                backedUp.insert(target)
            } else {
                processes[target]?.invocations.start(invocation, id: lastInvocation)
                running.append(target)
            }
        }
        return (messages, line, running)
    }

    /// - Returns: the line of the process's next queued call, if that can start now.
    mutating func startNext(in process: UInt64, at now: Instant, unsent: (CallConnection) -> Int) -> [UInt8]?
    {
        if processes[process]?.invocations.queuedBytes ?? 0 == 0 {
            backedUp.remove(process)
            return nil
        }
        guard processes[process]?.invocations.hasFreeTurn == true,
            unsent(.process(process)) < CallLimits.backlogBytesBusy
        else { return nil }
        return processes[process]?.invocations.startNext(at: now) { unsent($0) < CallLimits.backlogBytesBusy }
    }

    mutating func take(_ result: CallResult, id: UInt64, from process: UInt64) -> Message? {
        processes[process]?.invocations.end(id)?.ending(result)
    }

    mutating func expire(at now: Instant) {
        for process in Array(processes.keys) { processes[process]?.invocations.expire(at: now) }
    }
}
