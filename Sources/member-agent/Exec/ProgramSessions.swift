import FoundationEssentials
import GossipCore
import GossipRuntime
import ShardRunner

/// The sessions of a program's shards, for `member-agent identify`. `exec` passes them in an environment variable.
struct ProgramSessions: Codable {
    static let variable = "ROLLCALL_EXEC"

    /// By shard.
    var sessions: [Int: String]
    var sidecar: Sidecar
    /// When the program was started, in nanoseconds of `Clocks.monotonic`; nil under an older `exec`.
    var startedAt: UInt64? = Clocks.monotonic().nanoseconds

    /// Whether the program is still within the time that it has for its first identify.
    var hasJustStarted: Bool {
        startedAt.map { Clocks.monotonic() - Instant(nanoseconds: $0) < .seconds(4) } ?? false
    }

    init(_ grants: [ShardGrant], _ sidecar: Sidecar) {
        sessions = Dictionary(
            grants.map { ($0.shard, $0.session) }, uniquingKeysWith: { first, _ in first })
        self.sidecar = sidecar
    }

    var json: String? { (try? JSONEncoder().encode(self)).map { String(decoding: $0, as: UTF8.self) } }

    /// - Returns: nil if `exec` has not started this process.
    static func current(_ environment: [String: String]) -> ProgramSessions? {
        environment[variable].flatMap { try? JSONDecoder().decode(Self.self, from: Data($0.utf8)) }
    }
}

/// The node that a program asks, as the flags of `exec` name it. These take precedence over the environment.
struct Sidecar: Codable {
    /// Nodes without a secret take any.
    static let noSecret = Secret("none")

    var http: String?
    var shardSecretFile: String?

    init(http: String?, shardSecretFile: String?) {
        self.http = http
        // The program may change its working directory.
        self.shardSecretFile = shardSecretFile.map {
            $0.hasPrefix("/") ? $0 : FileManager.default.currentDirectoryPath + "/" + $0
        }
    }

    func client(_ environment: [String: String]) throws(Failure) -> ShardClient {
        var flags: [Setting: String] = [:]
        flags[.shardSecretFile] = shardSecretFile
        let reader = SettingsReader(flags: flags, environment: environment)
        let secret = try ShardSettings.secrets(reader).first ?? Self.noSecret
        var nodes: [NodeClient] = []
        for address in SettingsReader.parts(TypedText.value(http ?? environment["ROLLCALL_URL"] ?? "")) {
            guard http != nil || Endpoint.ofNode(address) != nil else {
                throw .usage(
                    "ROLLCALL_URL must be addresses such as http://127.0.0.1:9190, without a path and separated by commas."
                )
            }
            flags[.http] = address
            nodes.append(
                try ClientOptions.client(SettingsReader(flags: flags, environment: environment), environment))
        }
        if nodes.isEmpty { nodes = [try ClientOptions.client(reader, environment)] }
        return ShardClient(nodes: nodes, secret: secret)
    }
}
