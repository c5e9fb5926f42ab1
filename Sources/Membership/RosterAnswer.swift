package import GossipCore
package import Sharding

/// The answer to one request of the HTTP side.
package enum Answer: Sendable, Equatable {
    /// To `POST /fleet/register`.
    package enum Register: Sendable, Equatable {
        /// The number and the registration are on this node's disk.
        case numbered(ClusterNumber, lease: String)
        /// No number yet: `"number": null, "settled": false`. The registration is on the disk.
        case pending(lease: String)
        /// The disk was too slow. Nothing is promised, and the client should ask again later.
        case notDurable
        case capReached
        case leasedToAnother
    }
    /// To `POST /fleet/heartbeat`.
    package enum Heartbeat: Sendable, Equatable {
        case accepted
        case unknownIdentity
        case leasedToAnother
    }
    /// To `POST /v1/members/{name}/forget` and `POST /v1/clusters/{identity}/forget`.
    package enum Forget: Sendable, Equatable {
        case forgotten
        case notFound
        /// Only dead and left members can be forgotten, and clusters that are down.
        case stillAlive
    }
    /// To a reader of metrics.
    package enum Look: Sendable, Equatable {
        /// They are here.
        case live
        /// They did not arrive in time (`FleetPicture.freshness`).
        case late
    }
    /// To `POST /v1/rotate-key`.
    package enum Rotation: Sendable, Equatable {
        /// The voters have decided it, and this node has the new key.
        case begun(KeyHint)
        /// This node does not vote. Only a voter can begin a rotation.
        case isNoVoter
        /// The voters did not answer in time.
        case noDecision
        /// No member has the name of the node to shut out.
        case notFound
        /// This node was to be shut out.
        case isOwn
        /// More nodes would be shut out than a rotation can name.
        case tooManyExcluded
    }
    /// To `POST /v1/admit`.
    package enum Admission: Sendable, Equatable {
        case done
        case isNoVoter
        /// No voter that this node knows has made the invitation.
        case notInvited
        /// Another mesh is here, and one of the two may still join the other.
        case isMeeting
        /// No member has this name.
        case notFound(String)
        case ambiguous(String)
    }
    /// To `GET /v1/failure`.
    package enum Output: Sendable, Equatable {
        case lines(String)
        /// Their node was restarted, or has dropped them for newer ones.
        case notKept
        case noAnswer
    }
    case register(Register)
    case heartbeat(Heartbeat)
    case forget(Forget)
    case shard(ShardAnswer)
    case look(Look)
    case output(Output)
    case rotation(Rotation)
    case admission(Admission)
    /// To `RosterInput.prepareStop`: false if stopping this node would cost the others their majority.
    case mayStop(Bool)

    /// The payload, whose type the client of the request knows.
    package var value: Any {
        switch self {
        case .register(let value): value
        case .heartbeat(let value): value
        case .forget(let value): value
        case .shard(let value): value
        case .look(let value): value
        case .output(let value): value
        case .rotation(let value): value
        case .admission(let value): value
        case .mayStop(let value): value
        }
    }
}
