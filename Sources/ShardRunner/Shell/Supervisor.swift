import Dispatch
import GossipCore
import GossipRuntime
import Logging
import UnixSignals

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// Drives a `Host` with the real clock, node, signals and processes. It decides nothing.
package final class Supervisor {
    private let plan: any ExecPlan
    private let settings: Host.Settings
    private let inbox: EventInbox
    private let log = Logger(label: "member-agent")
    private let children = ChildProcesses()
    private let output = KeptOutput()
    private let holdings: HoldingsFile
    private let lastDeploy: HoldingsFile
    private var host: Host
    private var service: ServiceManager
    private var programs: [Host.ProcessID: RunningProgram] = [:]
    private var lifelines: [Host.ProcessID: Lifelines] = [:]
    /// By `Host.Launch.index`.
    private var names: [ProcessName]
    /// `RunningProgram.patience`, where there is a hurry.
    private var patience: [Host.ProcessID: Instant.Span] = [:]
    private var exitCode: Int32?
    private var isOutOfFiles = false
    private var filesCheckedAt = Instant.zero
    private var measuredAt = Instant.zero
    private var releasedAt = Clocks.monotonic()

    private static let filesPeriod = Instant.Span.seconds(2)
    private static let releasePeriod = Instant.Span.seconds(60)

    /// - Parameter node: makes the node of `member-agent start`. The programs wait for it.
    /// - Returns: the exit code of a program that has made `exec` end; otherwise 0.
    package static func run(_ plan: any ExecPlan, beside node: @escaping @Sendable () -> (any OwnNode)?)
        async throws -> Int32
    {
        let inbox = try EventInbox()
        // Under `nohup`, it is ignored already.
        let isDetached = signal(SIGHUP, SIG_IGN) != nil
        let signals = await UnixSignalsSequence(
            trapping: [.sigterm, .sigint, .sigquit, .sigusr1, .sigusr2] + (isDetached ? [] : [.sighup]))
        // A closed terminal no longer counts as one, so this is decided now.
        let hasTerminal = (0...2).contains { isatty($0) == 1 }
        let endings: [UnixSignal] = [.sigint, .sigquit] + (hasTerminal ? [.sighup] : [])
        Task {
            for await signal in signals {
                inbox.post(
                    signal == .sigterm ? .leave : endings.contains(signal) ? .end : .signal(signal.rawValue))
            }
        }
        return await withCheckedContinuation { continuation in
            DispatchQueue(label: "exec").async {
                continuation.resume(returning: Supervisor(plan, inbox).run(beside: node()))
            }
        }
    }

    private init(_ plan: any ExecPlan, _ inbox: EventInbox) {
        (self.plan, self.inbox, names) = (plan, inbox, [plan.name(after: nil)])
        var settings = plan.settings(firstName: names[0])
        holdings = HoldingsFile(at: plan.holdingsPath)
        lastDeploy = HoldingsFile(at: plan.holdingsPath.map { $0 + ".deploy" }, isLasting: true)
        settings.lastDeploy = lastDeploy.read(at: Clocks.wall())
        settings.holdings = holdings.read(at: Clocks.wall())
        self.settings = settings
        host = Host(settings, run: .random(in: 0 ... .max))
        service = ServiceManager(plan.environment)
    }

    private func run(beside node: (any OwnNode)?) -> Int32 {
        while exitCode == nil, node?.isReady == false { attend(node) }
        // Each would take the other's clusters for those of its own former run.
        if exitCode == nil, settings.limit != nil, names[0].index != 0 {
            log.error(
                "Another `exec` on this host has the same name. Give one of them an --instance of its own.")
            exitCode = 1
        }
        if exitCode == nil, settings.limit != nil {
            LogResponder(output: output, node: plan.node, name: settings.name).start()
        }
        readMachine()
        while exitCode == nil { step(beside: node) }
        while node?.stop() == false { attend(node) }
        holdings.flush()
        lastDeploy.flush()
        return exitCode ?? 0
    }

    /// A step in which no program runs.
    private func attend(_ node: (any OwnNode)?) {
        service.feedWatchdog(at: Clocks.monotonic())
        if node?.poll(children.reap(), among: children) == false { exitCode = exitCode ?? 1 }
        for event in inbox.wait(atMost: Runner.tickPeriod).events where event.isStop {
            exitCode = exitCode ?? 0
        }
    }

    private func step(beside node: (any OwnNode)?) {
        let due = host.nextTick
        let (events, ready) = inbox.wait(
            atMost: min(due - Clocks.monotonic(), patience.values.min() ?? .seconds(1)))
        let now = Clocks.monotonic()
        let isThorough = now >= due || !patience.isEmpty
        let exits = isThorough ? children.reap() : []
        if isThorough { _ = node?.poll(exits, among: children) }
        for id in isThorough ? Array(programs.keys) : Array(ready.keys) {
            guard let program = programs[id] else { continue }
            let (watched, inputs) = (
                program.descriptors, program.poll(exits, ready: ready[id] ?? [], at: now)
            )
            inbox.watch(program.descriptors, insteadOf: watched, for: id)
            patience[id] = program.patience
            for input in inputs { handle(.program(id, input)) }
        }
        for event in events { handle(event) }
        guard now >= due else { return }
        handle(.tick)
        service.feedWatchdog(at: now)
        plan.onReadiness?(host.readiness)
        if now - filesCheckedAt >= Self.filesPeriod { checkFiles(at: now) }
        if now - measuredAt >= host.measurePeriod { measure(at: now) }
        if now - releasedAt >= Self.releasePeriod {
            plan.releaseMemory()
            releasedAt = now
        }
    }

    private func measure(at now: Instant) {
        measuredAt = now
        if !programs.isEmpty {
            let table = ProcessTable()
            for (id, running) in programs { handle(.usage(id, running.program.usage(in: table))) }
        }
        readMachine()
    }

    private func readMachine() {
        guard settings.limit != nil else { return }
        if let reading = MachineReading() { handle(.machine(reading)) }
        handle(.installed(version: plan.installedVersion))
    }

    private func checkFiles(at now: Instant) {
        filesCheckedAt = now
        let isShort = FileLimit.isWithin(FileLimit.filesForBeats)
        guard !exchange(&isOutOfFiles, with: isShort), isShort else { return }
        log.error("Too many open files, so starts and new connections fail. \(FileLimit.remedy).")
    }

    private func handle(_ event: Host.Event) {
        if case .program(let id, .exited) = event, let ended = programs.removeValue(forKey: id) {
            patience[id] = nil
            handle(.lastLines(id, ended.program.tail.text(masking: ended.spec.secrets)))
        }
        if event.isStop { service.onStop(within: settings.runner.stopTimeout * 2 + .seconds(10)) }
        for next in host.handle(event, at: Clocks.monotonic()).compactMap(carryOut) { handle(next) }
        if case .program(_, .exited) = event { readMachine() }
    }

    /// - Returns: an event that follows at once.
    private func carryOut(_ effect: Host.Effect) -> Host.Event? {
        switch effect {
        case .ask(let call): request { .replies([await $0.ask(call)], nil) }
        case .exchange(let exchange): request { await $0.send(exchange) }
        case .report(let body, let fleet):
            request { .replies([], await $0.report(body, fleet: fleet).map { NodeNews($0) }) }
        case .storeDeploy(let bytes): lastDeploy.store(bytes, at: Clocks.wall())
        case .store(let bytes): holdings.store(bytes, at: Clocks.wall())
        case .start(let id, let launch): return .program(id, start(id, launch))
        case .readLines(let id):
            return programs[id].map { .lastLines(id, $0.program.tail.text(masking: $0.spec.secrets)) }
        case .allow(let id, let end): programs[id]?.program.run(until: end)
        case .terminate(let id): programs[id]?.program.terminate()
        case .signal(let id, let number): programs[id]?.program.send(number)
        case .tell(let id, let news): programs[id]?.tell(news)
        case .tie(let id, let offers): for offer in offers { lifelines(of: id)?.tie(offer) }
        case .cutLifelines(let id): lifelines.removeValue(forKey: id)?.cut()
        case .log(.info, let text): log.info("\(text)")
        case .log(.notice, let text): log.notice("\(text)")
        case .log(.warning, let text): log.warning("\(text)")
        case .log(.error, let text): log.error("\(text)")
        case .status(let text): service.tell(text)
        case .exit(let code): exitCode = code
        }
        return nil
    }

    private func request(_ body: @escaping @Sendable (any NodeLink) async -> Host.Event) {
        Task { [inbox, node = plan.node] in inbox.post(await body(node)) }
    }

    private func lifelines(of id: Host.ProcessID) -> Lifelines? {
        if lifelines[id] == nil { lifelines[id] = Lifelines() }
        return lifelines[id]
    }

    private func start(_ id: Host.ProcessID, _ launch: Host.Launch) -> Runner.Input {
        do {
            // Otherwise the program could start without its channel.
            if let cause = FileLimit.shortage(of: FileLimit.filesPerProgram + FileLimit.filesForBeats) {
                throw Failure.failed("Cannot start a process. \(cause)")
            }
            while names.count <= launch.index { names.append(plan.name(after: names.last)) }
            // A lifeline that the program has not inherited would close while it runs.
            guard let lifelines = lifelines(of: id) else {
                throw Failure.failed("Cannot start a process: too many open files.")
            }
            let program = try RunningProgram(
                launch, named: names[launch.index], plan, watchdog: settings.runner.watchdog,
                lifelines: lifelines, output: output, among: children)
            if !program.canNotify {
                log.warning(
                    "Cannot create NOTIFY_SOCKET for the program. Set TMPDIR to a writable directory.")
            }
            (programs[id], patience[id]) = (program, .zero)
            handle(.launched(id, version: program.spec.version, bot: program.spec.bot))
            return .started(canNotify: program.canNotify)
        } catch {
            log.error("\(error)")
            output.add(launch, secrets: []).note("\(error)")
            handle(.lastLines(id, String("\(error)".prefix(400))))
            return .exited(1)
        }
    }
}

extension Host.Event {
    fileprivate var isStop: Bool {
        switch self {
        case .end, .leave: true
        default: false
        }
    }
}
