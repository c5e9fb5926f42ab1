import GossipCore
import Sharding

/// When each node last died. Its bots may have died with it, so its restart does not make their earlier beats count again.
struct NodeDeaths: Sendable {
    private var deaths: [NodeID: (run: UInt32, at: WallTime)] = [:]

    mutating func take(_ member: MemberRecord, at wall: WallTime) {
        let isSameRun = deaths[member.id]?.run == member.bootTag
        switch member.state {
        case .dead: if !isSameRun { deaths[member.id] = (member.bootTag, wall) }
        // It was only cut off.
        case .alive, .suspect, .left: if isSameRun { deaths[member.id] = nil }
        case .forgotten: deaths[member.id] = nil
        }
    }

    mutating func onClockStep(milliseconds step: Int64) {
        deaths = deaths.mapValues { ($0.run, $0.at.shifted(by: step)) }
    }

    /// Whether the node of a bot has died since the bot's last beat.
    func isOrphan(_ holding: ShardHolding) -> Bool {
        holding.isOrphan || holding.node.flatMap { deaths[$0] }.map { holding.heardAt < $0.at } == true
    }

    /// The row for a follower, which may have started too late to see the death.
    func marking(_ row: ShardRow) -> ShardRow {
        guard case .held(var holding) = row else { return row }
        holding.isOrphan = isOrphan(holding)
        return .held(holding)
    }
}
