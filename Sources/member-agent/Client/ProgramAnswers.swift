/// A cluster with the version and the failures of its program.
struct ProgramAnswer: Decodable {
    struct Ending: Decodable {
        var at: String
        var node: String
        var reason: String
        var standby: Bool
        var version: String?
    }

    var name: String
    var identity: String
    var status: String
    var node: String
    /// Empty unless `exec` runs it.
    var shards: [Int]
    var version: String?
    var versionSince: String?
    /// Newest first.
    var failures: [Ending]
}

/// `GET /v1/failure`.
struct FailureAnswer: Decodable {
    var generatedAt: String
    var cluster: ProgramAnswer
    var output: String?
    var outputMissing: String?
}

/// `GET /v1/guild`.
struct GuildAnswer: Decodable {
    struct Place: Decodable {
        var name: String
        var status: String
        var shardId: Int
        var node: String?
        var cluster: ProgramAnswer?
    }

    var generatedAt: String
    var guildId: String
    var applications: [Place]
}
