package import GossipCore
package import Sharding

/// Something that happened, for the log and the event stream.
package enum Change: Sendable {
    case member(MemberRecord, previous: MemberState?)
    /// New, or moved to this fleet.
    case clusterRegistered(identity: String, fleet: String)
    case clusterNumbered(identity: String, fleet: String, ClusterNumber, home: NodeID)
    case clusterForgotten(identity: String)
    case clusterUp(identity: String, home: NodeID)
    case clusterDown(identity: String, DownReason, home: NodeID)
    /// Other voters, another epoch, or whether they can decide changed.
    case votersChanged(VotingStatus)
    /// This node went over to another mesh. Open requests get no answer, and clusters have to register again.
    case startedOver
    case resolveSeeds
    case cloned(at: Address, isLater: Bool)
    case nameConflict(NodeID, NodeID)
    case left
    /// The driver is to store these group keys, and then to hand them in (`RosterInput.keyring`).
    case keyring(Keyring)
    /// This node is to ask Discord about this application now (`RosterInput.discord`).
    case discordIsDue(ApplicationID)
    /// A shard was granted, moved, or ended at this node, or is free or lost as far as this node knows.
    case shard(ApplicationID, shard: Int, ShardChange)
    /// A message for this node's `Historian`.
    case history(from: NodeID, [UInt8])

}
