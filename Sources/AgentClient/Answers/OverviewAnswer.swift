/// The part of `GET /v1/overview` that commands use.
package struct OverviewAnswer: Decodable {
    /// nil from nodes of earlier versions.
    package var pools: [PoolSummaryAnswer]?
}

/// The summary of a shard pool.
package struct PoolSummaryAnswer: Decodable {
    package struct Identify: Decodable {
        package var total: Int
        package var left: Int
        package var resetAt: String
    }

    package var name: String
    /// nil while the size is unknown.
    package var totalShards: Int?
    /// `setting` or `discord`.
    package var source: String?
    /// `--max-shards` of the node.
    var configuredShards: Int?
    package var resize: ResizeAnswer?
    package var recommendedShards: Int?
    var wishedShards: Int?
    var shouldGrow: Bool?
    var largestGuildCount: Int?
    /// nil until Discord answered.
    package var identify: Identify?
    /// Number of shards by state, `free` included.
    var counts: [String: Int]
}
