import Membership

/// The checker of INV-3: at any true time, at most one bot gets the events of a guild. It also checks that two
/// identifies of a bucket are at least five seconds apart. The leader is the bot on shard 0, and the shards 0 of any two counts
/// share guilds, so two leaders are a violation too.
struct ShardChecker {
    /// A shard as Discord knows it: the guilds whose ids are `number` modulo `count`.
    struct Shard: Equatable {
        var number: Int
        var count: Int

        /// Whether some guild belongs to both.
        func shares(with other: Shard) -> Bool {
            (0..<other.count).contains { multiple in
                (number + multiple * count) % other.count == other.number
            }
        }
    }

    /// The first violation.
    var violation: String?
    private let buckets: Int
    private var running: [Int: Shard] = [:]
    /// Bots that have stopped, and when.
    private var ended: [(bot: Int, shard: Shard, at: UInt64)] = []
    private var identified: [UInt64?]

    init(buckets: Int) {
        self.buckets = buckets
        identified = Array(repeating: nil, count: buckets)
    }

    /// - Parameter since: the bot kept the events from this time on, and handles them now.
    mutating func starts(_ bot: Int, _ shard: Shard, at time: UInt64, since: UInt64? = nil) {
        if let since,
            let other = ended.first(where: { $0.bot != bot && $0.at > since && $0.shard.shares(with: shard) })
        {
            violation =
                violation
                ?? "INV-3: bots \(other.bot) and \(bot) both handle events of shard \(shard.number) of \(shard.count) "
                + "between \(Self.text(since)) and \(Self.text(other.at))"
        }
        if let other = running.filter({ $0.key != bot && $0.value.shares(with: shard) }).min(by: {
            $0.key < $1.key
        }) {
            violation =
                violation
                ?? "INV-3: bots \(other.key) and \(bot) run shards \(other.value.number) of \(other.value.count) and "
                + "\(shard.number) of \(shard.count) at \(Self.text(time))"
        }
        running[bot] = shard
    }

    mutating func stops(_ bot: Int, at time: UInt64) {
        guard let shard = running.removeValue(forKey: bot) else { return }
        ended.append((bot, shard, time))
        if ended.count > 64 { ended.removeFirst() }
    }

    mutating func identifies(_ shard: Shard, at time: UInt64, isExcused: Bool) {
        let bucket = shard.number % buckets
        // A pause of the sidecar delayed the answer to the bot.
        if isExcused { return }
        if let last = identified[bucket], time - last < 5_000_000_000 {
            violation =
                violation
                ?? "pace: bucket \(bucket) at \(Self.text(last)) and \(Self.text(time)), shard \(shard.number)"
        }
        identified[bucket] = time
    }

    static func text(_ time: UInt64) -> String { "\(Double(time / 1_000_000) / 1_000) s" }
}
