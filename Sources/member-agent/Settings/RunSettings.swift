import GossipCore
import GossipRuntime
import Logging
import ViewerHTTP

/// The checked settings of `run`.
struct RunSettings: Sendable {
    var name: String
    var region: String
    var mainRegion: String?
    var gossip: Endpoint
    /// nil: the bound address.
    var advertise: Endpoint?
    var http: Endpoint
    var join: [Endpoint]
    /// How many nodes must have met before they choose the first voters; 0 for never. If it is nil, the first host of
    /// `join` founds them.
    var bootstrapExpect: Int?
    /// The only mesh that this node may join while it knows no voters; nil for any.
    var lineage: Lineage?
    /// The host that founds the voters if there are none; nil if `bootstrapExpect` says who does, or if there is a mesh.
    var founder: Endpoint? { bootstrapExpect == nil && lineage == nil ? join.first : nil }
    /// Whether this node may become a voter.
    var mayVote: Bool
    var groupKey: GroupKeySource
    var stateDirectory: String
    /// The state file of an Argus control plane, to import if it exists.
    var argusStateFile: String?
    var profile: Profile
    var access: AccessSettings
    var modules: ModuleSettings
    var shards: ShardSettings
    var notices: NoticeSettings
    var prometheus: PrometheusSettings?
    var log: LogSettings
    /// The path of the configuration file, and whether `init` wrote it.
    var configuration: (path: String, isFromInit: Bool)?
    /// The command that lets this host found a mesh again; nil unless it has belonged to one, and lost its state.
    var newMeshCommand: String?
    /// The files that have secrets.
    var secretFiles: [String] = []
    /// Warnings to log at the start.
    var warnings: [String]
    /// The settings as they were given, to find out later what changed.
    var given: [Setting: Secret] = [:]

    enum GroupKeySource: Sendable {
        /// One or more keys, and the name of the variable they came from.
        case text(String, name: String)
        case file(path: String)
        /// `gossip.key` in the state directory, created at the first start.
        case stateDirectory
    }

    enum Profile: String, CaseIterable, Sendable {
        case local, lan, wan

        var timing: Timing {
            switch self {
            case .local: .local
            case .lan: .lan
            case .wan: .wan
            }
        }

        var voting: VotingTiming {
            switch self {
            case .local: .local
            case .lan: .lan
            case .wan: .wan
            }
        }
    }
}

/// The tokens and rate limits of the HTTP APIs.
struct AccessSettings: Hashable, Sendable {
    /// Several during a rotation; without any the API is open.
    var ingestTokens: [String]
    var viewerTokens: [String]
    /// Accepted beside the ingest tokens and the shard secrets of the default application.
    var workerTokens: [String] = []
    /// Accepted beside the viewer tokens, for reads only.
    var readTokens: [String] = []
    var corsOrigins: [String]
    var allowedHosts: [String] = []
    var trustedProxies = TrustedProxies()
    /// nil for plain HTTP.
    var certificate: CertificateFiles?
    /// Whether the node may bind beyond loopback without secrets.
    var isInsecure: Bool
}

struct LogSettings: Hashable, Sendable {
    enum Format: String, CaseIterable, Sendable { case text, json }

    var format: Format
    var level: Logger.Level
}
