package import GossipCore
package import Membership

/// One element of a `ChangeStream`.
package struct FleetEvent: Sendable {
    /// The time of the first picture that showed it.
    package var at: Moment
    package var news: News

    package init(_ news: News, in picture: FleetPicture) {
        (self.news, at) = (news, Moment(now: picture.now, wall: picture.generatedAt))
    }

    package enum News: Sendable {
        /// The first look at members, clusters and problems. Their changes follow.
        indirect case meshSeen(Assessment)
        /// The first look at a pool, also after a time in which this node did not follow it.
        indirect case poolSeen(ShardPool)
        /// This node's wall clock was set forward, or back if this is below zero.
        case clockStep(milliseconds: Int64)

        /// `previous` is nil for a new member.
        indirect case member(MemberRecord, previous: MemberRecord?)
        /// The stamp is that of the node's notice.
        indirect case drain(MemberRecord, isDrained: Bool, Stamp)
        /// A rolling restart that a node leads has begun or changed.
        indirect case restart(MemberRecord, RestartOrder, isNew: Bool)
        /// A new set of voters.
        indirect case voters(VotingStatus, names: [String])
        /// Whether this node can reach a majority of the voters, and whether it never could since its start.
        case majority(Bool, isFirst: Bool)

        case cluster(ClusterNews, ClusterChange)
        case number(ClusterNews)

        case shard(ShardNews, ShardChange)
        /// More is known of a session: its first beat at this coordinator, or its cluster.
        case shardDetails(ShardNews)
        /// `from` is nil at the end of a resize.
        case resize(application: String, from: Int?, to: Int)

        /// A problem has begun or changed.
        indirect case problem(Problem)
        case problemEnded(Problem.Key)
    }

    /// The stored data of a cluster. It has no reference to the cluster's row, which would keep the whole history in
    /// memory.
    package struct ClusterNews: Sendable {
        package var identity: ClusterIdentity
        package var fleet: String
        package var number: ClusterNumber?
        package var home: NodeID
        /// The name of the home, if known.
        package var homeName: String?
        var homeBootTag: UInt32?
        var state: ClusterState
        /// The last known state; nil for a new cluster.
        var previous: ClusterState?
        /// Whether an operator has stopped its bot.
        package var isStopped = false
        /// Whether it is a cluster of `exec` that has yet to come up for the first time.
        package var isFirstStart: Bool {
            state.isUnproven && !state.isUp && !state.isRetired && previous?.isUp != true
        }
    }

    /// As in `FleetPicture.Cluster`.
    struct ClusterState: Hashable, Sendable {
        var since: WallTime
        var isUp: Bool
        var down: DownReason?
        var isRetired: Bool
        var isUnproven: Bool

        init(_ row: FleetPicture.Cluster) {
            (since, isUp, down, isRetired) = (row.since, row.isUp, row.down, row.isRetired)
            isUnproven = row.block?.wasProven == false
        }
    }

    /// The stored data of a pool's shard.
    package struct ShardNews: Sendable {
        /// The name of the application.
        package var application: String
        package var shard: Int
        /// The home of the session, or of the last one.
        package var home: NodeID
        /// The name of the home, if known.
        package var homeName: String?
        /// The cluster that runs or ran it.
        package var cluster: ShardPool.Cluster?
        /// When the session began.
        var since: WallTime
        var isNewSession: Bool
        /// nil unless a cluster has just got this session.
        package var arrival: Arrival?

        init(_ holder: ShardPool.Holder, of pool: ShardPool, isNewSession: Bool = false) {
            (application, shard, home, homeName) = (pool.name, holder.shard, holder.home, holder.homeName)
            (cluster, since, self.isNewSession) = (holder.cluster, holder.since, isNewSession)
        }
    }

    /// Which process has taken a cluster over. The raw values are those of `/v1/events`.
    package enum Arrival: String, Sendable {
        case started, deployed
        /// The old process of a canary.
        case returned
    }

    /// A change of a cluster.
    package enum ClusterChange: Sendable {
        case registered
        case up
        case down(DownReason, isRetired: Bool = false)
        /// Moved to another node; with the name of the former one, if known.
        case moved(from: String?)
        /// Moved to another fleet.
        case joined(from: String)
        /// It stays up or down, but since another time, or has retired, or is known again after its home's restart.
        case revised
        case forgotten
    }
}
