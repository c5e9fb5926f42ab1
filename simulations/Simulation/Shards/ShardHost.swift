import GossipCore
import Membership
import Sharding

/// A host with its clock, and its process while that runs.
struct ShardHost {
    let index: Int
    var id: NodeID
    var clock: VirtualClock
    var shards: Shards?
    /// Rises with each start and stop. Events for an earlier run are ignored.
    var life = 0
    /// The end of the current pause. Output of the last input before it leaves only then.
    var pausedUntil: UInt64 = 0
    /// The length of a pause that begins with the next input and holds back its output, or 0.
    var pausesNext: UInt64 = 0
    var wakeAt: UInt64 = .max
    /// The register `pool`, as this host last accepted it.
    var copy: [UInt8]?
    var boots: UInt64 = 0
}
