import GossipCore

/// What this node knows about the nodes that clusters are registered at. A cluster is down while its home is.
struct Homes: Sendable {
    private struct Home {
        /// The present run of the node (`MemberRecord.bootTag`).
        var run: UInt32
        /// The state of the clusters that this run has heard.
        var state: ClusterState
        /// The state of the clusters of earlier runs: down if the node was down, else unknown.
        var unheard = ClusterState.unknown
        /// Whether its last absence was shorter than the time to live, or is so far.
        var isBrieflyAway = false
        /// When this run was last called dead.
        var death: (incarnation: Incarnation, at: WallTime?)?
    }

    /// Every member that this node holds.
    private var homes: [NodeID: Home] = [:]

    /// Takes the state of a member.
    /// - Parameter wall: nil for what was known before this node started.
    /// - Returns: whether the state of the member's clusters may have changed.
    mutating func take(_ member: MemberRecord, at wall: WallTime?) -> Bool {
        let former = homes[member.id]
        let state = Self.state(member.state, after: former?.state, at: wall)
        if let former, former.run == member.bootTag, former.state == state { return false }
        var home = Home(run: member.bootTag, state: state)
        if let former {
            let hasJustGone = former.state.downReason == nil && state.downReason != nil
            home.isBrieflyAway = hasJustGone || former.isBrieflyAway
            if former.state.downReason != nil {
                home.unheard = former.state
            } else if former.run == member.bootTag {
                home.unheard = former.unheard
            }
        }
        if former?.run == member.bootTag { home.death = former?.death }
        if member.state == .dead { home.death = (member.incarnation, wall) }
        homes[member.id] = home
        return true
    }

    /// A node that was cut off has to vouch for its clusters anew: the news that it is back can overtake that of their end.
    /// - Returns: nil if it has done so, or was never called dead.
    func lapse(of id: NodeID, vouchedIn incarnation: Incarnation) -> ClusterState? {
        homes[id]?.death.flatMap { $0.incarnation >= incarnation ? .down(.disconnected, since: $0.at) : nil }
    }

    /// A node has been gone for the time to live.
    mutating func onLongAbsence(of id: NodeID) { homes[id]?.isBrieflyAway = false }

    /// Whether a node may only be restarting, or was back within the time to live.
    func isBrieflyAway(_ id: NodeID) -> Bool { homes[id]?.isBrieflyAway ?? false }

    mutating func drop(_ id: NodeID) { homes[id] = nil }

    private static func state(
        _ member: MemberState, after former: ClusterState?, at wall: WallTime?
    ) -> ClusterState {
        let reason: DownReason
        switch member {
        case .alive: return .up
        // Also a living member from the disk, until it is heard.
        case .suspect: return former ?? .unknown
        case .dead, .forgotten: reason = .nodeDead
        case .left: reason = .left
        }
        if let former, former.downReason == reason { return former }
        return .down(reason, since: wall)
    }

    /// The state of a cluster that is not registered as down.
    /// - Parameter run: the run of its home that wrote the registration; nil if a former version did.
    func state(ofClusterAt id: NodeID, run: UInt32?) -> ClusterState {
        // A home that is unknown here cannot vouch for its clusters.
        guard let home = homes[id] else { return .down(.nodeDead, since: nil) }
        return home.state.downReason != nil || run == nil || run == home.run ? home.state : home.unheard
    }

    /// Whether a node is neither dead nor gone, nor unknown here.
    func isHere(_ id: NodeID) -> Bool { isKnown(id) && !isGone(id) }

    /// Whether this run of a node (`MemberRecord.bootTag`) is here.
    func isHere(_ id: NodeID, run: UInt32) -> Bool { homes[id]?.run == run && !isGone(id) }

    /// Whether a node has the lowest id of those that are here.
    func isLowest(_ id: NodeID) -> Bool {
        homes.allSatisfy { $0.key >= id || $0.value.state.downReason != nil }
    }

    /// Whether this node heard of a member at all. Its record may still be on the way.
    func isKnown(_ id: NodeID) -> Bool { homes[id] != nil }

    /// Whether a member is known to be dead, or to have left.
    func isGone(_ id: NodeID) -> Bool { homes[id]?.state.downReason != nil }
}
