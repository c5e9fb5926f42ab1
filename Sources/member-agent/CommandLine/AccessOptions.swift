import ArgumentParser

/// The flags of `run` for access to the HTTP APIs: tokens and rate limits.
struct AccessOptions: ParsableArguments {
    @Option(
        help: .init(
            """
            Shared secret of the HTTP APIs; during a rotation several, separated by commas. Flags are visible \
            in the process list: prefer the variable or the file. [ROLLCALL_TOKEN, ARGUS_FLEET_TOKEN]
            """, valueName: "secret"))
    var token: String?

    @Option(
        help: .init("File with the token. [ROLLCALL_TOKEN_FILE, ARGUS_FLEET_TOKEN_FILE]", valueName: "path"))
    var tokenFile: String?

    @Option(
        help: .init(
            "Token for bots only. [ROLLCALL_INGEST_TOKEN, ARGUS_FLEET_INGEST_TOKEN; default: the token]",
            valueName: "secret"))
    var ingestToken: String?

    @Option(
        help: .init(
            "File with the ingest token. [ROLLCALL_INGEST_TOKEN_FILE, ARGUS_FLEET_INGEST_TOKEN_FILE]",
            valueName: "path"))
    var ingestTokenFile: String?

    @Option(
        help: .init(
            "Token for the view and commands, also `drain` and `leave`. [ROLLCALL_VIEWER_TOKEN, ARGUS_FLEET_VIEWER_TOKEN; default: the token]",
            valueName: "secret"))
    var viewerToken: String?

    @Option(
        help: .init(
            "File with the viewer token. [ROLLCALL_VIEWER_TOKEN_FILE, ARGUS_FLEET_VIEWER_TOKEN_FILE]",
            valueName: "path"))
    var viewerTokenFile: String?

    @Option(
        help: .init(
            "Further token for bots: it registers clusters and takes shards, but cannot operate. [ROLLCALL_WORKER_TOKEN]",
            valueName: "secret"))
    var workerToken: String?

    @Option(help: .init("File with the worker token. [ROLLCALL_WORKER_TOKEN_FILE]", valueName: "path"))
    var workerTokenFile: String?

    @Option(
        help: .init(
            "Further token for browsers and Prometheus: it can only read. [ROLLCALL_READ_TOKEN]",
            valueName: "secret"))
    var readToken: String?

    @Option(help: .init("File with the read token. [ROLLCALL_READ_TOKEN_FILE]", valueName: "path"))
    var readTokenFile: String?

    @Option(
        help: .init(
            """
            Registrations per minute and client address; 0 for no limit. \
            [ROLLCALL_REGISTER_LIMIT, ARGUS_FLEET_REGISTER_BURST; default: 60]
            """, valueName: "n"))
    var registerLimit: String?

    @Option(
        help: .init(
            """
            Heartbeats per minute and cluster; 0 for no limit. \
            [ROLLCALL_BEAT_LIMIT, ARGUS_FLEET_HEARTBEAT_BURST; default: 60]
            """, valueName: "n"))
    var beatLimit: String?

    @Option(
        help: .init(
            """
            Reads per minute and client address; 0 for no limit. \
            [ROLLCALL_READ_LIMIT, ARGUS_FLEET_READ_BURST; default: 120]
            """, valueName: "n"))
    var readLimit: String?

    @Option(
        help: .init(
            """
            Origins whose pages may read the APIs, separated by commas. \
            [ROLLCALL_CORS_ORIGINS, ARGUS_FLEET_CORS_ORIGINS; default: none]
            """,
            valueName: "origins"))
    var corsOrigins: String?

    @Option(
        help: .init(
            """
            Host names under which browsers may read this node although it has no token, separated by commas. \
            [ROLLCALL_ALLOWED_HOSTS; default: none]
            """,
            valueName: "names"))
    var allowedHosts: String?

    @Option(
        help: .init(
            """
            Proxies whose X-Forwarded-For names the client, for limits and warnings: addresses or ranges, separated by \
            commas. [ROLLCALL_TRUSTED_PROXY, ARGUS_FLEET_TRUSTED_PROXY; default: none]
            """,
            valueName: "cidr"))
    var trustedProxy: String?

    @Option(
        help: .init(
            """
            Certificate for HTTPS, in PEM, followed by the intermediate ones. A renewed one needs no restart. \
            [ROLLCALL_TLS_CERTIFICATE_FILE; default: plain HTTP]
            """, valueName: "path"))
    var tlsCertificateFile: String?

    @Option(help: .init("Private key of the certificate, in PEM. [ROLLCALL_TLS_KEY_FILE]", valueName: "path"))
    var tlsKeyFile: String?

    @Flag(
        help:
            "Allow a bind beyond loopback without a token or group key. For trials only. [ROLLCALL_INSECURE]"
    )
    var insecure = false

    var values: [Setting: String] {
        var values: [Setting: String] = [:]
        values[.token] = token
        values[.tokenFile] = tokenFile
        values[.ingestToken] = ingestToken
        values[.ingestTokenFile] = ingestTokenFile
        values[.viewerToken] = viewerToken
        values[.viewerTokenFile] = viewerTokenFile
        values[.workerToken] = workerToken
        values[.workerTokenFile] = workerTokenFile
        values[.readToken] = readToken
        values[.readTokenFile] = readTokenFile
        values[.registerLimit] = registerLimit
        values[.beatLimit] = beatLimit
        values[.readLimit] = readLimit
        values[.corsOrigins] = corsOrigins
        values[.allowedHosts] = allowedHosts
        values[.trustedProxy] = trustedProxy
        values[.tlsCertificateFile] = tlsCertificateFile
        values[.tlsKeyFile] = tlsKeyFile
        if insecure { values[.insecure] = "true" }
        return values
    }
}
