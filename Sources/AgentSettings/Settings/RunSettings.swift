package import Console
package import GossipCore
package import GossipRuntime
package import ViewerHTTP

/// The checked settings of `run`.
package struct RunSettings: Sendable {
    package var name: String
    package var region: String
    package var mainRegion: String?
    package var gossip: Endpoint
    /// nil: the bound address.
    package var advertise: Endpoint?
    package var http: Endpoint
    package var join: [Endpoint]
    /// How many nodes must have met before they choose the first voters; 0 for never. If it is nil, the first host of
    /// `join` founds them.
    package var bootstrapExpect: Int?
    /// The only mesh that this node may join while it knows no voters; nil for any.
    package var lineage: Lineage?
    /// The host that founds the voters if there are none; nil if `bootstrapExpect` says who does, or if there is a mesh.
    package var founder: Endpoint? { bootstrapExpect == nil && lineage == nil ? join.first : nil }
    /// Whether this node may become a voter.
    package var mayVote: Bool
    package var groupKey: GroupKeySource
    package var stateDirectory: String
    /// The state file of an Argus control plane, to import if it exists.
    package var argusStateFile: String?
    package var profile: Profile
    package var access: AccessSettings
    package var modules: ModuleSettings
    package var shards: ShardSettings
    package var notices: NoticeSettings
    package var prometheus: PrometheusSettings?
    package var log: LogSettings
    /// The path of the configuration file, and whether `init` wrote it.
    package var configuration: (path: String, isFromInit: Bool)?
    /// The command that lets this host found a mesh again; nil unless it has belonged to one, and lost its state.
    package var newMeshCommand: String?
    /// The files that have secrets.
    package var secretFiles: [String] = []
    /// Warnings to log at the start.
    package var warnings: [String]
    /// The settings as they were given, to find out later what changed.
    package var given: [Setting: Secret] = [:]

    package enum GroupKeySource: Sendable {
        /// One or more keys, and the name of the variable they came from.
        case text(String, name: String)
        case file(path: String)
        /// `gossip.key` in the state directory, created at the first start.
        case stateDirectory
    }

    package enum Profile: String, CaseIterable, Sendable {
        case local, lan, wan

        package var timing: Timing {
            switch self {
            case .local: .local
            case .lan: .lan
            case .wan: .wan
            }
        }

        package var voting: VotingTiming {
            switch self {
            case .local: .local
            case .lan: .lan
            case .wan: .wan
            }
        }
    }
}

/// The tokens and rate limits of the HTTP APIs.
package struct AccessSettings: Hashable, Sendable {
    /// Several during a rotation; without any the API is open.
    package var ingestTokens: [String]
    package var viewerTokens: [String]
    /// Accepted beside the ingest tokens and the shard secrets of the default application.
    package var workerTokens: [String] = []
    /// Accepted beside the viewer tokens, for reads only.
    package var readTokens: [String] = []
    package var corsOrigins: [String]
    package var allowedHosts: [String] = []
    package var trustedProxies = TrustedProxies()
    /// nil for plain HTTP.
    package var certificate: CertificateFiles?
    /// Whether the node may bind beyond loopback without secrets.
    package var isInsecure: Bool
}
