import ArgumentParser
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
        try Self.client(reader(environment: environment), environment)
    }

    /// For commands that only root on the node's host may use. The operator's token is not enough.
    func hostClient(environment: [String: String] = RunSettings.Host.environment) throws(Failure)
        -> NodeClient
    {
        let reader = try reader(environment: environment)
        let endpoint = try reader.node(.http)?.endpoint.onThisHost
        guard let local = Self.localAccess(at: endpoint, reader, environment) else {
            throw .failed("Run this on the host of the node, with sudo.")
        }
        return NodeClient(local, at: endpoint)
    }

    static func client(
        _ reader: SettingsReader, _ environment: [String: String]
    ) throws(Failure) -> NodeClient {
        let asked = try reader.node(.http)
        // ROLLCALL_HTTP also tells the node where to bind, and that may be a wildcard address.
        let endpoint = asked?.endpoint.onThisHost
        let access = try AccessSettings(reader)
        let token = access.viewerTokens.first
        var client =
            localAccess(at: endpoint, reader, environment).map { NodeClient($0, at: endpoint, token: token) }
            ?? NodeClient(
                endpoint: endpoint ?? .default(of: .http),
                token: token ?? access.readTokens.first,
                security: asked?.isSecure ?? false ? .checked : .none)
        client.verbatimTokens = reader.verbatimTokens
        return client
    }

    /// - Returns: nil if there is no such node on this host, or this user may not read its state directory.
    static func localAccess(
        at endpoint: Endpoint?, _ reader: SettingsReader, _ environment: [String: String]
    ) -> LocalAccess? {
        stateDirectories(reader, environment).flatMap(LocalAccess.all)
            .first { endpoint.map($0.isAnswered) ?? true }
    }

    /// Where the node on this host may keep its state: the directory that is set, else that of the service and that of this user.
    private static func stateDirectories(_ reader: SettingsReader, _ environment: [String: String])
        -> [String]
    {
        let named = reader[.stateDir]?.text
        let usual = named ?? RunSettings.Host.current(environment: environment).stateDirectory
        let besideArgus = ArgusSettings(reader).stateDirectory(otherwise: usual)
        return [besideArgus, named == nil ? "/var/lib/rollcall" : nil, usual].compactMap(\.self)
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
