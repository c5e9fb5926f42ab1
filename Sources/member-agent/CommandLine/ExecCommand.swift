import ArgumentParser
import GossipCore
import GossipRuntime
import Logging
import Membership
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

struct ExecCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "exec",
        abstract: "Run a bot on the shards that it gets, and stop it before another bot may run them.",
        usage: "member-agent exec [<options>] -- <program> [<arguments> ...]",
        discussion: """
            The program finds its shard in SHARD_ID, SHARD_COUNT and SHARDS. It must identify with Discord within 3 \
            seconds of its start. Before each later identify it must run `member-agent identify`, or exit.

            With --shards, SHARDS has several shards, such as [0,1,2], and SHARD_ID is missing. The program must identify \
            them one after the other, 5 to 6 seconds apart.

            The program can report its connection to Discord on NOTIFY_SOCKET (see `member-agent notify --help`), or \
            through a health check. Then a shard that stays disconnected or hung goes to a spare.

            If it ends with another code than 0, it is started again after a pause, but not after ten failures in a \
            row. If its shard is lost, it gets \
            SIGTERM, and SIGKILL 5 seconds later, together with all processes that it has started. Then it is started on the \
            next shard.

            SIGTERM, SIGINT and SIGQUIT end the program and this command, which returns the program's exit code. \
            SIGHUP, SIGUSR1 and SIGUSR2 are passed on.
            """)

    @Option(
        help: .init(
            """
            HTTP address of the node to ask, with https:// before it if it has HTTPS. \
            Of several, separated by commas, the first that works is used. \
            [ROLLCALL_URL, ROLLCALL_HTTP; default: the node on this host]
            """,
            valueName: "host:port"))
    var http: String?

    @Option(
        help: .init(
            """
            File with the shard secret of the nodes. [ROLLCALL_SHARD_SECRET_FILE, SECRET_KEY_FILE, or the secret itself \
            in ROLLCALL_SHARD_SECRET or SECRET_KEY; default: the nodes' token, in ROLLCALL_TOKEN_FILE or ROLLCALL_TOKEN]
            """, valueName: "path"))
    var shardSecretFile: String?

    @Option(
        help: .init(
            """
            A name that no other running bot has. With it the bot gets the same shard again, at once. \
            [ROLLCALL_INSTANCE]
            """, valueName: "name"))
    var instance: String?

    @Option(
        help: .init(
            """
            How many shards one process runs, up to \(IdentifyTurn.othersMax + 1). It starts with fewer if no further one \
            becomes free within 15 seconds. [ROLLCALL_SHARDS_PER_PROCESS; default: 1]
            """, valueName: "count"))
    var shards: Int?

    @Flag(
        help: """
            Ask a node with `--failover fast` for a lease of 10 seconds. The program is then restarted whenever no beat is \
            accepted for 7 seconds, which a dead coordinator can cause.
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

    @Argument(parsing: .postTerminator, help: "The program and its arguments, after --.")
    var program: [String] = []

    func run() async throws {
        guard !program.isEmpty else {
            throw Failure.usage("Name the program after two dashes: `member-agent exec -- python bot.py`.")
        }
        let environment = RunSettings.Host.environment
        let variable = TypedText.value(environment["ROLLCALL_SHARDS_PER_PROCESS"] ?? "")
        guard let shards = shards ?? (variable.isEmpty ? 1 : Int(variable)),
            (1...IdentifyTurn.othersMax + 1).contains(shards)
        else {
            let name = self.shards == nil ? "ROLLCALL_SHARDS_PER_PROCESS" : "--shards"
            throw Failure.usage("\(name) must be from 1 to \(IdentifyTurn.othersMax + 1).")
        }
        guard (1...3_600).contains(watchdog) else {
            throw Failure.usage("--watchdog must be from 1 to 3600 seconds.")
        }
        let check = try healthCheck()
        let sidecar = Sidecar(http: http, shardSecretFile: shardSecretFile)
        var client = try sidecar.client(
            environment,
            instance: instance ?? environment["ROLLCALL_INSTANCE"].flatMap { $0.isEmpty ? nil : $0 })
        (client.wantsShortLease, client.lifelines) = (shortLease, Lifelines())
        client.cluster = ["ARGUS_FLEET_ID", "ARGUS_CLUSTER_ID"].lazy.compactMap { environment[$0] }
            .first { !$0.isEmpty && $0 == TerminalText.printable($0) }
        ProcessLog.start(LogSettings(format: .text, level: .info))
        // The guard of the program may end before this process notices it.
        signal(SIGPIPE, SIG_IGN)
        // If it were ignored, as some parents leave it, nobody would learn that the program has ended.
        signal(SIGCHLD, SIG_DFL)
        let program = ShardProgram(
            command: program, shardsMax: shards, watchdog: .seconds(watchdog), check: check,
            environment: environment, sidecar: sidecar, client: client, log: Logger(label: "member-agent"))
        MemberAgent.end(await program.run())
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
        return .url(address, address.isSecure ? try TransportSecurity(trust: .default) : nil)
    }
}
