import AgentClient
import AgentExec
import AgentSettings
import ArgumentParser
import Console
import GossipCore
import GossipRuntime
import Logging
import Membership
import NIOCore
import NIOSSL
import ShardRunner
import Sharding

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The program, and the flags that `exec` and `start` share.
struct ProgramOptions: ParsableArguments {
    @Option(
        help: .init(
            """
            Run up to this many programs, each for one cluster of --shards shards. With auto, twice this host's even share \
            of the pool, which leaves room for failovers and standbys.
            """, valueName: "count|auto"))
    var processes: String?

    @Option(
        help: .init(
            "The most programs that `--processes auto` runs. [default: 32, for `start` 256]",
            valueName: "count"))
    var maxProcesses: Int?

    @Option(
        help: .init(
            """
            on-failure, or always: also after an exit with 0, and without ever giving up on a bot that has run. \
            [default: on-failure, for `start` always]
            """, valueName: "when"))
    var restart: String?

    @Option(
        help: .init(
            "How long a program has between SIGTERM and SIGKILL at a planned stop.", valueName: "duration"))
    var stopTimeout = "30s"

    @Option(
        help: .init(
            "How long the running handlers of a program have after a standby has taken over.",
            valueName: "duration"))
    var finishTimeout = "60s"

    @Option(
        help: .init(
            "Replace a program that has more memory than this, such as 2G or 500M, by a standby. It needs an adapter.",
            valueName: "size"))
    var maxMemory: String?

    @Option(
        help: .init(
            """
            File with NAME=VALUE lines, such as .env. It is read again for each start of a program. The environment \
            overrides it.
            """, valueName: "path"))
    var envFile: String?

    @Option(
        help: .init(
            """
            A name that no other running bot has. With it the bot gets the same shard again, at once. With --processes \
            it precedes the names of the processes, instead of the host name. [ROLLCALL_INSTANCE]
            """, valueName: "name"))
    var instance: String?

    @Option(
        help: .init(
            """
            How many shards one process runs, up to \(IdentifyTurn.othersMax + 1). Without --processes, it starts with fewer if \
            no further one becomes free within 15 seconds. [ROLLCALL_SHARDS_PER_PROCESS; default: 1]
            """, valueName: "count"))
    var shards: Int?

    @Flag(
        help: """
            Ask a node with `--failover fast` for a lease of 10 seconds, as --processes does. A program without an adapter is \
            then restarted whenever no beat is accepted for 7 seconds, which a dead coordinator can cause.
            """)
    var shortLease = false

    @Option(
        help: .init(
            """
            The program counts as hung after this long without WATCHDOG=1, once it has sent one. Also the timeout of a \
            health check.
            """, valueName: "duration"))
    var watchdog = "10s"

    @Option(
        help: .init(
            "A URL that answers with 2xx while the program is connected to Discord. It is requested every 2 seconds.",
            valueName: "url"))
    var healthUrl: String?

    @Option(
        help: .init(
            "A shell command that exits with 0 while the program is connected to Discord. It is run every 2 seconds.",
            valueName: "command"))
    var healthCommand: String?

    @Option(
        help: .init(
            """
            Discord's global limit of requests a second, usually 50, to be shared among all processes of the bot. It needs an \
            adapter. With 0, each process assumes that it has them all. [ROLLCALL_REST_LIMIT; default: 0, for `start` 50]
            """, valueName: "count"))
    var restLimit: Int?

    @Argument(parsing: .postTerminator, help: "The program and its arguments, after --.")
    var program: [String] = []

    /// Whether the user has given a number of processes.
    var hasOwnLimit: Bool { maxProcesses != nil || processes.flatMap { Int($0) } != nil }

    /// - Parameter command: for messages.
    func source(named command: String) throws(Failure) -> ProgramSource {
        guard !program.isEmpty || envFile != nil else {
            throw .usage("Name the program after two dashes: `member-agent \(command) -- python bot.py`.")
        }
        return try ProgramSource(program, file: envFile, environment: RunSettings.Host.environment)
    }

