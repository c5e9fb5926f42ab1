package import GossipCore
package import Sharding

/// What a node knows besides the view: of its host, its HTTP server and its gossip.
package struct Findings: Hashable, Sendable {
    /// Requests that were refused for a wrong token in the last 5 minutes.
    package struct Refusal: Hashable, Sendable {
        package var address: String
        package var count: Int

        package init(address: String, count: Int) {
            self.address = address
            self.count = count
        }
    }

    /// How others may learn a secret of this node.
    package enum WeakSecret: Hashable, Sendable {
        /// It is short enough to be guessed.
        case short(String)
        /// Every user of the host can read this file.
        case readable(path: String)
    }

    /// A clock that differs from those of most nodes.
    package struct Clock: Hashable, Sendable {
        package var node: NodeID
        /// Below zero if it is behind.
        package var minutesAhead: Int
    }

    /// How much is in use of each limit in docs/reference/limits.md.
    package struct Usage: Hashable, Sendable {
        package var clusters = 0
        package var registrations = 0
        package var members = 0
        package var entries = 0
        package var registers = 0
        package var highestNumber = 0

        package static let clustersMax = Clusters.identitiesMax
        package static let registrationsMax = Clusters.registrationsMax
    }

    /// How well a node knows which shards of a pool have a bot.
    package enum Knowledge: Hashable, Sendable {
        /// As the pool's coordinator does.
        case present
        /// As it was when the coordinator last answered.
        case former
        /// Not at all: nobody looks, so this node does not ask.
        case absent
    }

    package var refusals: [Refusal] = []
    package var weakSecrets: [WeakSecret] = []

    // The roster knows the following itself.

    /// Where another process runs with a copy of this node's state directory.
    package var clone: Address?
    /// A sender of datagrams that no group key of this node opens.
    package var stranger: Address?
    package var network = NetworkFaults()
    package var clocks: [Clock] = []
    /// Identities under which two bots send heartbeats.
    package var sharedIdentities: [ClusterIdentity] = []
    package var usage = Usage()
    package var isDrained = false
    /// Whether the other nodes would lose their majority with this one.
    package var isVoteNeeded = false
    /// Also of voters that were forgotten.
    package var voterNames: [NodeID: String] = [:]
    /// Tells a node that lost its peers from one that has not heard them yet.
    package var wasSynchronised = false
    /// The group key to which the mesh changes now.
    package var nextKey: KeyHint?
    package var pools: [ApplicationID: Knowledge] = [:]
    /// Whether a bot asked this node for a shard.
    package var isAskedForShards = false
    /// Whether `--join` names another node.
    package var hasSeeds = false
    /// `Node.activeVoters`.
    package var activeVoters: [NodeID] = []
    /// What voters have said in the last seconds.
    package var testimonies: [Testimony] = []

    package init() {}

    /// Whether this node knows all that the coordinators know.
    package var knowsShards: Bool { pools.values.allSatisfy { $0 == .present } }

    /// Whether this node waits for a coordinator that does not answer.
    package var lacksShards: Bool { pools.values.contains(.former) }
}
