import Console
import Logging
import Membership
import Sharding
import ViewerHTTP

/// The settings of `run`. Flags, help, variables and the keys of the configuration file follow from these declarations, and
/// docs/reference/settings.md is tested against them.
package enum Setting: String, CaseIterable, Sendable {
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
    case ownerOnly = "owner-only"
    case insecure

    package var declaration: Declaration {
        switch self {
        case .name:
            .init(.node, .text("name"), "Name of this node, unique in the mesh.", otherwise: "the host name")
        case .gossip:
            .init(
                .node, .text("host:port", default: "127.0.0.1:9189"),
                "Address to bind for UDP, and for the TCP of calls; IPv6 in brackets.")
        case .advertise:
            .init(
                .node, .text("host:port"), "Address at which other nodes reach this one.",
                otherwise: "the bound address")
        case .http:
            .init(
                .node, .text("host:port", default: "127.0.0.1:9190"),
                """
                HTTP address to bind; port 0 picks a free port and logs it. Without it, ARGUS_FLEET_HOST and \
                ARGUS_FLEET_PORT count.
                """)
        case .join:
            .init(
                .node, .list("host:port"),
                """
                Gossip addresses of some nodes of the mesh, the same list on all hosts. Repeat the flag, or use commas. \
                In a new mesh, the first of these hosts chooses the voters, and the others wait for it. Host names are \
                resolved again at each try.
                """)
        case .bootstrapExpect:
            .init(
                .node, .integer(nil, 0...1_000),
                """
                For a new mesh, instead of the first host of --join: choose the first voters, which decide numbers and \
                shards, once this many nodes have met. Set the same number on all of them.
                """, otherwise: "1 without --join")
        case .lineage:
            .init(
                .node, .text("id"),
                """
                The only mesh that a new node joins, by its lineage. Without it, the node joins the first mesh that it \
                meets. `init` sets it, and GET /v1/status shows it.
                """)
        case .noVote:
            .init(.node, .toggle(), "Never make this node a voter. For nodes that come and go with the load.")
        case .groupKey: .init(.node, .withoutFlag, isReloadable: true)
        case .groupKeyFile:
            .init(
                .node, .path,
                """
                File with the group key, the secret that all nodes of a mesh share (see `keygen`). It may hold several \
                keys, one per line: the first encrypts, all decrypt.
                """, otherwise: "gossip.key in the state directory, created if gossip binds to loopback",
                isReloadable: true)
        case .stateDir:
            .init(
                .node, .path,
                "Directory for the node's key and all that it must remember. One process at a time can use it.",
                otherwise:
                    "beside ARGUS_FLEET_STATE, else $XDG_STATE_HOME/rollcall, else ~/.local/state/rollcall")
        case .region:
            .init(
                .node, .text("region", default: "default"), "Region of this node.", alias: "ARGUS_FLEET_GROUP"
            )
        case .mainRegion:
            .init(
                .node, .text("region"),
                "With two regions, the one that gets the majority of the voters. Its bots outlive the loss of the other."
            )
        case .profile:
            .init(
                .node, .choice(default: RunSettings.Profile.lan), "Network between the nodes, for the timing."
            )
        case .token:
            .init(
                .access, .text("secret"),
                """
                Shared secret of the HTTP APIs; during a rotation several, separated by commas. Flags are visible in the \
                process list: prefer the variable or the file.
                """, alias: "ARGUS_FLEET_TOKEN", isReloadable: true)
        case .tokenFile:
            .init(.access, .path, "File with the token.", alias: "ARGUS_FLEET_TOKEN_FILE", isReloadable: true)
        case .ingestToken:
            .init(
                .access, .text("secret"), "Token for bots only.", otherwise: "the token",
                alias: "ARGUS_FLEET_INGEST_TOKEN", isReloadable: true)
        case .ingestTokenFile:
            .init(
                .access, .path, "File with the ingest token.", alias: "ARGUS_FLEET_INGEST_TOKEN_FILE",
                isReloadable: true)
        case .viewerToken:
            .init(
                .access, .text("secret"), "Token for the view and commands, also `drain` and `leave`.",
                otherwise: "the token", alias: "ARGUS_FLEET_VIEWER_TOKEN", isReloadable: true)
        case .viewerTokenFile:
            .init(
                .access, .path, "File with the viewer token.", alias: "ARGUS_FLEET_VIEWER_TOKEN_FILE",
                isReloadable: true)
        case .workerToken:
            .init(
                .access, .text("secret"),
                "Further token for bots: it registers clusters and takes shards, but cannot operate.",
                isReloadable: true)
        case .workerTokenFile: .init(.access, .path, "File with the worker token.", isReloadable: true)
        case .readToken:
            .init(
                .access, .text("secret"), "Further token for browsers and Prometheus: it can only read.",
                isReloadable: true)
        case .readTokenFile: .init(.access, .path, "File with the read token.", isReloadable: true)
        case .heartbeatInterval:
            .init(
                .clusters, .seconds(\.roster.heartbeatInterval, 0.1...86_400),
                "Seconds between two heartbeats.", alias: "ARGUS_FLEET_HEARTBEAT_INTERVAL")
        case .ttlFactor:
            .init(
                .clusters, .number(\.roster.ttlFactor, 1...1_000),
                "A cluster is down after this many intervals without a heartbeat.",
                alias: "ARGUS_FLEET_TTL_FACTOR")
        case .registerLimit:
            .init(
                .access, .integer(\.http.registerLimit, 0...1_000_000),
                "Registrations per minute and client address; 0 for no limit.",
                alias: "ARGUS_FLEET_REGISTER_BURST")
        case .beatLimit:
            .init(
                .access, .integer(\.http.beatLimit, 0...1_000_000),
                "Heartbeats per minute and cluster; 0 for no limit.", alias: "ARGUS_FLEET_HEARTBEAT_BURST")
        case .readLimit:
            .init(
                .access, .integer(\.http.readLimit, 0...1_000_000),
                "Reads per minute and client address; 0 for no limit.", alias: "ARGUS_FLEET_READ_BURST")
        case .maxClusters:
            .init(
                .clusters, .integer(\.roster.clustersMax, 0...20_000),
                "Largest number of clusters; more get 403. Those that are down for an hour do not count. 0 for no limit.",
                alias: "ARGUS_FLEET_MAX_CLUSTERS")
        case .retentionDays:
            .init(
                .clusters, .integer(\.roster.retentionDays, 0...36_500),
                "Forget a cluster that is down for this many days. Its number stays reserved. 0 to keep it for ever.",
                alias: "ARGUS_FLEET_RETENTION_DAYS")
        case .requireLease:
            .init(
                .clusters, .toggle(\.roster.requireLease),
                "Accept a known identity only with the lease from its registration.",
                alias: "ARGUS_FLEET_REQUIRE_LEASE")
        case .rollbackWindow:
            .init(
                .node, .seconds(\.roster.rollbackWindow, 0...2_592_000),
                "How long nodes can go back to the previous release after the last one was upgraded.")
        case .corsOrigins:
            .init(
                .access, .text("origins"), "Origins whose pages may read the APIs, separated by commas.",
                otherwise: "none", alias: "ARGUS_FLEET_CORS_ORIGINS")
        case .allowedHosts:
            .init(
                .access, .text("names"),
                "Host names under which browsers may read this node although it has no token, separated by commas.",
                otherwise: "none")
        case .trustedProxy:
            .init(
                .access, .text("cidr"),
                """
                Proxies whose X-Forwarded-For names the client, for limits and warnings: addresses or ranges, separated \
                by commas.
                """, otherwise: "none", alias: "ARGUS_FLEET_TRUSTED_PROXY")
        case .tlsCertificateFile:
            .init(
                .access, .path,
                "Certificate for HTTPS, in PEM, followed by the intermediate ones. A renewed one needs no restart.",
                otherwise: "plain HTTP", isReloadable: true)
        case .tlsKeyFile: .init(.access, .path, "Private key of the certificate, in PEM.", isReloadable: true)
        case .shardSecret:
            .init(
                .shards, .text("secret"),
                """
                Secret that bots send to get a shard; during a rotation several, separated by commas. Flags are visible \
                in the process list: prefer the variable or the file.
                """, otherwise: "the token", alias: "SECRET_KEY", isReloadable: true)
        case .shardSecretFile:
            .init(.shards, .path, "File with the shard secret.", alias: "SECRET_KEY_FILE", isReloadable: true)
        case .applications:
            .init(
                .shards, .list("name=secret"),
                """
                Another Discord application with its own shard pool, and the secret of its bots. For several, repeat the \
                flag or use commas. Set the same on all nodes.
                """, isReloadable: true)
        case .applicationsFile:
            .init(
                .shards, .path, "File with such applications, one NAME=SECRET per line.", isReloadable: true)
        case .maxSeconds:
            // A shorter lease could end while its session moves to another node. With a longer one the shards of a dead host
            // would be offline for more than an hour.
            .init(
                .shards, .seconds(\.roster.shardTerms.promise, 5...3_600),
                "How long a bot may keep running a shard after its last accepted beat. Set the same on all nodes.",
                alias: "MAX_SECONDS")
        case .leaseGrace:
            // A bot needs at least a second to close its connection, measured by its own clock.
            .init(
                .shards, .seconds(\.roster.shardTerms.grace, 1...600),
                "Wait after the end of a session before another bot can get its shard. Set the same on all nodes."
            )
        case .failover:
            .init(
                .shards, .choice(default: ShardSettings.FailoverMode.standard),
                """
                With fast, bots that ask for it get leases of 10 seconds, so a spare replaces a dead host within 20 \
                seconds.
                """)
        case .lifelineSocket:
            .init(
                .shards, .path,
                """
                Unix socket by which the node learns at once that a bot has died. Only needed if bots have another \
                network namespace: mount its directory at the same path there.
                """, otherwise: "an abstract socket")
        case .withoutMajority:
            .init(
                .shards, .choice(default: ShardSettings.WithoutMajority.stop),
                """
                What bots do while no majority of the voters is in reach: "stop"; "witness" runs on until Discord shows that another \
                host has taken over; "run" goes on at the risk that two run one shard. Set the same on all nodes.
                """)
        case .maxShards:
            .init(
                .shards, .perApplication(1...PoolSize.shardsMax),
                "Number of shards in the pool; NAME=N for another application.",
                otherwise: "what Discord says", alias: "MAX_SHARDS")
        case .maxConcurrency:
            .init(
                .shards, .perApplication(1...PoolSize.bucketsMax),
                "Number of shards that may identify at the same time; NAME=N for another application.",
                otherwise: "what Discord says, else 1")
        case .growTo:
            .init(
                .shards, .perApplication(1...PoolSize.shardsMax),
                """
                Let the pool grow by itself when Discord recommends more shards, a shard is over 80 % full, or the event \
                loops of the bots are slow. It never grows beyond this number of shards; \
                NAME=N for another application.
                """, otherwise: "only `resize` changes it")
        case .growHours:
            .init(
                .shards, .text("hours"),
                "When pools may grow by themselves, as hours by UTC: 22-4 is from 22:00 until 4:00.",
                otherwise: "always")
        case .moveAfter:
            .init(
                .shards, .seconds(\.roster.moveAfter, 0...86_400),
                "Start a replacement for a bot that has been disconnected or hung for this long. 0 for never."
            )
        case .identifiesPerDay:
            .init(
                .shards, .perApplication(ShardApplication.identifiesRange),
                "Discord's daily limit of identifies, if no node has the bot token; NAME=N for another application.",
                otherwise: "1000, more for large pools")
        case .protectStatus:
            .init(.shards, .toggle(\.http.protectsStatus), "Require a shard secret for /status too.")
        case .botToken: .init(.shards, .withoutFlag, alias: "BOT_TOKEN")
        case .botTokenFile:
            .init(
                .shards, .path,
                """
                File with the bot token. A node uses it to ask Discord for the number of shards and the identify limits. \
                For another application, set BOT_TOKEN_NAME or BOT_TOKEN_NAME_FILE.
                """, alias: "BOT_TOKEN_FILE")
        case .discordURL:
            .init(
                .shards, .text("url", default: "\(WebAddress.discord)\(WebAddress.discord.path)"),
                "URL of Discord's API, or of a proxy.")
        case .discordWebhook: .init(.webhooks, .withoutFlag, alias: "WEBHOOK_URL")
        case .discordWebhookFile:
            .init(
                .webhooks, .path,
                """
                File with the URL of a Discord webhook. It is told when bots are down or something else is wrong, and \
                when it is over. Set this on two nodes or more: one of them sends.
                """, alias: "WEBHOOK_URL_FILE")
        case .webhookContent:
            .init(
                .webhooks, .text("text"),
                """
                Template of these messages. {news}: what happened; {node}: the sending node; {link}: its view. Without \
                {news}, the news follow the text.
                """, otherwise: "{news} and {link}", alias: "WEBHOOK_CONTENT")
        case .webhookURL:
            .init(
                .webhooks, .text("url"),
                "URL that gets the same as JSON. Flags are visible in the process list: prefer the variable or the file."
            )
        case .webhookURLFile: .init(.webhooks, .path, "File with this URL.")
        case .prometheusURL:
            .init(
                .prometheus, .text("url"),
                """
                Prometheus that scrapes the bots. It supplies the values of the view, and heartbeats fill the gaps. Set \
                this on two nodes or more: one of them asks.
                """, alias: "ARGUS_FLEET_PROMETHEUS_URL")
        case .prometheusBasicFile: .init(.prometheus, .path, "File with USER:PASSWORD for it.")
        case .prometheusBearerFile: .init(.prometheus, .path, "File with a bearer token for it.")
        case .prometheusCAFile:
            .init(.prometheus, .path, "File with the root certificate of its HTTPS, in PEM.")
        case .prometheusHeadersFile:
            .init(
                .prometheus, .path,
                "File with more headers for it, a NAME: VALUE on each line, such as Mimir's X-Scope-OrgID.")
        case .prometheusSelector:
            .init(
                .prometheus, .text("matchers"),
                """
                Label matchers that select the bots of this mesh there, such as namespace="production".
                """)
        case .prometheusClusterLabel:
            .init(
                .prometheus, .text("label", default: PrometheusSeries.usualLabel),
                "The label that has each bot's identity there.")
        case .namespace:
            .init(
                .clusters, .text("namespace", default: ModuleSettings.defaults.http.namespace),
                "Prefix of metric names in snapshots.", alias: "ARGUS_NAMESPACE")
        case .logFormat:
            .init(
                .clusters, .choice(default: LogSettings.Format.text), "Format of the log on standard error.",
                alias: "ARGUS_FLEET_LOG_FORMAT")
        case .logLevel: .init(.clusters, .choice(default: Logger.Level.info), "Log level.")
        case .ownerOnly:
            .init(
                .access, .toggle(\.http.isOwnerOnly),
                "On Linux, serve HTTP only to this user and to root, on this host. `start` sets it unless there is a token."
            )
        case .insecure:
            .init(
                .access, .toggle(),
                "Allow a bind beyond loopback without a token or group key. For trials only.")
        }
    }
}
