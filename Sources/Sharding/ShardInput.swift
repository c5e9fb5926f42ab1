package import GossipCore

/// An input to `Shards.handle`.
package enum ShardInput: Sendable {
    /// `fresh` names a request to connect; the others do not need it.
    package typealias Request = (id: RequestID, request: ShardRequest, fresh: SessionID)

    /// The voter set, and whether this node votes now.
    case voters([NodeID], isVoter: Bool)
    /// Whether this node gives out no shards, because another mesh does (docs/internals/voting.md, Quarrels).
    case yields(Bool)
    case conditions(PoolConditions)
    /// The voters that lack `Feature.shardStates`.
    case oldVoters(Set<NodeID>)
    /// Which shards are connected, by other means than beats. `cluster` is the hash of the name that their bot gave.
    case snapshot(cluster: UInt64, [(shard: Int, isUp: Bool)])
    /// Discord refused this node's bot token.
    case tokenRefused(ApplicationID)
    /// The state of a member, by the failure detector. It only affects which voter takes over first.
    case member(NodeID, isDead: Bool)
    /// The settings of all nodes for a pool.
    case pool(ApplicationID, PoolWish)
    /// This voter's own copy of a pool's register, which may be old, or never have been decided.
    /// `mayHaveLostGrants` says whether shards may be promised although there is no such register.
    case copy(ApplicationID, [UInt8]?, mayHaveLostGrants: Bool = false)
    case message(from: NodeID, [UInt8])
    case decided(RegisterKey, Outcome)
    case wake
    case requests([Request])
    /// A host has told its programs to identify these sessions now.
    case turnsBegun(ApplicationID, [SessionID])
    /// Discord's answer to this node.
    case discord(ApplicationID, GatewayInfo)
    /// This node takes no new sessions, and another voter coordinates in its place if there is one.
    case drain
    case undrain
    /// This node stops: another voter can take over at once.
    case resign
}
