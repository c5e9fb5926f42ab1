import Dispatch
import GossipRuntime
import Membership
import Synchronization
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
///
/// It uses `poll`, because on Linux a `DispatchSource` that is cancelled while its pipe hangs up can crash the process.
package enum NamedOutput {
    private struct Stream: Sendable {
        let input: Int32
        let prefix: [UInt8]
        let target: Int32
        let tail: OutputTail
        var line: [UInt8] = []
    }

    /// A longer line is cut.
    private static let lineBytesMax = 65_536
    private static let jsonBytesMax = 16 << 20
    private static let writing = Mutex(())
    /// The streams that the thread has yet to take, and the socket that wakes it; nil until it runs.
    private static let inbox = Mutex<(streams: [Stream], bell: Int32?)>(([], nil))
    private static let open = DispatchGroup()

    /// - Parameter target: 1 or 2.
    /// - Returns: the descriptor for the program. The caller closes it.
    static func pipe(named name: String, to target: Int32, tail: OutputTail) throws(Errno) -> Int32 {
        let bell = try inbox.withLock { inbox throws(Errno) in
            if let bell = inbox.bell { return bell }
            let (own, other) = try GuardSocket.makePair()
            for end in [own, other] { GuardSocket.waitNoMore(end) }
            DispatchQueue(label: "output").async { run(wokenBy: other) }
            inbox.bell = own
            return own
        }
        let ends: (readEnd: FileDescriptor, writeEnd: FileDescriptor)
        do { ends = try FileDescriptor.pipe() } catch { throw error as? Errno ?? .ioError }
        let stream = Stream(
            input: ends.readEnd.rawValue, prefix: Array("[\(name)] ".utf8), target: target, tail: tail)
        for end in [stream.input, ends.writeEnd.rawValue] { GuardSocket.keepToItself(end) }
        GuardSocket.waitNoMore(stream.input)
        open.enter()
        tail.onOpen()
        inbox.withLock { $0.streams.append(stream) }
        GuardSocket.send(0, to: bell)
        return ends.writeEnd.rawValue
    }

    /// A pipe takes a long line in parts, so other writers of this process have to wait for its end.
    package static func betweenLines(_ write: () -> Bool) -> Bool { writing.withLock { _ in write() } }

    /// Gives the last lines a second before the process ends.
    package static func finish() { _ = open.wait(timeout: .now() + .seconds(1)) }

    private static func run(wokenBy bell: Int32) {
        var streams: [Stream] = []
        while true {
            var events = (streams.map(\.input) + [bell]).map {
                pollfd(fd: $0, events: Int16(POLLIN), revents: 0)
            }
            guard poll(&events, nfds_t(events.count), -1) > 0 else { continue }
            for index in streams.indices.reversed()
            where events[index].revents != 0 && !relay(&streams[index]) {
                streams[index].tail.onClose()
                close(streams.remove(at: index).input)
                open.leave()
            }
            guard events.last?.revents != 0 else { continue }
            _ = GuardSocket.receive(from: bell)
            streams += inbox.withLock { exchange(&$0.streams, with: []) }
        }
    }

    /// - Returns: false at the end of the input.
    private static func relay(_ stream: inout Stream) -> Bool {
        var bytes = [UInt8](repeating: 0, count: 16_384)
        let count = read(stream.input, &bytes, bytes.count)
        if count < 0 { return errno == EAGAIN || errno == EINTR }
        var text: [UInt8] = []
        let parts = bytes[..<count].split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        for (index, part) in parts.enumerated() {
            stream.line += part
            let mayBeJSON = stream.line.first == UInt8(ascii: "{") || stream.line.first == UInt8(ascii: "[")
            guard
                index < parts.count - 1
                    || stream.line.count >= (count == 0 ? 1 : mayBeJSON ? jsonBytesMax : lineBytesMax)
            else {
                continue
            }
            let line = exchange(&stream.line, with: [])
            stream.tail.add(line)
            if !mayBeJSON || JSONText.compacted(line, bytesMax: jsonBytesMax) == nil { text += stream.prefix }
            text += line + [UInt8(ascii: "\n")]
        }
        writing.withLock { [target = stream.target] _ in
            _ = try? FileDescriptor(rawValue: target).writeAll(text)
        }
        return count > 0
    }
}
