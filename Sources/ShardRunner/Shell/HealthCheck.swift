package import GossipCore
import Synchronization

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Runs `--health-url` or `--health-command` repeatedly, one attempt at a time.
package final class HealthCheck {
    package enum Target: Sendable {
        case url(request: @Sendable (_ limit: Instant.Span) async -> ProgramHealth.CheckResult)
        case command(String)
    }

    private enum Phase {
        case idle(until: Instant)
        case requesting(PendingResult)
        case running(pid_t, deadline: Instant)
        case finished(ProgramHealth.CheckResult)
    }

    private final class PendingResult: Sendable {
        let value = Mutex<ProgramHealth.CheckResult?>(nil)
    }

    private static let pause = Instant.Span.seconds(2)

    private let target: Target
    private let timeout: Instant.Span
    private let environment: [String: String]
    private var phase = Phase.idle(until: .zero)

    init(_ target: Target, timeout: Instant.Span, environment: [String: String]) {
        self.target = target
        self.timeout = timeout
        self.environment = environment
    }

    deinit {
        if case .running(let process, _) = phase { kill(-process, SIGKILL) }
    }

    /// Starts an attempt when one is due. It never blocks.
    /// - Returns: the result of an attempt that has finished.
    func poll(at now: Instant) -> ProgramHealth.CheckResult? {
        switch phase {
        case .idle(let until):
            if now >= until { phase = start(at: now) }
        case .requesting(let pending):
            if let result = pending.value.withLock({ $0 }) { phase = .finished(result) }
        case .running(let process, let deadline):
            guard now >= deadline else { break }
            kill(-process, SIGKILL)
            phase = .finished(.timedOut)
        case .finished: break
        }
        guard case .finished(let result) = phase else { return nil }
        phase = .idle(until: result == .timedOut ? now : now + Self.pause)
        return result
    }

    /// `ChildProcesses` reaps all children of `exec`, so the command's exit code comes from there.
    func onChildExit(_ process: pid_t, code: Int32) {
        guard case .running(process, _) = phase else { return }
        kill(-process, SIGKILL)
        phase = .finished(code == 0 ? .passed : .failed(closeCode: nil))
    }

    private func start(at now: Instant) -> Phase {
        switch target {
        case .url(let request):
            let (pending, limit) = (PendingResult(), timeout)
            Task {
                let result = await request(limit)
                pending.value.withLock { $0 = result }
            }
            return .requesting(pending)
        case .command(let command):
            let arguments = [
                "sh", "-c",
                #"exec </dev/null >/dev/null; cd -- "${\#(ProgramStart.directoryVariable):-.}"; "#
                    + "ulimit -Sn \(FileLimit.inherited); " + command,
            ]
            guard let process = try? ProcessStart.spawn("/bin/sh", arguments, environment) else {
                return .finished(.failed(closeCode: nil))
            }
            return .running(process, deadline: now + timeout)
        }
    }

}
