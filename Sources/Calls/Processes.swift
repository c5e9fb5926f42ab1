import GossipCore
import Sharding

/// The processes that are connected to this node, and the calls that they run. Nothing here is ever tried twice.
struct Processes: Sendable {
    typealias Message = (to: CallConnection, message: PeerMessage)

    private struct Invocation: Sendable {
        var origin: CallConnection
        var call: UInt64
        var place: Int
        var lane: Call.Lane
        var deadline: Instant

        func ending(_ result: CallResult) -> Message { (origin, .result(call, place: place, result)) }
    }

    private struct Process: Sendable {
        let application: ApplicationID
        var card = ProcessCard()
        var invocations: [UInt64: Invocation] = [:]

        func hasRoom(in lane: Call.Lane) -> Bool {
            let limit = CallLimits.invocationsMax * CallLimits.factor(of: lane)
            return invocations.count < limit || invocations.values.count { $0.lane == lane } < limit
        }
    }

    private var processes: [UInt64: Process] = [:]
    private var lastInvocation: UInt64 = 0
    private var idleLeftAt: [ApplicationID: Instant] = [:]

    var count: Int { processes.count }
    var hasInvocations: Bool { processes.values.contains { !$0.invocations.isEmpty } }

    func application(of process: UInt64) -> ApplicationID? { processes[process]?.application }

    mutating func add(_ process: UInt64, of application: ApplicationID) {
        processes[process] = Process(application: application)
    }

    /// Whether a process serves no shard, as both sides of a switch do, or such a process has just ended.
    private func hasIdle(of application: ApplicationID, at now: Instant) -> Bool {
        idleLeftAt[application].map { now - $0 < CallLimits.mapLag } == true
            || processes.values.contains { $0.application == application && $0.card.shards.isEmpty }
    }

    mutating func remove(_ process: UInt64, at now: Instant) -> [Message] {
        if let gone = processes[process], gone.card.shards.isEmpty { idleLeftAt[gone.application] = now }
        let fault = Fault(.lost, "The process ended, or lost its node, before it answered.")
        return processes.removeValue(forKey: process)?.invocations.values.map { $0.ending(.failure(fault)) }
            ?? []
    }

    /// A process that has lost a shard may not have said so yet. The latest claim to a guild counts.
    mutating func serve(_ card: ProcessCard, as process: UInt64) {
        guard let application = processes[process]?.application else { return }
        for (other, rival) in processes where rival.application == application {
            processes[other]?.card.shards.removeAll { shard in card.shards.contains(where: shard.shares) }
        }
        processes[process]?.card = card
    }

    /// - Parameter hasRoom: whether a process can be sent more.
    /// - Returns: the messages for the caller, and the lines for the processes.
    mutating func run(
        _ call: Call, id: UInt64, from origin: CallConnection, at now: Instant, hasRoom: (UInt64) -> Bool
    )
        -> (messages: [Message], line: [UInt8], targets: [UInt64])
    {
        let targets = processes.filter {
            $0.value.application == call.application
                && $0.value.card.shards.contains(where: call.target.includes)
                && !$0.value.card.shards.contains { call.answered.contains(where: $0.shares) }
        }.keys.sorted()
        var (messages, running): ([Message], [UInt64]) = ([], [])
        let cards = targets.compactMap { processes[$0]?.card }
        messages.append((origin, .taken(id, cards, hasIdle: hasIdle(of: call.application, at: now))))
        lastInvocation += 1
        for (place, target) in targets.enumerated() {
            let invocation = Invocation(
                origin: origin, call: id, place: place, lane: call.lane, deadline: now + call.timeout)
            if hasRoom(target), processes[target]?.hasRoom(in: call.lane) == true {
                processes[target]?.invocations[lastInvocation] = invocation
                running.append(target)
            } else {
                messages.append(invocation.ending(.failure(.busy)))
            }
        }
        return (messages, running.isEmpty ? [] : call.line(id: lastInvocation), running)
    }

    mutating func take(_ result: CallResult, id: UInt64, from process: UInt64) -> Message? {
        processes[process]?.invocations.removeValue(forKey: id)?.ending(result)
    }

    /// The caller has a timer of its own.
    mutating func expire(at now: Instant) {
        for (key, process) in processes where !process.invocations.isEmpty {
            processes[key]?.invocations = process.invocations.filter { now < $0.value.deadline }
        }
    }
}
