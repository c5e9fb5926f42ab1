import GossipCore
import Membership

/// Makes this node's vote dispensable: before the node is drained, and again when its shards have left.
struct VoteHandover: Sendable {
    enum Result { case dispensable, kept }

    /// With the names of the voters before the handover.
    private enum Stage {
        case unasked
        case asked(voters: [String])
        case answered(voters: [String], mayStop: Bool)
    }

    private var stage = Stage.unasked

    mutating func onAnswer(mayStop: Bool) {
        if case .asked(let voters) = stage { stage = .answered(voters: voters, mayStop: mayStop) }
    }

    /// - Returns: nil while it is under way.
    mutating func advance(_ input: ActionInput, _ drain: inout NodeDrain, _ log: inout ActionLog) -> Result? {
        let check = input.check
        log.wait = check.handover.map(Wait.check) ?? .vote
        switch stage {
        case .unasked:
            // Even by force, a vote is not handed to voters that cannot use it.
            guard check.handover == nil else { return input.options.isForced ? .kept : nil }
            if !drain.isOrdered { drain.isOwn = !check.picture.status.isDrained }
            log.orders.append(.prepareStop(isForGood: input.goal == .leave || check.isVoteNeeded))
            stage = .asked(voters: check.voterNames)
            return nil
        case .asked:
            // The node has a limit of its own, which allows for slow disks.
            log.onProgress(at: input.now)
            return nil
        case .answered(let former, let mayStop):
            if mayStop, check.isVoteNeeded, !input.options.isForced { return nil }
            if former != check.voterNames {
                let names = Phrase.list(check.voterNames.map { "\(node: $0)" }, shown: 5).plain
                log.steps.append(
                    check.voterNames.count == 1
                        ? "The only voter is \(names) now" : "The voters are \(names) now")
            }
            return mayStop ? .dispensable : .kept
        }
    }
}

/// How far an action has taken this node out of service.
struct NodeDrain: Sendable {
    /// Whether the node stands aside because of this action, and was not drained before.
    var isOwn = false
    var isOrdered = false

    /// After a failure, the node's bots are the best spares for a shard that has found no other.
    func isUndone(by ending: Ending) -> Bool {
        switch ending {
        case .refused, .stopped: isOwn
        case .cancelled: isOwn && !isOrdered
        case .restarted, .superseded, .moved, .balanced, .drained, .leaving, .evacuated, .resizeBegun,
            .drainedWithVote,
            .resizeUnanswered:
            false
        }
    }
}
