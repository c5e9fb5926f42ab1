import GossipCore
import GossipRuntime
import Logging
import ShardRunner

/// The processes of one run of the program, with its `NOTIFY_SOCKET` and its health check.
final class RunningProgram {
    let program: GuardedProgram
    private let socket: NotifySocket?
    private let check: HealthCheck?

    var canNotify: Bool { socket != nil }

    init(
        _ exec: ShardProgram, environment: [String: String], patience: Instant.Span, until end: Instant
    ) throws(Failure) {
        var socket: NotifySocket?
        // A container with a read-only root still has `/dev/shm`.
        for parent in [environment["TMPDIR"] ?? "", "/tmp", "/dev/shm"]
        where socket == nil && parent.hasPrefix("/") {
            socket = try? NotifySocket(in: parent)
        }
        if socket == nil {
            exec.log.warning(
                "Cannot create NOTIFY_SOCKET for the program. Set TMPDIR to a writable directory.")
        }
        var environment = environment
        environment[ServiceManager.variable] = socket?.path
        environment["WATCHDOG_USEC"] = socket == nil ? nil : "\(exec.watchdog.nanoseconds / 1_000)"
        environment["WATCHDOG_PID"] = nil
        self.socket = socket
        check = exec.check.map { HealthCheck($0, timeout: exec.watchdog, environment: environment) }
        program = try GuardedProgram(
            exec.command, environment, patience: patience, until: end, lifelines: exec.client.lifelines)
    }

    /// What has happened since the last call. An exit comes last, after all that the program said.
    func poll() -> [Runner.Input] {
        let code = program.poll { check?.onChildExit($0, code: $1) }
        var inputs = (socket?.receive() ?? []).map { Runner.Input.notification($0) }
        if let result = check?.poll(at: Clocks.monotonic()) { inputs.append(.checked(result)) }
        if let code { inputs.append(.exited(code)) }
        return inputs
    }
}
