import Dispatch
import Logging
import ShardRunner
import Synchronization

/// Writes log lines on a thread of its own, so that a reader that hangs blocks nobody else. Lines that find the queue
/// full are dropped and counted.
final class LogQueue: Sendable {
    private struct State {
        var lines: [String] = []
        var bytes = 0
        var dropped = 0
        /// Dropped lines that the log has not mentioned yet.
        var unreported = 0
    }

    private let state = Mutex(State())
    private let thread = DispatchQueue(label: "log")
    private let waiting = DispatchGroup()
    private let bytesMax: Int
    private let write: @Sendable (String) -> Bool
    private let reportGap: @Sendable (Int) -> Void

    /// - Parameters:
    ///   - bytesMax: the default holds a line for each of 5,000 nodes.
    ///   - write: may block. Returns whether the line was written.
    ///   - reportGap: gets the number of dropped lines when the queue has caught up.
    init(
        bytesMax: Int = 1 << 20, write: @escaping @Sendable (String) -> Bool,
        reportGap: @escaping @Sendable (Int) -> Void
    ) {
        self.bytesMax = bytesMax
        self.write = write
        self.reportGap = reportGap
    }

    var droppedLines: Int { state.withLock { $0.dropped } }

    func append(_ line: String) {
        let place = state.withLock { state -> Int? in
            guard state.bytes + line.utf8.count <= bytesMax else { return nil }
            state.bytes += line.utf8.count
            state.lines.append(line)
            return state.lines.count
        }
        guard let place else { return countDrop() }
        // Waking the thread costs more than a line, so those of a burst share that.
        guard place == 1 else { return }
        thread.async(group: waiting) {
            for line in self.state.withLock({ exchange(&$0.lines, with: []) }) { self.deliver(line) }
        }
    }

    /// Waits until the queue is empty, or the time is over.
    func flush(within timeout: DispatchTimeInterval) { _ = waiting.wait(timeout: .now() + timeout) }

    private func deliver(_ line: String) {
        let isWritten = write(line)
        if !isWritten { countDrop() }
        let gap = state.withLock { state in
            state.bytes -= line.utf8.count
            guard isWritten, state.bytes == 0 else { return 0 }
            defer { state.unreported = 0 }
            return state.unreported
        }
        if gap > 0 { reportGap(gap) }
    }

    private func countDrop() {
        state.withLock { state in
            state.dropped += 1
            state.unreported += 1
        }
    }
}

/// The log of a long-running command, on standard error.
package enum ProcessLog {
    private static let queue = Mutex<LogQueue?>(nil)

    package static var droppedLines: Int { queue.withLock { $0 }?.droppedLines ?? 0 }

    /// Call it once in a process.
    package static func start(_ settings: LogSettings) {
        let write: @Sendable (String) -> Bool = { line in
            NamedOutput.betweenLines { StandardError.write(line: line) }
        }
        let lines = LogQueue(write: write) { count in
            Logger(label: "member-agent").warning(
                "dropped log lines, because the reader of the log did not keep up",
                metadata: ["count": "\(count)"])
        }
        queue.withLock { $0 = lines }
        LoggingSystem.bootstrap { _ in LineLogHandler(settings, write: lines.append) }
    }

    /// Writes a line behind those that wait. A command without a log writes it directly.
    package static func write(line: String) {
        if let lines = queue.withLock({ $0 }) { lines.append(line) } else { StandardError.write(line: line) }
    }

    /// Gives the last lines a second before the process ends.
    package static func finish() { queue.withLock { $0 }?.flush(within: .seconds(1)) }
}
