import GossipCore
import GossipRuntime
import Sharding

/// The processes of one run of the program, with its channel, its `NOTIFY_SOCKET` and its health check.
final class RunningProgram {
    let spec: ProgramSpec
    let program: GuardedProgram
    private let channel: ChannelSocket?
    private let directory: SocketDirectory?
    private let socket: NotifySocket?
    private let check: HealthCheck?
    private let node: any NodeLink
    private let name: String
    /// Whether the guard has closed its socket, so that its exit is about to be seen.
    private var isEnding = false
    private var exitedAt: Instant?
    /// The newest ones. A program needs one at a time.
    private var relays: [(node: String, relay: AnyObject)] = []

    /// How many ticks' worth of lines are still read after the exit. The last one may have a close code.
    private static let lastReads = 10
    private static let relaysMax = 8
    /// How long an exit waits for the last lines of output.
    private static let outputPatience = Instant.Span.milliseconds(200)

    var canNotify: Bool { socket != nil }

    /// Those that become readable when the program speaks or ends.
    private(set) var descriptors: [Int32] = []
    /// How soon to poll again even without input; nil if there is no hurry.
    private(set) var patience: Instant.Span? = .zero

    init(
        _ launch: Host.Launch, named name: ProcessName, _ plan: any ExecPlan, watchdog: Instant.Span,
        lifelines: Lifelines, output: KeptOutput, among children: ChildProcesses
    ) throws(Failure) {
        spec = try plan.program(for: launch, named: name)
        var environment = spec.environment
        let directory = SocketDirectory.make(plan.environment)
        (self.directory, node, self.name) = (directory, plan.node, name.text)
        socket = directory.flatMap { try? NotifySocket(in: $0) }
        channel = directory.flatMap { ChannelSocket(in: $0) }
        environment[ServiceManager.variable] = socket?.path
        environment[ChannelSocket.variable] = channel?.path
        environment["WATCHDOG_USEC"] = socket == nil ? nil : "\(watchdog.nanoseconds / 1_000)"
        environment["WATCHDOG_PID"] = nil
        environment[ProgramStart.directoryVariable] = spec.directory
        check = plan.check.map { [environment] in HealthCheck($0, timeout: watchdog, environment: environment)
        }
        let tail = output.add(launch, secrets: spec.secrets)
        let role = launch.grants.contains(where: \.isStandby) ? " as a standby" : ""
        tail.note(
            "process \(name.text) starts\(role)" + (spec.version.isEmpty ? "" : ", version \(spec.version)"))
        program = try GuardedProgram(
            spec.command, environment, patience: launch.patience, until: launch.until, lifelines: lifelines,
            name: launch.cluster, tail: tail, among: children)
    }

    func tell(_ news: ChannelNews) {
        // A program that stands aside gets no calls, also if it hangs and cannot say so.
        if news == .lease(until: .zero) { relays = [] }
        channel?.tellOwner(news)
    }

    /// What has happened since the last call. An exit comes last, after all that the program said.
    /// - Parameter ready: the descriptors with input.
    func poll(_ exits: [ChildProcesses.Exit], ready: [Int32], at now: Instant) -> [Runner.Input] {
        isEnding = isEnding || program.hasStarted && ready.contains(program.socket)
        var code = program.poll(exits)
        if code != nil, !program.tail.isComplete, now - (exitedAt ?? now) < Self.outputPatience {
            (code, exitedAt, isEnding, patience) = (nil, exitedAt ?? now, true, .zero)
        }
        for exit in exits { check?.onChildExit(exit.process, code: exit.code) }
        // Calls come to the node at which the program's shards beat.
        if !relays.isEmpty { relays.removeAll { [chosen = node.chosenAddress] in $0.node != chosen } }
        var inputs: [Runner.Input] = []
        if code != nil || patience != nil || !ready.isEmpty {
            inputs = listen(to: code == nil && patience == nil ? ready : nil, isLast: code != nil)
        }
        if let result = check?.poll(at: now) { inputs.append(.checked(result)) }
        if let code {
            program.tail.note("process \(name) ended with exit code \(code)")
            inputs.append(.exited(code))
        }
        return inputs
    }

    /// - Parameter ready: nil if any descriptor may have input.
    private func listen(to ready: [Int32]?, isLast: Bool) -> [Runner.Input] {
        var inputs: [Runner.Input] = []
        if let socket, ready?.contains(socket.descriptor) != false {
            inputs = socket.receive().map { .notification($0) }
        }
        // A program that floods its socket is heard once a tick.
        let (hasNotified, wasOpened) = (!inputs.isEmpty, channel?.wasOpened)
        for _ in 0..<(isLast ? Self.lastReads : 1) {
            guard let (messages, hasEnded, forCalls) = channel?.poll(ready: ready, isLast: isLast) else {
                break
            }
            relays = (relays + forCalls.map { (node.chosenAddress, node.relay($0)) }).suffix(Self.relaysMax)
            if !messages.isEmpty { inputs.append(.messages(messages)) }
            if hasEnded { inputs.append(.channelEnded) }
        }
        if channel?.wasOpened != wasOpened { inputs.append(.channelOpened) }
        program.bot = channel?.owner
        descriptors =
            [isEnding ? nil : program.socket, hasNotified ? nil : socket?.descriptor].compactMap(\.self)
            + (channel?.descriptors ?? [])
        patience =
            isEnding ? .milliseconds(2) : hasNotified || channel?.hasBacklog == true ? Runner.tickPeriod : nil
        return inputs
    }
}
