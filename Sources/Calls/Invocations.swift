import DequeModule
import GossipCore

/// The calls that one process runs, and the plain ones that wait for their turn there.
struct Invocations: Sendable {
    struct Invocation: Sendable {
        var origin: CallConnection
        var call: UInt64
        var place: Int
        var lane: Call.Lane
        var deadline: Instant

        func ending(_ result: CallResult) -> Processes.Message {
            (origin, .result(call, place: place, result))
        }
    }

    private var running: [UInt64: Invocation] = [:]
    private var runningCounts: [Call.Lane: Int] = [:]
    private var queue: Deque<(id: UInt64, invocation: Invocation, line: [UInt8])> = []
    private(set) var queuedBytes = 0

    var isEmpty: Bool { running.isEmpty && queue.isEmpty }
    var all: [Invocation] { Array(running.values) + queue.map(\.invocation) }
    /// Whether it may run a further plain call.
    var hasFreeTurn: Bool { runningCounts[.plain, default: 0] < CallLimits.invocationsMax }

    /// - Parameter unsent: the bytes that the process has yet to read.
    func isFull(_ lane: Call.Lane, unsent: Int) -> Bool {
        let (count, bytes) = lane == .plain ? (queue.count, queuedBytes) : (0, 0)
        return runningCounts[lane, default: 0] + count >= CallLimits.pendingMax
            || unsent + bytes >= CallLimits.targetBytesMax
    }

    mutating func start(_ invocation: Invocation, id: UInt64) {
        running[id] = invocation
        runningCounts[invocation.lane, default: 0] += 1
    }

    mutating func enqueue(_ invocation: Invocation, id: UInt64, line: [UInt8]) {
        queue.append((id, invocation, line))
        queuedBytes += line.count
    }

    /// Starts the oldest queued call whose caller still waits, and can be answered.
    /// - Returns: its line.
    mutating func startNext(at now: Instant, canAnswer: (CallConnection) -> Bool) -> [UInt8]? {
        while let index = queue.firstIndex(where: { canAnswer($0.invocation.origin) }) {
            let (id, invocation, line) = queue.remove(at: index)
            queuedBytes -= line.count
            guard now < invocation.deadline else { continue }
            start(invocation, id: id)
            return line
        }
        return nil
    }

    mutating func end(_ id: UInt64) -> Invocation? {
        guard let invocation = running.removeValue(forKey: id) else { return nil }
        runningCounts[invocation.lane, default: 0] -= 1
        return invocation
    }

    /// The caller has a timer of its own.
    mutating func expire(at now: Instant) {
        for (id, invocation) in running where invocation.deadline <= now { _ = end(id) }
        queue.removeAll { $0.invocation.deadline <= now }
        queuedBytes = queue.reduce(0) { $0 + $1.line.count }
    }
}
