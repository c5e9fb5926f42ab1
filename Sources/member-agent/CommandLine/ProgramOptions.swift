import ArgumentParser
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
    private static let processesMax = 256

    @Option(
        help: .init(
            """
            Run up to this many programs, each for one cluster of --shards shards. With auto, twice this host's even share \
            of the pool, which leaves room for failovers and standbys.
            """, valueName: "count|auto"))
    var processes: String?

    @Option(help: .init("The most programs that `--processes auto` runs.", valueName: "count"))
    var maxProcesses = 32

    @Option(
        help: .init(
            "on-failure, or always to start a program again that ends with 0.", valueName: "when"))
    var restart = "on-failure"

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
            """, valueName: "seconds"))
    var watchdog = 10.0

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

    /// - Parameters:
    ///   - command: for messages.
    ///   - usual: stands in for `--processes`.
    ///   - usualRestLimit: stands in for `--rest-limit`.
    ///   - variables: those that name the node and its secret.
    func plan(
        named command: String, otherwise usual: String? = nil, usualRestLimit: Int = 0, _ sidecar: Sidecar,
        _ environment: [String: String],
        client variables: [String: String]
    ) throws -> ProgramPlan {
        guard !program.isEmpty else {
            throw Failure.usage(
                "Name the program after two dashes: `member-agent \(command) -- python bot.py`.")
        }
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
        guard (1...3_600).contains(watchdog) else {
            throw Failure.usage("--watchdog must be from 1 to 3600 seconds.")
        }
        guard ["on-failure", "always"].contains(restart) else {
            throw Failure.usage("--restart must be on-failure or always.")
        }
        let (limit, check) = (try limit(processes ?? usual), try healthCheck())
        guard limit == nil || healthUrl == nil else {
            throw Failure.usage(
                "Several programs cannot share one --health-url. Use --health-command, with $ROLLCALL_PROCESS_INDEX in the port."
            )
        }
        var runner = Runner.Settings(
            shardsMax: shards, wantsShortLease: shortLease, watchdog: .seconds(watchdog),
            hasHealthCheck: check != nil)
        runner.restartsAlways = restart == "always"
        let client = try sidecar.client(variables).keepingConnections()
        return ProgramPlan(
            command: program, runner: runner, limit: limit, check: check,
            instance: instance ?? environment["ROLLCALL_INSTANCE"].flatMap { $0.isEmpty ? nil : $0 },
            environment: environment, sidecar: sidecar, client: client,
            restLimit: restLimit == 0 ? nil : restLimit, counter: CountReader(environment))
    }

    /// Runs the programs, and ends this process.
    static func run(_ plan: ProgramPlan, node: @escaping @Sendable () -> (any OwnNode)? = { nil })
        async throws -> Never
    {
        ProcessLog.start(LogSettings(format: .text, level: .info))
        // The guard of a program may end before this process notices it.
        signal(SIGPIPE, SIG_IGN)
        // If it were ignored, as some parents leave it, nobody would learn that a program has ended.
        signal(SIGCHLD, SIG_DFL)
        let code = try await Supervisor.run(plan, beside: node)
        NamedOutput.finish()
        MemberAgent.end(code)
    }

    private func limit(_ text: String?) throws(Failure) -> HostShare.Limit? {
        let range = 1...Self.processesMax
        guard range.contains(maxProcesses) else {
            throw .usage("--max-processes must be from 1 to \(range.upperBound).")
        }
        guard let text else { return nil }
        if text == "auto" { return .automatic(cap: maxProcesses) }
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
        let security = address.isSecure ? TransportSecurity(trust: .default) : nil
        return .url { await HealthURL.request(address, security, within: .nanoseconds($0.nanoseconds)) }
    }
}
