/// The settings of `run`, with their flags, environment variables and keys in the configuration file
/// (`member-agent run --help`).
enum Setting: String, CaseIterable, Sendable {
    case name
    case gossip
    case advertise
    case http
    case join
    case bootstrapExpect = "bootstrap-expect"
    case lineage
    case noVote = "no-vote"
    case groupKey = "group-key"
    case groupKeyFile = "group-key-file"
    case stateDir = "state-dir"
    case region
    case mainRegion = "main-region"
    case profile
    case token
    case tokenFile = "token-file"
    case ingestToken = "ingest-token"
    case ingestTokenFile = "ingest-token-file"
    case viewerToken = "viewer-token"
    case viewerTokenFile = "viewer-token-file"
    case workerToken = "worker-token"
    case workerTokenFile = "worker-token-file"
    case readToken = "read-token"
    case readTokenFile = "read-token-file"
    case heartbeatInterval = "heartbeat-interval"
    case ttlFactor = "ttl-factor"
    case registerLimit = "register-limit"
    case beatLimit = "beat-limit"
    case readLimit = "read-limit"
    case maxClusters = "max-clusters"
    case retentionDays = "retention-days"
    case requireLease = "require-lease"
    case rollbackWindow = "rollback-window"
    case corsOrigins = "cors-origins"
    case allowedHosts = "allowed-hosts"
    case trustedProxy = "trusted-proxy"
    case tlsCertificateFile = "tls-certificate-file"
    case tlsKeyFile = "tls-key-file"
    case shardSecret = "shard-secret"
    case shardSecretFile = "shard-secret-file"
    case applications
    case applicationsFile = "applications-file"
    case maxSeconds = "max-seconds"
    case leaseGrace = "lease-grace"
    case failover
    case lifelineSocket = "lifeline-socket"
    case withoutMajority = "without-majority"
    case maxShards = "max-shards"
    case maxConcurrency = "max-concurrency"
    case growTo = "grow-to"
    case growHours = "grow-hours"
    case moveAfter = "move-after"
    case identifiesPerDay = "identifies-per-day"
    case protectStatus = "protect-status"
    case botToken = "bot-token"
    case botTokenFile = "bot-token-file"
    case discordURL = "discord-url"
    case discordWebhook = "discord-webhook-url"
    case discordWebhookFile = "discord-webhook-url-file"
    case webhookContent = "webhook-content"
    case webhookURL = "webhook-url"
    case webhookURLFile = "webhook-url-file"
    case prometheusURL = "prometheus-url"
    case prometheusBasicFile = "prometheus-basic-file"
    case prometheusBearerFile = "prometheus-bearer-file"
    case prometheusCAFile = "prometheus-ca-file"
    case prometheusHeadersFile = "prometheus-headers-file"
    case prometheusSelector = "prometheus-selector"
    case prometheusClusterLabel = "prometheus-cluster-label"
    case namespace
    case logFormat = "log-format"
    case logLevel = "log-level"
    case insecure

    /// The flag as it is typed on the command line.
    var flag: String { self == .applications ? "--application" : "--" + rawValue }

    /// Whether there is a flag. Some secrets have none, since flags are visible in the process list.
    var hasFlag: Bool {
        switch self {
        case .groupKey, .botToken, .discordWebhook: false
        default: true
        }
    }

    /// Whether the flag takes no value.
    var isSwitch: Bool { [.noVote, .requireLease, .protectStatus, .insecure].contains(self) }

    /// The flag, or the key in the configuration file if there is no flag.
    var title: String { hasFlag ? flag : key }

    /// Whether the value is the path of a file that holds the actual value.
    var namesFile: Bool { rawValue.hasSuffix("-file") }

    /// Whether a running node takes a new value when it reads its settings again. All others need a restart.
    var isReloadable: Bool {
        switch self {
        case .token, .tokenFile, .ingestToken, .ingestTokenFile, .viewerToken, .viewerTokenFile, .shardSecret,
            .shardSecretFile, .applications, .applicationsFile, .groupKey, .groupKeyFile, .tlsCertificateFile,
            .tlsKeyFile, .workerToken, .workerTokenFile, .readToken, .readTokenFile:
            true
        default: false
        }
    }

    /// The key in the configuration file.
    var key: String {
        String(
            decoding: rawValue.utf8.map { $0 == UInt8(ascii: "-") ? UInt8(ascii: "_") : $0 }, as: UTF8.self)
    }

    /// The environment variables; the first that is set wins.
    var variables: [String] { ["ROLLCALL_" + key.uppercased()] + inherited }

    /// The names that Argus and shardman use, so that their users can keep their environment.
    private var inherited: [String] {
        switch self {
        case .region: ["ARGUS_FLEET_GROUP"]
        case .token: ["ARGUS_FLEET_TOKEN"]
        case .tokenFile: ["ARGUS_FLEET_TOKEN_FILE"]
        case .ingestToken: ["ARGUS_FLEET_INGEST_TOKEN"]
        case .ingestTokenFile: ["ARGUS_FLEET_INGEST_TOKEN_FILE"]
        case .viewerToken: ["ARGUS_FLEET_VIEWER_TOKEN"]
        case .viewerTokenFile: ["ARGUS_FLEET_VIEWER_TOKEN_FILE"]
        case .heartbeatInterval: ["ARGUS_FLEET_HEARTBEAT_INTERVAL"]
        case .ttlFactor: ["ARGUS_FLEET_TTL_FACTOR"]
        case .registerLimit: ["ARGUS_FLEET_REGISTER_BURST"]
        case .beatLimit: ["ARGUS_FLEET_HEARTBEAT_BURST"]
        case .readLimit: ["ARGUS_FLEET_READ_BURST"]
        case .maxClusters: ["ARGUS_FLEET_MAX_CLUSTERS"]
        case .retentionDays: ["ARGUS_FLEET_RETENTION_DAYS"]
        case .requireLease: ["ARGUS_FLEET_REQUIRE_LEASE"]
        case .corsOrigins: ["ARGUS_FLEET_CORS_ORIGINS"]
        case .trustedProxy: ["ARGUS_FLEET_TRUSTED_PROXY"]
        case .namespace: ["ARGUS_NAMESPACE"]
        case .logFormat: ["ARGUS_FLEET_LOG_FORMAT"]
        case .shardSecret: ["SECRET_KEY"]
        case .shardSecretFile: ["SECRET_KEY_FILE"]
        case .maxSeconds: ["MAX_SECONDS"]
        case .maxShards: ["MAX_SHARDS"]
        case .botToken: ["BOT_TOKEN"]
        case .botTokenFile: ["BOT_TOKEN_FILE"]
        case .discordWebhook: ["WEBHOOK_URL"]
        case .discordWebhookFile: ["WEBHOOK_URL_FILE"]
        case .prometheusURL: ["ARGUS_FLEET_PROMETHEUS_URL"]
        case .webhookContent: ["WEBHOOK_CONTENT"]
        default: []
        }
    }
}
