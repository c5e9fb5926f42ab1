import GossipCore
import Membership

/// A simulated machine. It runs the real `Roster` with virtual clocks and a virtual disk.
struct Host {
    let index: Int
    /// The node's key. It survives restarts, but not the loss of the whole state directory.
    var key: SigningKey
    /// The id that it had before, and the true time at which it lost it.
    var formerID: (id: NodeID, lostAt: UInt64)?
    var name: String
    var address: Address
    /// The address that it gives to others, if that is not its own.
    var advertised: Address?
    var region: String
    /// The nanoseconds that its datagrams need to other regions, on top of the delay of the network.
    var distances: [String: UInt64] = [:]
    /// As `Options.expects`.
    var expects: Int?
    var mayVote = true
    /// The feature level of the release that it runs from its next start on.
    var level = FeatureLevel.current
    /// The hosts that `--join` names; nil for the first ones (`Options.seeds`).
    var seeds: [Int]?
    var clock: VirtualClock
    var disk = VirtualDisk()
    /// How long a commit takes, if not as `Options` says.
    var commitMilliseconds: ClosedRange<Int>?
    /// The running process, or nil while it is down.
    var process: Process?
    /// The number of starts.
    var boots: Int32 = 0
    /// The true time of the earliest wake in the event queue.
    var wakeAt: UInt64 = .max
    /// Whether the process stands still. Datagrams then wait in the socket's buffer.
    var isPaused = false
    /// The slots of the datagrams that wait.
    var backlog: [Int32] = []
    /// The delay of everything that the host handles, in nanoseconds.
    var slowness: UInt64 = 0
    /// The thresholds for losing datagrams on the way out and in.
    var lossOut: UInt64 = 0
    var lossIn: UInt64 = 0
    /// Larger datagrams from another side are lost on the way in.
    var datagramBytesMax = Int.max
    /// Its side of a partition.
    var side: UInt8 = 0
    /// Whether it left on purpose.
    var hasLeft = false
    /// The host whose state directory it was given a copy of. Both have the same id.
    var copiedFrom: Int?
    /// Whether it was ever slow, paused or lossy.
    var wasFaulty = false
    /// The group keys on its disk, if the mesh has changed them.
    var keyring: Keyring?
    /// Whether it has the group key of another mesh.
    var hasForeignKey = false
    /// The number of times that it called a healthy member dead that was never faulty.
    var falseDeaths = 0
    /// The highest incarnation that it used under its current id.
    var claimed = Incarnation(0)
    /// The same at its last start. Records up to this incarnation are about an earlier run.
    var claimedBefore = Incarnation(0)

    /// The number of datagrams that a socket's receive buffer holds: 212,992 bytes on Linux, at 1,200 each.
    static let backlogMax = 160

    var id: NodeID { key.id }
    var node: Node? { process?.roster.node }
    /// The state of the voters, as far as this host knows.
    var voting: VotingStatus { process?.roster.node.voting ?? VotingStatus() }
    var isUp: Bool { process != nil }
    /// Whether its process runs and is not paused, so that others should hold it alive.
    var isHealthy: Bool { isUp && !isPaused }
}
