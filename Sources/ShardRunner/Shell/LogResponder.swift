import Dispatch
import Membership
import SystemPackage

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// Answers the node's queries for output, on a connection for calls that belongs to `exec` itself
/// (Sources/Calls/README.md). It has its own thread, so a reader holds up neither a beat nor a program.
struct LogResponder: Sendable {
    let output: KeptOutput
    let node: any NodeLink
    let name: String

    private static let lineBytesMax = 2 << 20
    private static let idleMilliseconds: Int32 = 3_000
    private static let writeSecondsMax = 10
    private static let retrySeconds: ClosedRange<UInt32> = 1...30

    func start() {
        DispatchQueue(label: "logs").async {
            while true { sleep(serve() ?? Self.retrySeconds.lowerBound) }
        }
    }

    /// Serves one connection, until it ends or `exec` turns to another node.
    /// - Returns: the seconds until the next try, if the node has refused.
    private func serve() -> UInt32? {
        guard let (socket, other) = try? GuardSocket.makePair() else { return nil }
        let (address, relay) = (node.chosenAddress, node.relay(other))
        defer { withExtendedLifetime(relay) { GuardSocket.end(socket) } }
        var patience = timeval(tv_sec: Self.writeSecondsMax, tv_usec: 0)
        setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &patience, socklen_t(MemoryLayout<timeval>.size))
        let file = FileDescriptor(rawValue: socket)
        var (input, chunk) = ([UInt8](), [UInt8](repeating: 0, count: 4_096))
        while node.chosenAddress == address, input.count <= Self.lineBytesMax {
            guard GuardSocket.wait(for: socket, milliseconds: Self.idleMilliseconds) else {
                // Only a write reveals that the node's host has rebooted. Nodes skip an empty line.
                if (try? file.writeAll("\n".utf8)) == nil { return nil }
                continue
            }
            let count = read(socket, &chunk, chunk.count)
            guard count > 0 else { return nil }
            input += chunk[..<count]
            while let end = input.firstIndex(of: UInt8(ascii: "\n")) {
                guard let line = JSONObject(Array(input[..<end])) else { return nil }
                input.removeFirst(end + 1)
                if let seconds = Self.refusal(in: line) { return seconds }
                if (try? file.writeAll(answer(to: line))) == nil { return nil }
            }
        }
        return nil
    }

    /// - Returns: the seconds until the next try.
    private static func refusal(in line: JSONObject) -> UInt32? {
        switch line.text("type") {
        case "refused": line.whole("retry_after") == 1 ? retrySeconds.lowerBound : retrySeconds.upperBound
        // An older node would take a lasting connection without shards for a standby.
        case "welcome" where !line.has("logs"): retrySeconds.upperBound
        default: nil
        }
    }

    private func answer(to line: JSONObject) -> [UInt8] {
        if line.text("type") == "welcome" {
            return JSONWriter.line("serve_logs") { $0.field("process", name) }
        }
        guard line.text("type") == "logs", let id = line.whole("id"),
            let fields = line.json("args", bytesMax: Self.lineBytesMax).flatMap(JSONObject.init),
            let query = LogQuery(fields)
        else { return [] }
        return JSONWriter.line("result") { json in
            json.field("id", id)
            json.field("value", json: output.page(for: query))
        }
    }
}
