import AgentExec
import AgentSettings
import CRollcallSodium
import Console
import GossipRuntime
import Logging
import NIOCore
import NIOPosix
import ServiceLifecycle
import Synchronization
import UnixSignals

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

extension Agent {
    /// Runs the sidecar until SIGTERM, SIGINT or `POST /v1/leave`.
    /// - Parameter readSettings: called at the start, and again at each SIGHUP.
    static func run(_ readSettings: @escaping @Sendable () throws(Failure) -> RunSettings)
        async throws(Failure)
    {
        let hangups = await UnixSignalsSequence(trapping: .sighup)
        let settings = try readSettings()
        prepareProcess(settings.log)
        let log = Logger(label: "member-agent")
        let argusImport = try ArgusImport(settings, log: log)
        let loops = AgentLoops()
        let agent = try await start(settings, on: loops, log: log)
        let ending = Ending()
        let releases = loops.gossip.next().scheduleRepeatedTask(initialDelay: .seconds(5), delay: .minutes(1))
        { _ in
            loops.disk.submit { _ in UnusedCode.release() }
        }
        let files = OpenFilesWatch.start(on: loops.gossip.next(), log: log)
        let leave: @Sendable () -> Void = {
            loops.disk.submit { _ in agent.directory.markAsLeft(log: log) }
            ending.begin()
        }
        let importing = Task {
            await argusImport?.run(on: AgentNodeService(gossip: agent.gossip, beginLeave: leave))
        }
        defer { importing.cancel() }
        let notices = agent.noticeService(on: loops, log: log)
        // Services stop in reverse order. First the webhooks get the last changes, since another node reports the later
        // ones. Then the node says goodbye to its peers, while HTTP still answers.
        let http = agent.httpService(
            on: loops, beginLeave: leave, argusImport: argusImport,
            lifelines: await agent.lifelineServer(on: loops, log: log), couriers: notices?.couriers ?? [],
            log: log)
        var services: [any Service] = [
            http, GossipService(gossip: agent.gossip), agent.operations.historyService,
            ReloadService(
                agent: agent, http: http, hangups: hangups, readSettings: readSettings, disk: loops.disk,
                terminate: { ending.begin() }, log: log),
        ]
        services.append(MeshNoteService(agent: agent, disk: loops.disk, log: log))
        if let prometheus = PrometheusService(agent, log: log) { services.append(prometheus) }
        if let certificate = agent.certificate { services.append(certificate) }
        if let notices { services.append(notices) }
        do {
            try await serve(services, until: ending, log: log)
        } catch {
            await agent.stop()
            if case .copy(let address) = error { try? agent.directory.markAsCopy(of: address) }
            throw error
        }
        releases.cancel()
        files.cancel()
        await agent.stop()
        await loops.stop()
    }

    /// Sets up the log, libsodium, signals and limits. Call it once in a process.
    static func prepareProcess(_ settings: LogSettings) {
        ProcessLog.start(settings)
        guard sodium_init() >= 0 else { preconditionFailure("libsodium found no source of randomness") }
        // Writing to a closed pipe, such as a log reader that ended, must not end the process.
        signal(SIGPIPE, SIG_IGN)
        // Only this user may read new files.
        umask(0o077)
        // A core dump would contain the keys.
        var none = rlimit(rlim_cur: 0, rlim_max: 0)
        #if canImport(Glibc)
            setrlimit(__rlimit_resource_t(RLIMIT_CORE.rawValue), &none)
        #else
            setrlimit(RLIMIT_CORE, &none)
        #endif
    }

    /// The time for the goodbye and for open requests. The disk is flushed after it; all must take less than 5 s.
    static let shutdownMax = Duration.seconds(4)

    /// Runs services until a signal or `ending`, then stops them in reverse order.
    static func serve(_ services: [any Service], until ending: Ending, log: Logger) async throws(Failure) {
        var quiet = log
        quiet.logLevel = max(log.logLevel, .warning)
        var configuration = ServiceGroupConfiguration(
            // Without a name it would describe each service by reflection, which takes longer than the rest of the start.
            services: services.enumerated().map { .init(service: $1, serviceName: "service \($0)") },
            gracefulShutdownSignals: [.sigterm, .sigint], logger: quiet)
        configuration.maximumGracefulShutdownDuration = shutdownMax
        let group = ServiceGroup(configuration: configuration)
        ending.attach(group)
        do {
            try await group.run()
        } catch let failure as Failure {
            throw failure
        } catch is CancellationError {
            log.warning("stopped while some requests were still open")
        } catch {
            throw .failed("The node stopped because of an error: \(error).")
        }
    }
}

/// Starts the graceful shutdown when a request asks for it.
final class Ending: Sendable {
    private let group = Mutex<ServiceGroup?>(nil)

    func attach(_ group: ServiceGroup) { self.group.withLock { $0 = group } }

    func begin() {
        guard let group = group.withLock({ $0 }) else { return }
        Task { await group.triggerGracefulShutdown() }
    }
}
