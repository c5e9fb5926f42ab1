import GossipCore
import GossipRuntime
import Logging
import ShardRunner
import Synchronization

/// The processes of one run of the program, with its channel, its `NOTIFY_SOCKET` and its health check.
final class RunningProgram {
    let program: GuardedProgram
    let channel: ChannelSocket?
    let startedAt = Clocks.monotonic()
    private let directory: SocketDirectory?
    private let socket: NotifySocket?
    private let check: HealthCheck?
    private let client: ShardClient
    /// The newest ones. A program needs one at a time.
    private var relays: [CallRelay] = []

    /// How many ticks' worth of lines are still read after the exit. The last one may have a close code.
    private static let lastReads = 10
    private static let relaysMax = 8

    var canNotify: Bool { socket != nil }

    /// Those that become readable when the program speaks or ends.
    var descriptors: [Int32] { [program.socket] + (channel?.descriptors ?? []) }

    init(
        at place: PlaceName, in fleet: String?, on grants: [ShardGrant], patience: Instant.Span,
        until end: Instant,
        lifelines: Lifelines?, in exec: Supervisor
    ) throws(Failure) {
        let plan = exec.plan
        var environment = plan.environment(at: place, in: fleet, on: grants)
        var directory: SocketDirectory?
        // A container with a read-only root still has `/dev/shm`.
        for parent in [environment["TMPDIR"] ?? "", "/tmp", "/dev/shm"]
        where directory == nil && parent.hasPrefix("/") {
            directory = SocketDirectory(in: parent)
        }
        (self.directory, client) = (directory, plan.client)
        socket = directory.flatMap { try? NotifySocket(in: $0) }
        channel = directory.flatMap { ChannelSocket(in: $0) }
        if socket == nil {
            exec.log.warning(
                "Cannot create NOTIFY_SOCKET for the program. Set TMPDIR to a writable directory.")
        }
        environment[ServiceManager.variable] = socket?.path
        environment[ChannelSocket.variable] = channel?.path
        environment["WATCHDOG_USEC"] = socket == nil ? nil : "\(plan.watchdog.nanoseconds / 1_000)"
        environment["WATCHDOG_PID"] = nil
        check = plan.check.map { HealthCheck($0, timeout: plan.watchdog, environment: environment) }
        program = try GuardedProgram(
            plan.command, environment, patience: patience, until: end, lifelines: lifelines,
            name: plan.limit == nil ? nil : place.text, among: exec.children)
    }

    /// What has happened since the last tick. An exit comes last, after all that the program said.
    func poll(_ exits: [ChildProcesses.Exit]) -> [Runner.Input] {
        let code = program.poll(exits)
        for exit in exits { check?.onChildExit(exit.process, code: exit.code) }
        var inputs = (socket?.receive() ?? []).map { Runner.Input.notification($0) }
        // Calls come to the node at which the program's shards beat.
        relays.removeAll { $0.place != client.choice.place.load(ordering: .relaxed) }
        for _ in 0..<(code == nil ? 1 : Self.lastReads) {
            guard let (messages, hasEnded, forCalls) = channel?.poll(isLast: code != nil) else { break }
            relays = (relays + forCalls.map { CallRelay($0, to: client) }).suffix(Self.relaysMax)
            if !messages.isEmpty { inputs.append(.messages(messages)) }
            if hasEnded { inputs.append(.channelEnded) }
        }
        if let result = check?.poll(at: Clocks.monotonic()) { inputs.append(.checked(result)) }
        if let code { inputs.append(.exited(code)) }
        return inputs
    }
}
