import Synchronization

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// A child process of the demo.
final class DemoProcess: Sendable {
    /// nil once it is reaped, because the id may then be reused.
    private let id: Mutex<Int32?>

    init(_ id: Int32) { self.id = Mutex(id) }

    var isRunning: Bool {
        id.withLock { id in
            if let known = id, waitpid(known, nil, WNOHANG) != 0 { id = nil }
            return id != nil
        }
    }

    func interrupt() { send(SIGINT) }

    func destroy() { send(SIGKILL) }

    /// Waits for its end, or until the deadline.
    func wait(until deadline: ContinuousClock.Instant? = nil) async throws {
        while isRunning, deadline.map({ .now < $0 }) ?? true { try await Task.sleep(for: .milliseconds(50)) }
    }

    private func send(_ signal: Int32) {
        id.withLock { id in if let id { kill(id, signal) } }
    }
}
