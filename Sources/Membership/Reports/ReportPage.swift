/// One page of a `ClusterReport`. Page 0 has the metrics and the first shards; further ones, which only
/// clusters of some dozens of shards need, have more shards. Pages travel alone: the newest of each index
/// counts.
package struct ReportPage: Hashable, Sendable {
    /// With this, a page always fits into a message of 1,000 bytes (`Limits.messageBytesMax`). The rest of
    /// its row takes up to 294 bytes, and the head of a message to a follower up to 60.
    package static let bytesMax = 640

    package var index: Int
    /// Pages that the report had when this one was written: a page beyond page 0's count is stale.
    package var count: Int
    /// The report without its shards; page 0 only.
    package var summary: ClusterReport?
    package var shards: [DiscordShard]
}

extension ClusterReport {
    /// Puts a report together.
    /// - Parameter pages: the newest page of each index, in any order. If one is missing, only its shards are
    ///   left out.
    /// - Returns: nil without page 0.
    package init?(pages: [ReportPage]) {
        guard let first = pages.first(where: { $0.index == 0 }), let summary = first.summary else {
            return nil
        }
        var list = ShardList()
        // Pages of different reports may overlap; what page 0 says is newest.
        for page in pages.sorted(by: { $0.index > $1.index }) where page.index < first.count {
            for shard in page.shards {
                guard let index = list.index(of: shard.id) else { continue }
                list.replace(at: index, by: shard)
            }
        }
        self = summary
        shards = list.shards
    }
}
