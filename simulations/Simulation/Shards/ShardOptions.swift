import GossipCore
import Membership
import Sharding

/// The settings of a simulated world of shards. Together with the code they fix every step of a run (INV-14).
struct ShardOptions: Sendable {
    var seed: UInt64
    var hosts = 5
    var bots = 6
    var shards = 6
    var buckets = 1
    /// The number of hosts that vote.
    var voters = 3
    var terms = ShardTerms()
    /// Seconds by which the promise of a host is longer. Each start picks one of these, as if the operator changed
    /// the setting node by node. Bots follow the promise in each answer.
    var promisesLonger = [0]
    /// Whether bots have lifelines, and most of their processes ask for short leases.
    var failsOverFast = false
    /// Whether bots ask only their own sidecar.
    var botsStay = false
    /// The time between two beats of a bot.
    var beatMilliseconds = 2_000..<3_000
    /// The largest error of clocks. The design allows 4,000.
    var driftPartsPerMillionMax: Int64 = 4_000
    /// Lost messages in 1,000.
    var lossPerMille = 0
    var duplicationPerMille = 0
    /// Messages in 1,000 that arrive once more, up to two minutes later.
    var replayPerMille = 0
    var delayMeanMilliseconds = 5
    /// Whether a member that is no voter reads all questions, and sends false answers.
    var hasLiar = false
    /// Decisions in 1,000 without an answer. A third of them are never made, the others within 90 s.
    var unknownPerMille = 0

    init(seed: UInt64) { self.seed = seed }

    /// The time after which the shard of a silent session is free.
    var longestHold: Instant.Span { terms.promise + terms.grace + .seconds(promisesLonger.max() ?? 0) }
}
