import AgentClient
import AgentSettings
import ArgumentParser
import Console
import GossipRuntime

/// The flags that name a running node and its token. Without them, a command finds the node on this host.
struct ClientOptions: ParsableArguments {
    @Option(
        help: .init(
            """
            HTTP address of the node to ask, with https:// before it if it has HTTPS. \
            [ROLLCALL_HTTP; default: the node on this host]
            """,
            valueName: "host:port"))
    var http: String?

    @Option(
        help: .init(
            """
            Viewer token of that node. The node on this host needs none, if you may read its state directory. Flags are \
            visible in the process list: prefer the variable or the file. [ROLLCALL_VIEWER_TOKEN, ROLLCALL_TOKEN, \
            ROLLCALL_READ_TOKEN]
            """, valueName: "secret"))
    var token: String?

    @Option(
        help: .init(
            "File with the viewer token. [ROLLCALL_VIEWER_TOKEN_FILE, ROLLCALL_TOKEN_FILE, ROLLCALL_READ_TOKEN_FILE]",
            valueName: "path"
        ))
    var tokenFile: String?

    @Option(
        help: .init(
            """
            State directory of the node on this host. [ROLLCALL_STATE_DIR; default: /var/lib/rollcall, else the default \
            of `run`]
            """, valueName: "path"))
    var stateDir: String?

    @Option(
        help: .init(
            "The node's environment file. [ROLLCALL_ENV_FILE, ARGUS_FLEET_ENV_FILE]", valueName: "path"))
    var envFile: String?

    func client(environment: [String: String] = RunSettings.Host.environment) throws(Failure) -> NodeClient {
        try NodeSearch.client(reader(environment: environment), environment)
    }

    /// For commands that only root on the node's host may use. The operator's token is not enough.
    func hostClient(environment: [String: String] = RunSettings.Host.environment) throws(Failure)
        -> NodeClient
    {
        let reader = try reader(environment: environment)
        let endpoint = try reader.node(.http)?.endpoint.onThisHost
        guard let local = NodeSearch.localAccess(at: endpoint, reader, environment) else {
            throw .failed(
                "Run this on the host of the node, with sudo. If the node has a --state-dir, give the same one here."
            )
        }
        return NodeClient(local, at: endpoint)
    }

    private func reader(environment: [String: String]) throws(Failure) -> SettingsReader {
        var flags: [Setting: String] = [:]
        flags[.http] = http
        flags[.viewerToken] = token
        flags[.viewerTokenFile] = tokenFile
        flags[.stateDir] = stateDir
        return SettingsReader(
            flags: flags, environment: environment,
            envFile: try EnvFile(flag: envFile, environment: environment))
    }
}

/// The flags of commands that show a table: as JSON, or refreshed.
struct ShowOptions: ParsableArguments {
    @Flag(help: "Print the node's JSON. With --watch: one document per line, every two seconds.")
    var json = false

    @Flag(help: "Refresh the output every two seconds, until Ctrl-C.")
    var watch = false

    /// Prints the answer of a node once, or again and again with `--watch`.
    /// - Parameters:
    ///   - document: fetches the node's JSON, for `--json`.
    ///   - screen: fetches the same data and lays it out.
    func show(
        environment: [String: String] = RunSettings.Host.environment,
        document: () async throws(Failure) -> HTTPResponse,
        screen: @escaping (_ isWatched: Bool) async throws(Failure) -> Screen
    ) async throws(Failure) {
        if json { return try await printDocuments(document) }
        let terminal = Terminal.ofOutput(environment: environment)
        guard watch else { return StandardOutput.write(try await screen(false).text(on: terminal)) }
        guard terminal.columns != nil else {
            throw .usage("--watch needs a terminal. Add --json to use it in a pipe or a file.")
        }
        try await Watch(environment: environment) { () async throws(Failure) in try await screen(true) }.run()
    }

    private func printDocuments(_ document: () async throws(Failure) -> HTTPResponse) async throws(Failure) {
        while true {
            let text = try await document().text
            StandardOutput.write(text.hasSuffix("\n") ? text : text + "\n")
            guard watch else { return }
            do { try await Task.sleep(for: Watch.period) } catch { return }
        }
    }
}
