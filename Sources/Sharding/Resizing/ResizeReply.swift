/// How far a resize is, for the view.
package struct ResizeProgress: Hashable, Sendable {
    package var formerShards: Int
    /// Shards that run under the new count.
    package var movedShards: Int
    /// How many more bots have to be started before the next shards can move.
    package var missingBots: Int
    /// How many bots cannot take part in a live resize. Their shards move after a resize without `--live`.
    package var unableBots: Int

    package init(formerShards: Int, movedShards: Int, missingBots: Int, unableBots: Int = 0) {
        self.formerShards = formerShards
        self.movedShards = movedShards
        self.missingBots = missingBots
        self.unableBots = unableBots
    }
}

/// How shards move to another number.
package enum ResizeMode: UInt8, Sendable {
    /// One group after the other restarts.
    case stepwise = 0
    /// As stepwise, but groups may be so large that many shards stop at once.
    case restartingAll
    /// Bots change to the new number while they run.
    case live
}

/// The coordinator's reply to an operator who wants another number of shards.
package struct ResizeReply: Hashable, Sendable {
    package enum Verdict: UInt8, Sendable {
        /// The pool has the new number, and its shards move.
        case accepted = 1
        /// The new number is neither a multiple nor a divisor, so many shards have to stop at once.
        case notMultiple
        /// Another resize is under way, from `from` to `to`. Only `from` can be asked for.
        case underWay
        /// A live resize can only go to a multiple.
        case onlyGrows
        /// The fullest shard would have `from` guilds, which Discord refuses.
        case tooManyGuilds
        /// Discord accepts only multiples of `from` for this bot.
        case notAssignedMultiple
    }
    package var verdict: Verdict
    package var from: Int
    package var to: Int

    package init(_ verdict: Verdict, from: Int, to: Int) {
        self.verdict = verdict
        self.from = from
        self.to = to
    }
}
