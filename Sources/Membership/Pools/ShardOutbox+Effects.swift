import Sharding

extension ShardOutbox {
    /// Appends all of it to the queue of the roster.
    func move(to effects: inout Effects) {
        for (target, bytes) in messages { effects.append(.send(to: target, bytes)) }
        for (key, change) in proposals { effects.append(.decide(key, change, within: Self.decisionSpan)) }
        for (request, answer) in answers { effects.append(.answer(request, .shard(answer))) }
        for application in discordIsDue { effects.append(.tell(.discordIsDue(application))) }
    }
}
