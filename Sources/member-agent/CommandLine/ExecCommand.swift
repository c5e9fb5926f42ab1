import AgentExec
import ArgumentParser
import Console
import GossipRuntime
import ShardRunner

struct ExecCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "exec",
        abstract: "Run a bot on the shards that it gets, and stop it before another bot may run them.",
        usage: "member-agent exec [<options>] -- <program> [<arguments> ...]",
        discussion: """
            The program finds its shard in SHARD_ID, SHARD_COUNT and SHARDS. With --processes, several programs run, each with \
            its ROLLCALL_PROCESS_NAME and ROLLCALL_PROCESS_INDEX.

            An adapter for the bot's library takes care of the next three paragraphs. Without one, the program must identify \
            with Discord within 3 seconds of its start. Before each later identify it must run `member-agent identify`, or exit.

            With --shards, SHARDS has several shards, such as [0,1,2], and SHARD_ID is missing. The program must identify \
            them one after the other, 5 to 6 seconds apart.

            The program can report its connection to Discord on NOTIFY_SOCKET (see `member-agent notify --help`), or \
            through a health check. Then a shard that stays disconnected or hung goes to a spare.

            If it ends with another code than 0, it is started again after a pause, but not after ten failures in a \
            row. With --restart always, a bot that has once run is restarted for ever, with a back-off of up to 30 seconds. \
            A bot that has never run then ends this command after three failures.

            If its shard is lost, it gets SIGTERM, and SIGKILL 5 seconds later, together with all processes that it has \
            started. Then it is started on the next shard. A planned stop allows --stop-timeout.

            SIGTERM, SIGINT and SIGQUIT end the program and this command, which returns the program's exit code. \
            SIGUSR1 and SIGUSR2 are passed on. In a terminal, SIGHUP acts as Ctrl-C; \
            otherwise it is passed on too, except under nohup.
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
            Answer GET /readyz at this address, such as [::]:9188: with 200 while this host can take clusters, and its own \
            are connected. A host that gets no cluster first tries the program as a standby. It needs --processes.
            """, valueName: "host:port"))
    var readyHttp: String?

    @OptionGroup var options: ProgramOptions

    func run() async throws { try await run(options.source(named: "exec")) }

    func run(_ source: ProgramSource) async throws {
        let sidecar = Sidecar(http: http, shardSecretFile: shardSecretFile)
        var plan = try options.plan(source, sidecar, client: source.first.environment)
        if let readyHttp {
            guard plan.limit != nil else { throw Failure.usage("--ready-http needs --processes.") }
            guard let endpoint = Endpoint(TypedText.value(readyHttp)), endpoint.port != 0 else {
                throw Failure.usage(
                    "--ready-http must be an address with a port, such as 127.0.0.1:9188 or [::]:9188.")
            }
            plan.onReadiness = try await ReadinessServer(at: endpoint).show
        }
        try await ProgramOptions.run(plan)
    }
}
