import GossipCore
import Membership

/// A change that this node saw, for `GET /v1/events`.
struct FleetEvent: Sendable {
    /// Counts from 1 without gaps, in each run of a node.
    var sequence: UInt64
    /// The time of the first picture that showed it.
    var at: WallTime
    var news: News

    enum News: Sendable {
        /// `previous` is nil for a new member.
        case member(MemberNews, previous: MemberState?)
        case cluster(ClusterNews, ClusterChange)
        case number(ClusterNews)
        /// Whether this node can reach a majority of the voters.
        case majority(Bool)
        case shard(ShardNews, ShardChange)
    }

    /// The stored data of a member.
    struct MemberNews: Sendable {
        var name: String
        var id: NodeID
        var region: String
        var state: MemberState
        var incarnation: UInt32
    }

    /// The stored data of a cluster. It has no reference to the cluster's row, which would keep the whole history in
    /// memory.
    struct ClusterNews: Sendable {
        var identity: ClusterIdentity
        var fleet: String
        var number: ClusterNumber?
        var home: NodeID
        /// The name of the home, if known.
        var homeName: String?
    }

    /// The stored data of a pool's shard.
    struct ShardNews: Sendable {
        /// The name of the application.
        var application: String
        var shard: Int
        /// The home of the session, or of the last one.
        var home: NodeID
        /// The name of the home, if known.
        var homeName: String?
        /// The cluster that runs or ran it.
        var cluster: ShardPool.Cluster?
    }

    /// A change of a cluster.
    enum ClusterChange: Sendable {
        case registered
        case up
        case down(DownReason, isRetired: Bool = false)
        /// Moved to another node; with the name of the former one, if known.
        case moved(from: String?)
        /// Moved to another fleet.
        case joined(from: String)
    }

    /// The kinds of events in `/v1/events`.
    enum Kind: String, CaseIterable, Sendable {
        case member, cluster, number, voters, shard
    }

    var kind: Kind {
        switch news {
        case .member: .member
        case .cluster: .cluster
        case .number: .number
        case .majority: .voters
        case .shard: .shard
        }
    }

    /// The cluster that the event is about.
    var identity: ClusterIdentity? {
        switch news {
        case .cluster(let cluster, _), .number(let cluster): cluster.identity
        case .shard(let shard, _): shard.cluster.flatMap { ClusterIdentity($0.identity) }
        case .member, .majority: nil
        }
    }
}
