import AgentClient
package import AgentSettings
import Console
import FoundationEssentials
import GossipCore
package import GossipRuntime
import ShardRunner

/// The sessions of a program's shards, for `member-agent identify`. `exec` passes them in an environment variable.
package struct ProgramSessions: Codable {
    package static let variable = "ROLLCALL_EXEC"

    /// By shard.
    package var sessions: [Int: String]
    /// Adapters read these two, since a bot's `.env` may overwrite `SHARD_COUNT`. They are nil under an older `exec`, and the size
    /// also without `--processes`.
    var shardCount: Int?
    var clusterSize: Int?
    package var sidecar: Sidecar
    /// When the program was started, in nanoseconds of `Clocks.monotonic`; nil under an older `exec`.
    package var startedAt: UInt64? = Clocks.monotonic().nanoseconds

    /// Whether the program is still within the time that it has for its first identify.
    package var hasJustStarted: Bool {
        startedAt.map { Clocks.monotonic() - Instant(nanoseconds: $0) < .seconds(4) } ?? false
    }

    init(_ grants: [ShardGrant], clusterSize: Int?, _ sidecar: Sidecar) {
        sessions = Dictionary(
            grants.map { ($0.shard, $0.session) }, uniquingKeysWith: { first, _ in first })
        (shardCount, self.clusterSize, self.sidecar) = (grants.first?.shards, clusterSize, sidecar)
    }

    package var json: String? {
        (try? JSONEncoder().encode(self)).map { String(decoding: $0, as: UTF8.self) }
    }

    /// - Returns: nil if `exec` has not started this process.
    package static func current(_ environment: [String: String]) -> ProgramSessions? {
        environment[variable].flatMap { try? JSONDecoder().decode(Self.self, from: Data($0.utf8)) }
    }
}

/// The node that a program asks, as the flags of `exec` name it. These take precedence over the environment.
package struct Sidecar: Codable {
    /// Nodes without a secret take any.
    package static let noSecret = Secret("none")

    package var http: String?
    var shardSecretFile: String?

    package init(http: String?, shardSecretFile: String?) {
        self.http = http
        // The program may change its working directory.
        self.shardSecretFile = shardSecretFile.map {
            $0.hasPrefix("/") ? $0 : FileManager.default.currentDirectoryPath + "/" + $0
        }
    }

    package func client(_ environment: [String: String]) throws(Failure) -> ShardClient {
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
                try NodeSearch.client(SettingsReader(flags: flags, environment: environment), environment))
        }
        if nodes.isEmpty { nodes = [try NodeSearch.client(reader, environment)] }
        return ShardClient(nodes: nodes, secret: secret)
    }
}
