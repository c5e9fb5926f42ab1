/// A cluster with the version and the failures of its program.
package struct ProgramAnswer: Decodable {
    package struct Ending: Decodable {
        package var at: String
        package var node: String
        package var reason: String
        package var standby: Bool
        var rejected: Bool?
        package var version: String?
    }

    package var name: String
    package var identity: String
    package var status: String
    /// nil at a node of an earlier release.
    var phase: String?
    package var node: String
    /// Empty unless `exec` runs it.
    package var shards: [Int]
    package var version: String?
    var versionSince: String?
    /// Newest first.
    package var failures: [Ending]
}

/// `GET /v1/failure`.
package struct FailureAnswer: Decodable {
    package var generatedAt: String
    package var cluster: ProgramAnswer
    var output: String?
    var outputMissing: String?
}

/// `GET /v1/guild`.
package struct GuildAnswer: Decodable {
    package struct Place: Decodable {
        package var name: String
        package var status: String
        package var shardId: Int
        package var node: String?
        package var cluster: ProgramAnswer?
    }

    package var generatedAt: String
    var guildId: String
    package var applications: [Place]
}
