import GossipCore
import Sharding

/// The settings of a `ProductWorld` with `ShardBot`s.
struct ShardOptions: Sendable {
    var seed: UInt64
    var hosts = 5
    var bots = 4
    var shards = 1
    var buckets = 1
    /// The first hosts found the voters. One more may replace a voter if `hasSpareVoter` is set.
    var voters = 3
    var hasSpareVoter = false
    var terms = ShardTerms()
    /// Whether bots have lifelines, and most of their processes ask for short leases.
    var failsOverFast = false
    /// Whether bots also ask other nodes than their own.
    var botsRoam = false
    /// The time between two beats of a bot.
    var beatMilliseconds = 2_000..<3_000
}
