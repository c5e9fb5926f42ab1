import Membership
import Synchronization

/// The last lines of a program, for the operator who asks why it has failed.
final class OutputTail: Sendable {
    private static let shownBytesMax = 400
    /// The rest is kept to recognize a secret that begins in the shown part.
    private static let keptBytesMax = 4_096

    private let state = Mutex<(lines: [[UInt8]], streams: Int)>(([], 0))

    /// Whether all of the output has been read.
    var isComplete: Bool { state.withLock { $0.streams == 0 } }

    func onOpen() { state.withLock { $0.streams += 1 } }

    func onClose() { state.withLock { $0.streams -= 1 } }

    func add(_ line: [UInt8]) {
        state.withLock {
            if $0.lines.count == ProgramFailure.linesMax { $0.lines.removeFirst() }
            $0.lines.append(Array(line.prefix(Self.keptBytesMax)))
        }
    }

    func text(masking secrets: [String]) -> String {
        let parts = secrets.flatMap { $0.split(whereSeparator: \.isNewline) }.map {
            Array($0.utf8.prefix(Self.keptBytesMax / 2))
        }
        var lines = state.withLock { $0.lines }.map { Self.shown(Self.withoutColours($0), without: parts) }
        while lines.reduce(0, { $0 + $1.utf8.count + 1 }) > ProgramFailure.outputBytesMax {
            lines.removeFirst()
        }
        return lines.joined(separator: "\n")
    }

    /// Libraries such as discord.py colour their logs in containers, even without a terminal.
    private static func withoutColours(_ line: [UInt8]) -> [UInt8] {
        var (plain, rest) = ([UInt8](), line[...])
        while let byte = rest.popFirst() {
            let isEscape = byte == 0x1B && rest.first == UInt8(ascii: "[")
            let end = isEscape ? rest.dropFirst().drop { "0123456789;:".utf8.contains($0) } : []
            if end.first == UInt8(ascii: "m") { rest = end.dropFirst() } else { plain.append(byte) }
        }
        return plain
    }

    private static func shown(_ line: [UInt8], without secrets: [[UInt8]]) -> String {
        var (shown, maskEnd) = ([UInt8](), -1)
        for index in line.indices.prefix(shownBytesMax) {
            for secret in secrets where line[index...].starts(with: secret) {
                if index > maskEnd { shown += "***".utf8 }
                maskEnd = max(maskEnd, index + secret.count)
            }
            if index >= maskEnd { shown.append(line[index]) }
        }
        return String(decoding: shown, as: UTF8.self) + (line.count > shownBytesMax ? "..." : "")
    }
}
