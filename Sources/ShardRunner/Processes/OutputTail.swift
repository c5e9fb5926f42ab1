import GossipCore
import GossipRuntime
import Membership
import Synchronization

/// The last lines of a process, for the operator who reads its logs or asks why it has failed.
package final class OutputTail: Sendable {
    struct Line: Sendable {
        /// `OutputTail.now`.
        var at: UInt64
        var bytes: [UInt8]
        /// Whether `exec` has written it, and not the program.
        var isNote: Bool

        /// With this struct and the header of the array.
        fileprivate var memoryBytes: Int { bytes.count + 64 }
    }

    /// With a gap, wanted lines before these are no longer kept.
    typealias Excerpt = (lines: [Line], hasGap: Bool)

    private struct State {
        var lines: [Line] = []
        var bytes = 0
        /// The time of the newest line that was dropped.
        var droppedAt: UInt64?
        var streams = 0
    }

    private static let failureLineBytesMax = 400
    /// A full buffer shrinks to the lower bound in one step, so that lines seldom move.
    private static let keptBytes = (128 << 10)...(192 << 10)

    private let state = Mutex(State())

    package init() {}

    /// Microseconds of the monotonic clock. Lines get their time under the lock, so a reader sees all from before now.
    static var now: UInt64 { Clocks.monotonic().nanoseconds / 1_000 }

    /// Whether all of the output has been read.
    var isComplete: Bool { state.withLock { $0.streams == 0 } }

    func onOpen() { state.withLock { $0.streams += 1 } }

    func onClose() { state.withLock { $0.streams -= 1 } }

    func note(_ text: String) { add(Array("rollcall: \(text)".utf8), isNote: true) }

    func add(_ bytes: [UInt8], isNote: Bool = false) {
        state.withLock { state in
            let line = Line(
                at: Self.now, bytes: Array(bytes.prefix(OutputMask.neededBytesMax)), isNote: isNote)
            state.lines.append(line)
            state.bytes += line.memoryBytes
            guard state.bytes > Self.keptBytes.upperBound else { return }
            var count = 0
            while state.bytes > Self.keptBytes.lowerBound {
                state.bytes -= state.lines[count].memoryBytes
                count += 1
            }
            state.droppedAt = state.lines[count - 1].at
            state.lines.removeFirst(count)
        }
    }

    func excerpt(_ span: Range<UInt64>) -> Excerpt {
        let (lines, droppedAt) = state.withLock { ($0.lines, $0.droppedAt) }
        return (lines.filter { span.contains($0.at) }, droppedAt.map { $0 >= span.lowerBound } ?? false)
    }

    /// The output in the report of a failure.
    func text(masking secrets: [String]) -> String {
        let mask = OutputMask(secrets)
        var lines = state.withLock { $0.lines }.filter { !$0.isNote }.suffix(ProgramFailure.linesMax)
            .map { mask.apply(to: $0.bytes, bytesMax: Self.failureLineBytesMax) }
        while lines.reduce(0, { $0 + $1.utf8.count + 1 }) > ProgramFailure.outputBytesMax {
            lines.removeFirst()
        }
        return lines.joined(separator: "\n")
    }
}
