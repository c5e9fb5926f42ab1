import Console
import GossipCore
import GossipRuntime
import ShardRunner
import SystemPackage

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The environment file of a program. The packaged unit gets it through a socket, because only root may read `bot.env`.
struct ProgramEnvFile {
    let path: String
    let dialect: DotEnv.Dialect
    private var kept: (content: Result<[UInt8], TypedText.Defect>, until: Instant?)?

    /// `exec` renews no lease while it waits. Before the first start it has none, and a booting host is slow.
    private static let patience = (first: Instant.Span.seconds(30), later: Instant.Span.seconds(1))
    /// Programs that start together share one answer of the socket.
    private static let burst = Instant.Span.milliseconds(250)
    /// Linux starts no program with a longer variable.
    private static let variableBytesMax = 128 << 10

    init(path: String, dialect: DotEnv.Dialect) { (self.path, self.dialect) = (path, dialect) }

    var name: String { dialect == .unit ? "bot.env" : path }

    /// Only for a socket.
    func wasRead(within span: Instant.Span) -> Bool {
        kept?.until.map { Clocks.monotonic() - $0 < span } == true
    }

    /// - Parameter skip: gets the lines that cannot be read. Without it, they are errors.
    mutating func variables(beside environment: [String: String], skip: ((TypedText.Defect) -> Void)? = nil)
        throws(Failure) -> [String: String]
    {
        do throws(TypedText.Defect) {
            var lines = try read().split(separator: 0x0A, omittingEmptySubsequences: false)
            while true {
                do { return try parse(Array(lines.joined(separator: [0x0A])), environment) } catch {
                    guard let skip, let line = error.line, lines.dropFirst(line - 1).first?.isEmpty == false
                    else { throw error }
                    skip(error)
                    lines[line - 1] = []
                }
            }
        } catch {
            throw .usage("Cannot read the environment file \(name): \(error).")
        }
    }

    private func parse(_ bytes: [UInt8], _ environment: [String: String]) throws(TypedText.Defect) -> [String:
        String]
    {
        var variables: [String: String] = [:]
        let assignments = try DotEnv.parse(bytes, environment: environment, dialect: dialect)
        for (name, it) in assignments.sorted(by: { $0.value.line < $1.value.line }) {
            if let cause = it.text.utf8.contains(0) ? TypedText.notUTF8 : it.defect {
                throw .init(line: it.line, cause: cause)
            }
            guard "\(name)=\(it.text)".utf8.count < Self.variableBytesMax else {
                throw .init(line: it.line, cause: "the value is larger than 128 KiB")
            }
            // A lone tilde may be the prefix of the bot's commands.
            let home =
                !it.isQuoted && it.text.hasPrefix("~/") && name != "BOT_COMMAND" ? environment["HOME"] : nil
            variables[name] = home.map { $0 + it.text.dropFirst() } ?? it.text
        }
        return variables
    }

    private mutating func read() throws(TypedText.Defect) -> [UInt8] {
        if let kept, kept.until.map({ Clocks.monotonic() < $0 }) ?? true { return try kept.content.get() }
        let type = (try? Stat(FilePath(path)))?.type
        let content = Result { () throws(TypedText.Defect) in
            try type == .socket ? receive() : TypedText.read(path)
        }
        // A pipe, as in `<(sops -d .env)`, can be read only once.
        if type == .fifo { kept = (content, nil) }
        if type == .socket { kept = (content, Clocks.monotonic() + Self.burst) }
        return try content.get()
    }

    private func receive() throws(TypedText.Defect) -> [UInt8] {
        let socket: Int32
        do { socket = try UnixSocket.connected(to: path) } catch { throw .init(cause: "\(path): \(error)") }
        defer { close(socket) }
        let deadline = Clocks.monotonic() + (kept == nil ? Self.patience.first : Self.patience.later)
        var (bytes, chunk) = ([UInt8](), [UInt8](repeating: 0, count: 16_384))
        while Clocks.monotonic() < deadline {
            var wanted = pollfd(fd: socket, events: Int16(POLLIN), revents: 0)
            guard poll(&wanted, 1, 50) > 0 else { continue }
            let count = recv(socket, &chunk, chunk.count, 0)
            guard count >= 0 else { throw .init(cause: "\(path): \(Errno.last)") }
            bytes += chunk[..<count]
            guard !bytes.isEmpty else { throw .init(cause: "it is missing or empty") }
            guard bytes.count <= 1 << 20 else { throw .init(cause: "it is larger than 1 MiB") }
            if count == 0 { return TypedText.utf8(bytes) }
        }
        throw .init(cause: "\(path) does not answer")
    }
}
