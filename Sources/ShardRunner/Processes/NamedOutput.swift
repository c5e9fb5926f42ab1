import Dispatch
import GossipRuntime
import SystemPackage

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Passes on the output of programs, line by line, behind their names. It has a thread of its own, so a reader that hangs
/// holds up the programs, as it would without `exec`, but no beat.
package enum NamedOutput {
    /// Only the queue touches it.
    private final class Line: @unchecked Sendable {
        var bytes: [UInt8] = []
    }

    /// A longer line is cut.
    private static let lineBytesMax = 65_536
    private static let queue = DispatchQueue(label: "output")
    private static let open = DispatchGroup()

    /// - Parameter target: 1 or 2.
    /// - Returns: the descriptor for the program. The caller closes it.
    static func pipe(named name: String, to target: Int32) throws(Errno) -> Int32 {
        let ends: (readEnd: FileDescriptor, writeEnd: FileDescriptor)
        do { ends = try FileDescriptor.pipe() } catch { throw error as? Errno ?? .ioError }
        let (input, prefix, line) = (ends.readEnd.rawValue, Array("[\(name)] ".utf8), Line())
        for end in [input, ends.writeEnd.rawValue] { GuardSocket.keepToItself(end) }
        GuardSocket.waitNoMore(input)
        let source = DispatchSource.makeReadSource(fileDescriptor: input, queue: queue)
        open.enter()
        source.setEventHandler {
            if !relay(from: input, line, behind: prefix, to: target) { source.cancel() }
        }
        source.setCancelHandler {
            close(input)
            open.leave()
        }
        source.resume()
        return ends.writeEnd.rawValue
    }

    /// Gives the last lines a second before the process ends.
    package static func finish() { _ = open.wait(timeout: .now() + .seconds(1)) }

    /// - Returns: false at the end of the input.
    private static func relay(from input: Int32, _ line: Line, behind prefix: [UInt8], to target: Int32)
        -> Bool
    {
        var bytes = [UInt8](repeating: 0, count: 16_384)
        let count = read(input, &bytes, bytes.count)
        if count < 0 { return errno == EAGAIN || errno == EINTR }
        var text: [UInt8] = []
        let parts = bytes[..<count].split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        for (index, part) in parts.enumerated() {
            line.bytes += part
            guard index < parts.count - 1 || line.bytes.count >= (count == 0 ? 1 : lineBytesMax) else {
                continue
            }
            text += prefix + exchange(&line.bytes, with: []) + [UInt8(ascii: "\n")]
        }
        _ = try? FileDescriptor(rawValue: target).writeAll(text)
        return count > 0
    }
}
