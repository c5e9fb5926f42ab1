package import GossipCore
package import Sharding

// What passes between a `Runner` and its driver.

/// A shard that the program may run.
package struct ShardGrant: Hashable, Sendable {
    package var session: String
    package var shard: Int
    package var shards: Int
    /// Until when the program may run it, unless a beat extends this.
    package var end: Instant
    /// How long the program may run it after each accepted beat.
    package var span: Instant.Span
    /// How long after `end` a beat can still renew a short lease. A program with a gate holds its events meanwhile.
    package var hold = Instant.Span.zero
    /// Whether another program still has the shard, so that this one may only load it.
    package var isStandby = false
    /// Whether it is a standby that never takes over (`ProgramProof`).
    var isTrial = false
    /// Whether it began as the session of a `Reserve`.
    var isOfReserve = false

    package init(session: String, shard: Int, shards: Int, end: Instant, span: Instant.Span) {
        self.session = session
        self.shard = shard
        self.shards = shards
        self.end = end
        self.span = span
    }
}

/// What a beat says of the program's gate (docs/operating/deploying.md).
package struct GateReport: Hashable, Sendable {
    package struct Standby: Hashable, Sendable {
        package var shards: Int
        /// As in the request that got it.
        package var place: Int
    }

    package var hasGate = false
    package var loadingGuilds: UInt32 = 0
    var progress: SwitchProgress?
    /// nil unless the program stands by on this shard.
    package var standby: Standby?

    package init() {}
}

/// Why a request to the node failed.
package struct ShardRefusal: Error, Hashable {
    /// nil if there was no answer.
    package var status: Int?
    package var text: String
    /// When to ask again.
    package var retryAfter: Instant.Span
    /// Whether this host is to get no shards, from any node.
    package var isHostDrained: Bool
    /// Whether nothing listens at the node's address, or no answer came in time.
    package var isSilence = false

    package init(
        status: Int?, text: String, retryAfter: Instant.Span = .seconds(1), isHostDrained: Bool = false
    ) {
        self.status = status
        self.text = text
        self.retryAfter = retryAfter
        self.isHostDrained = isHostDrained
    }

    /// Whether another node may do better. A proxy answers 502 or 504 for one that is gone.
    package var isOfNode: Bool { (502...504).contains(status ?? 503) && !isHostDrained }
}

/// A request of docs/reference/writing-a-client.md. The driver answers each one exactly once, if only with a timeout.
package enum NodeRequest: Hashable, Sendable {
    /// `place` says which one of its shards the program asks for, from 0. A program that runs cannot become a standby.
    case connect(place: Int, hasFailed: Bool, canStandBy: Bool = true)
    case claim(ClusterClaim)
    case beat(session: String, ProgramHealth.State?, within: Instant.Span, GateReport = GateReport())
    /// `seconds` is how long the program needs to identify for all of these sessions.
    case identify(sessions: [String], seconds: Int)
    /// For one identify that the program is about to send. `isFirst` exchanges the turn of the whole program for it.
    case turn(session: String, isFirst: Bool)
    case disconnect(session: String)
    /// The program leaves the events from this time on to its standbys. It ends the session.
    case switchOver(session: String, from: UInt64)
}

package enum NodeAnswer: Hashable, Sendable {
    case granted(ShardGrant)
    case claimed([ShardGrant], Absence? = nil)
    /// `until` counts from the sending of the beat, because the answer may be read much later than it was given.
    case renewed(
        until: Instant, isAskedToLeave: Bool, restShare: Double? = nil, order: Switching.Order? = nil,
        mandate: Mandate? = nil)
    /// To `identify`, `turn`, `disconnect` and `switchOver`.
    case done
    /// To a request for a turn that has a ticket. Only the `TurnLine` sees it.
    case inLine(until: Instant)
    case refused(ShardRefusal)
}

extension Runner {
    package enum Input: Sendable {
        /// Due several times a second. The runner takes a gap of a second for a pause of its process.
        case tick
        case answer(RequestID, NodeAnswer)
        /// Follows `Action.start` at once. `canNotify` says whether the program has a `NOTIFY_SOCKET`.
        case started(canNotify: Bool)
        case notification(String)
        /// The host gives a turn to identify itself: to one shard, or else to the whole program.
        case ownTurn(shard: Int?)
        /// What the program has said on its channel since the last tick.
        case messages([ChannelMessage])
        /// The process that had the channel has closed it.
        case channelEnded
        /// It has connected to its channel, and hung up.
        case channelOpened
        case checked(ProgramHealth.CheckResult)
        /// The program and all its processes have ended, or it could not be started.
        case exited(Int32)
        /// Somebody wants the program and `exec` to end.
        case end
        /// The same, but a standby at another `exec` may take over first.
        case leave
        /// A signal for the program.
        case signal(Int32)
    }

    package enum Action: Hashable, Sendable {
        case ask(RequestID, NodeRequest)
        /// Start the program. Its guard sends SIGTERM `patience` before `until`, and SIGKILL then.
        case start([ShardGrant], patience: Instant.Span, until: Instant)
        /// Move the end of the running program.
        case allow(until: Instant)
        /// Send it SIGTERM now. Its end can still be moved.
        case terminate
        case signal(Int32)
        /// Tell the program on its channel.
        case tell(ChannelNews)
        /// No program runs, and all shards were given back.
        case cutLifelines
        case log(Severity, String)
        /// For the service manager.
        case status(String)
        /// The last action: `exec` ends with this code.
        case exit(Int32)
    }

    package enum Severity: Sendable {
        case info, notice, warning, error
    }
}
