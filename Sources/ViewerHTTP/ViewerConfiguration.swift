import Membership
package import Sharding

/// The settings of the HTTP server (`member-agent run --help`).
package struct ViewerConfiguration: Sendable {
    /// The host name or IP address to bind.
    package var host: String
    /// 0 lets the system choose; `onListening` of `ViewerServer` gets the actual port.
    package var port: Int
    /// The tokens for `/fleet/...`; several during a rotation. Without any, these routes are open.
    package var ingestTokens: [String]
    /// The tokens for everything else; several during a rotation. Without any, these routes are open.
    package var viewerTokens: [String]
    /// Further tokens for the routes that only read.
    package var readTokens: [String] = []
    /// The token for `Permission.host`.
    package var hostToken = ""
    /// The secrets for `/connect`, `/beat` and the other routes of bots, each with its application; several for one
    /// application during a rotation. Without any, every secret stands for the default application.
    package var shardSecrets: [(secret: String, application: ApplicationID)] = []
    /// Whether only this user and root may connect.
    package var isOwnerOnly = false
    /// Whether `/status` requires a secret.
    package var protectsStatus = false
    /// Whether bots run on while no majority of the voters is in reach, for `/v1/status`.
    package var runsWithoutMajority = false
    package var asksWitness = false
    /// `HostFacts.listener`.
    package var listener: UInt64 = 0
    /// Whether bots that ask for a short lease get one (`--failover fast`).
    package var offersShortLeases = false
    /// The socket by which the node learns that a local bot has died; nil without one.
    package var lifelines: LifelineServer?
    /// Without it, the routes of the history and of actions answer 404.
    package var operations: (any OperationsService)?
    /// Without it, the routes of calls answer 404.
    package var calls: (any CallService)?
    /// Registrations per minute and client address; 0 for no limit.
    package var registerLimit = 60
    /// Heartbeats per minute and cluster; 0 for no limit.
    package var beatLimit = 60
    /// Reads per minute and client address; 0 for no limit.
    package var readLimit = 120
    /// Origins whose pages may read the API (CORS), such as `https://example.org`.
    package var corsOrigins: [String] = []
    /// Host names under which browsers may read a node without tokens.
    package var allowedHosts: [String] = []
    package var trustedProxies = TrustedProxies()
    /// For HTTPS; nil for plain HTTP.
    package var certificate: ServerCertificate?
    /// Without it, `exec` cannot use this node from another host unless the user has named it.
    package var peers: PeerSecurity?
    /// The prefix of metric names in snapshots.
    package var namespace = "discord"
    /// The version of Rollcall, for `/api/config` and `/v1/status`.
    package var version: String
    /// The host whose node founds the voters if there are none; nil if `--bootstrap-expect` says who does.
    package var founder: String?
    /// Seconds between two heartbeats, for `/api/config`.
    package var heartbeatInterval = 15.0

    package init(
        host: String, port: Int, version: String, ingestTokens: [String] = [], viewerTokens: [String] = []
    ) {
        self.host = host
        self.port = port
        self.version = version
        self.ingestTokens = ingestTokens
        self.viewerTokens = viewerTokens
    }
}
