package import GossipCore

/// The settings of all nodes for a pool: its size, as operators set it, and the nodes that can ask Discord.
package struct PoolWish: Hashable, Sendable {
    /// `--max-shards` and `--max-concurrency`, of the node that started last; nil where nobody set them.
    package var shards: Int?
    package var buckets: Int?
    /// `--grow-to`, likewise.
    package var growsTo: Int?
    /// `--identifies-per-day`, likewise.
    package var identifies: Int?
    /// The size that the pool had under schema 2, where `--max-shards` overrode it.
    package var inherited: PoolSize?
    /// Living nodes that have a bot token, in order.
    package var nodesWithToken: [NodeID] = []

    package init(shards: Int? = nil, buckets: Int? = nil, nodesWithToken: [NodeID] = []) {
        self.shards = shards
        self.buckets = buckets
        self.nodesWithToken = nodesWithToken
    }

    /// Whether there is a pool at all.
    var isWanted: Bool { shards != nil || inherited != nil || !nodesWithToken.isEmpty }

    /// The pool's size from now on. The setting of the operator and Discord's recommendation count only for a
    /// pool without a size: afterwards `resize` changes it, because bots have to restart for that.
    func size(after former: PoolSize?, _ discord: GatewayInfo?) -> PoolSize? {
        let former = former ?? (shards == nil ? inherited : nil)
        let buckets = buckets ?? discord?.buckets ?? former?.buckets ?? 1
        if let former { return PoolSize(shards: former.shards, buckets: buckets, source: former.source) }
        if let shards { return PoolSize(shards: shards, buckets: buckets, source: .setting) }
        return discord.flatMap {
            PoolSize(shards: $0.recommendedShards, buckets: buckets, source: .discord)
        }
    }
}