    /// - Parameters:
    ///   - usual: stands in for `--processes`.
    ///   - usualCap: stands in for `--max-processes`.
    ///   - usualRestLimit: stands in for `--rest-limit`.
    ///   - usualRestart: stands in for `--restart`.
    ///   - variables: those that name the node and its secret.
    func plan(
        _ source: ProgramSource, otherwise usual: String? = nil, usualCap: Int = 32, usualRestLimit: Int = 0,
        usualRestart: String = "on-failure", _ sidecar: Sidecar, client variables: [String: String]
    ) throws -> ProgramPlan {
        let environment = source.first.environment
        // HTTPS_PROXY and SSL_CERT_FILE of the environment file count for this process too.
        for (name, value) in environment where getenv(name) == nil { setenv(name, value, 0) }
        let variable = TypedText.value(environment["ROLLCALL_SHARDS_PER_PROCESS"] ?? "")
        guard let shards = shards ?? (variable.isEmpty ? 1 : Int(variable)),
            (1...IdentifyTurn.othersMax + 1).contains(shards)
        else {
            let name = self.shards == nil ? "ROLLCALL_SHARDS_PER_PROCESS" : "--shards"
            throw Failure.usage("\(name) must be from 1 to \(IdentifyTurn.othersMax + 1).")
        }
        let typed = TypedText.value(environment["ROLLCALL_REST_LIMIT"] ?? "")
        guard let restLimit = restLimit ?? (typed.isEmpty ? usualRestLimit : Int(typed)),
            restLimit == 0 || RestDemand.limits.contains(restLimit)
        else {
            let name = self.restLimit == nil ? "ROLLCALL_REST_LIMIT" : "--rest-limit"
            throw Failure.usage("\(name) must be from 0 to \(RestDemand.limits.upperBound).")
        }
        let restart = TypedText.value(restart ?? usualRestart).lowercased()
        guard ["on-failure", "always"].contains(restart) else {
            throw Failure.usage("--restart must be on-failure or always.")
        }
        let (limit, check) = (try limit(processes ?? usual, cap: maxProcesses ?? usualCap), try healthCheck())
        guard limit == nil || healthUrl == nil else {
            throw Failure.usage(
                "Several programs cannot share one --health-url. Use --health-command, with $ROLLCALL_PROCESS_INDEX in the port."
            )
        }
        var runner = Runner.Settings(
            shardsMax: shards, wantsShortLease: shortLease,
            watchdog: try Self.span(watchdog, of: "--watchdog"),
            hasHealthCheck: check != nil)
        runner.restartsAlways = restart == "always"
        runner.stopTimeout = try Self.span(stopTimeout, of: "--stop-timeout")
        runner.finishTimeout = try Self.span(finishTimeout, of: "--finish-timeout")
        if let maxMemory {
            guard limit != nil else { throw Failure.usage("--max-memory needs --processes.") }
            guard let size = TypedText.mebibytes(maxMemory) else {
                throw Failure.usage(
                    "--max-memory must be a size with a unit, from 1M to 100T, such as 500M or 1.5G.")
            }
            runner.memoryLimit = size
        }
        let filesAllow = FileLimit.raise()
        guard filesAllow > 0 else {
            throw Failure.failed(
                "Too few open files are allowed to run a program. \(FileLimit.remedy) to 1024.")
        }
        if let limit, limit.count > filesAllow, hasOwnLimit {
            StandardError.write(
                line:
                    "member-agent: Only \(filesAllow) of \(limit.count) processes can run. \(FileLimit.remedy)."
            )
        }
        let client = try sidecar.client(variables).keepingConnections()
        return ProgramPlan(
            source: source, runner: runner, limit: limit, check: check,
            instance: instance ?? environment["ROLLCALL_INSTANCE"].flatMap { $0.isEmpty ? nil : $0 },
            environment: environment, sidecar: sidecar, client: client,
            restLimit: restLimit == 0 ? nil : restLimit,
            filesAllow: filesAllow)
    }

    /// Runs the programs, and ends this process.
    static func run(_ plan: ProgramPlan, node: @escaping @Sendable () -> (any OwnNode)? = { nil })
        async throws -> Never
    {
        ProcessLog.start(LogSettings(format: .text, level: .info))
        for warning in plan.source.warnings { Logger(label: "member-agent").warning("\(warning)") }
        // The guard of a program may end before this process notices it.
        signal(SIGPIPE, SIG_IGN)
        // If it were ignored, as some parents leave it, nobody would learn that a program has ended.
        signal(SIGCHLD, SIG_DFL)
        CallRelay.prepare()
        let code = try await Supervisor.run(plan, beside: node)
        NamedOutput.finish()
        MemberAgent.end(code)
    }

    private static func span(_ text: String, of flag: String) throws(Failure) -> Instant.Span {
        guard let seconds = TypedText.seconds(text), (1...3_600).contains(seconds) else {
            throw .usage("\(flag) must be from 1 to 3600 seconds, such as 30, 30s or 2m.")
        }
        return .seconds(seconds)
    }

    private func limit(_ text: String?, cap: Int) throws(Failure) -> HostShare.Limit? {
        let range = 1...ProcessCeiling.processesMax
        guard range.contains(cap) else {
            throw .usage("--max-processes must be from 1 to \(range.upperBound).")
        }
        guard let text else { return nil }
        if text.lowercased() == "auto" { return .automatic(cap: cap) }
        guard let count = Int(text), range.contains(count) else {
            throw .usage("--processes must be auto, or from 1 to \(range.upperBound).")
        }
        return .fixed(count)
    }

    private func healthCheck() throws -> HealthCheck.Target? {
        if let healthCommand {
            guard healthUrl == nil else {
                throw Failure.usage("Set either --health-url or --health-command, not both.")
            }
            guard !healthCommand.allSatisfy(\.isWhitespace) else {
                throw Failure.usage("--health-command is empty.")
            }
            guard FileAccess.exists("/bin/sh") else { throw Failure.usage("--health-command needs /bin/sh.") }
            return .command(healthCommand)
        }
        guard let healthUrl else { return nil }
        guard let address = WebAddress(healthUrl) else {
            throw Failure.usage("--health-url must be a URL such as http://127.0.0.1:8080/health.")
        }
        let security = address.isSecure ? TransportSecurity(trust: .system) : nil
        return .url { await HealthURL.request(address, security, within: .nanoseconds($0.nanoseconds)) }
    }
}
