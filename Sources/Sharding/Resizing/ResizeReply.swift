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
        /// A live resize cannot shrink, and not every pool can grow to a number that is no multiple.
        case onlyGrows
        /// The fullest shard would have `from` guilds, which Discord refuses.
        case tooManyGuilds
        /// Discord accepts only multiples of `from` for this bot.
        case notAssignedMultiple
        /// A shard would leave its guilds to too many standbys.
        case tooManySuccessors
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

extension ResizeReply {
    /// - Returns: nil if a pool can go from its numbers to this one in this mode.
    init?(refusing shards: Int, _ mode: ResizeMode, current: Int, former: Int?) {
        let from = shards == current ? former ?? current : current
        if mode == .live, shards < from {
            self.init(.onlyGrows, from: from, to: shards)
        } else if let former, former != shards, current != shards {
            self.init(.underWay, from: former, to: current)
        } else if mode == .live {
            let counts = ShardCounts(current: shards, former: from)
            guard counts.isUneven, counts.size(of: 0) > HandledEvents.jointStandbysMax else { return nil }
            self.init(.tooManySuccessors, from: from, to: shards)
        } else if shards % current != 0, current % shards != 0, mode != .restartingAll, shards != former {
            // Under another count a group has several shards before and after, and all of them stop together.
            self.init(.notMultiple, from: current, to: shards)
        } else {
            return nil
        }
    }

    /// The refusal that a coordinator with this knowledge gives; nil if it accepts the number.
    /// - Parameter guilds: by shard, as far as the bots report them.
    package static func refusal(
        of shards: Int, _ mode: ResizeMode, _ size: PoolSize, former: Int?, _ discord: GatewayInfo?,
        guilds: [Int: UInt64]
    ) -> ResizeReply? {
        let isNew = former == nil && shards != size.shards
        return (isNew ? ShardLimits(size, discord) { guilds[$0] }.refusal(of: shards) : nil)
            ?? ResizeReply(refusing: shards, mode, current: size.shards, former: former)
    }

    /// Why the number was refused; nil if it was accepted.
    package var reason: String? {
        switch verdict {
        case .accepted: nil
        case .notMultiple:
            """
            \(to) is neither a multiple nor a divisor of \(from), and shards that share guilds would stop together; \
            --restart-all allows that\(to > from ? ", and --live stops none" : "")
            """
        case .tooManyGuilds:
            "in a pool of \(to), a shard would have about \(from) guilds, and Discord allows 2500"
        case .notAssignedMultiple: "Discord accepts only a multiple of \(from) shards for this large bot"
        case .onlyGrows where to < from: "with --live, \(from) shards can only become more"
        case .onlyGrows:
            """
            with --live, \(from) shards can only become a multiple of that, unless every process runs under `start` or \
            `exec --processes`, and all adapters and nodes have 0.6.0 or later
            """
        case .tooManySuccessors:
            """
            each of the \(from) shards would leave guilds to \(ShardCounts(current: to, former: from).size(of: 0)) new ones, and \
            --live allows \(HandledEvents.jointStandbysMax). Choose a number that has a larger common divisor with \(from)
            """
        case .underWay: "a resize from \(from) to \(to) is under way: finish it, or go back to \(from)"
        }
    }
}
