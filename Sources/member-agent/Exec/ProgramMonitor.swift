import GossipCore
import GossipRuntime
import Logging
import Synchronization

/// Watches one run of the program, and passes the state of each shard to its beats.
final class ProgramMonitor {
    /// Shared by all runs of the program.
    final class Context: Sendable {
        let watchdog: Instant.Span
        let check: HealthCheck.Target?
        /// If the previous run notified, a run that hangs before its first notification is detected too.
        fileprivate let didNotify = Atomic(false)

        init(watchdog: Instant.Span, check: HealthCheck.Target?) {
            self.watchdog = watchdog
            self.check = check
        }
    }

    /// The program's environment, with the variables of sd_notify(3).
    let environment: [String: String]
    private let shards: [HeldShard]
    private let context: Context
    private let socket: NotifySocket?
    private let check: HealthCheck?
    private let log: Logger
    private var health: ProgramHealth

    init(_ shards: [HeldShard], _ context: Context, environment: [String: String], log: Logger) {
        var socket: NotifySocket?
        // A container with a read-only root still has `/dev/shm`.
        for parent in [environment["TMPDIR"] ?? "", "/tmp", "/dev/shm"]
        where socket == nil && parent.hasPrefix("/") {
            socket = try? NotifySocket(in: parent)
        }
        if socket == nil {
            log.warning("Cannot create NOTIFY_SOCKET for the program. Set TMPDIR to a writable directory.")
        }
        var environment = environment
        environment[ServiceManager.variable] = socket?.path
        environment["WATCHDOG_USEC"] = socket == nil ? nil : "\(context.watchdog.nanoseconds / 1_000)"
        environment["WATCHDOG_PID"] = nil
        self.environment = environment
        self.shards = shards
        self.context = context
        self.socket = socket
        self.log = log
        check = context.check.map { HealthCheck($0, timeout: context.watchdog, environment: environment) }
        health = ProgramHealth(
            shards: shards.map(\.lease.shard), watchdog: context.watchdog, hasCheck: context.check != nil,
            expectsNotifications: socket != nil && context.didNotify.load(ordering: .relaxed),
            at: Clocks.monotonic())
    }

    func onChildExit(_ process: Int32, code: Int32) { check?.onChildExit(process, code: code) }

    /// Call it several times a second, and once after the program's exit.
    func poll() {
        let now = Clocks.monotonic()
        health.advance(to: now)
        for message in socket?.receive() ?? [] { health.onNotification(message) }
        if let result = check?.poll(at: now) { health.onCheck(result) }
        context.didNotify.store(health.hasNotified, ordering: .relaxed)
        // A lost shard keeps the state in which it was lost, whatever the program says while it shuts down.
        for shard in shards where !shard.isLost {
            let state = health.state(of: shard.lease.shard)
            if state != shard.health { logChange(of: shard, to: state) }
            shard.health = state
        }
    }

    private func logChange(of shard: HeldShard, to state: ProgramHealth.State?) {
        let name = "Shard \(shard.lease.shard)"
        switch state {
        case nil, .starting: break
        case .connected: log.info("\(name) is connected")
        case .disconnected(let code):
            log.warning("\(name) is disconnected\(code.map { " with close code \($0)" } ?? "")")
        case .hung(let seconds):
            if case .hung = shard.health { return }
            log.warning("\(name) hangs: the program has shown no sign of life for \(seconds) s")
        }
    }
}
