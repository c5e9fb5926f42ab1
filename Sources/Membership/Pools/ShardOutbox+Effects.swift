import GossipCore
import Sharding

extension ShardOutbox {
    /// Appends all of it to the queue of the roster.
    func move(to effects: inout Effects, levels: NodeNotices) {
        for (target, bytes) in ShardMessage.packed(messages, ifReadBy: levels.readsPacks) {
            effects.append(.send(to: target, bytes))
        }
        for (key, change) in proposals { effects.append(.decide(key, change, within: Self.decisionSpan)) }
        for (request, answer) in answers { effects.append(.answer(request, .shard(answer))) }
        for application in discordIsDue { effects.append(.tell(.discordIsDue(application))) }
    }
}

extension NodeNotices {
    func readsPacks(_ node: NodeID) -> Bool { level(of: node) ?? .first >= Feature.clusters.level }
}
