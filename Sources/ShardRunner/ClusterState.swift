import GossipCore
import Sharding

/// The state of a cluster on its host (docs/internals/clusters.md). The program of an `exec` without `--processes` has the same states,
/// but goes through `pausing` into a new round where a cluster ends.
enum ClusterState: Sendable {
    /// It waits for its shards, or for the end of a back-off.
    case gathering
    case awaitingTurn(IdentifyPermit)

    /// The program runs, as a holder or as a standby.
    case open
    /// It closes its gate and saves. The counts are the standbys' and its own.
    case saving(ShardCounts, until: Instant)
    /// It keeps its events while the standbys restore.
    case saved(until: Instant)
    /// The same in a joint switch. Other holders rely on its closed gate, so the coordinator has the deadline.
    case pledged
    /// It or a standby knows no steps, so it saves and chooses its last moment at once.
    case switching(until: Instant)
    /// It closes its gate for a successor that may not answer yet.
    case withdrawing(Aside)
    case aside(Aside)
    case reserve(Reserve)
    /// The shards are others', and its running handlers may end.
    case finishing(since: Instant, until: Instant)

    /// The program has ended. Its leases are kept until it is known whether a coordinator could grant new ones.
    case undecided(Runner.Outcome)
    case givingBack(Runner.Outcome)
    case pausing(until: Instant, hasFailed: Bool)
    case ended

    var isOpen: Bool { if case .open = self { true } else { false } }

    var isReserve: Bool { if case .reserve = self { true } else { false } }

    var hasProgram: Bool {
        switch self {
        case .open, .saving, .saved, .pledged, .switching, .withdrawing, .aside, .reserve, .finishing: true
        case .gathering, .awaitingTurn, .undecided, .givingBack, .pausing, .ended: false
        }
    }

    /// Whether the program has been told to close its gate. It is not the leader from then on.
    var isSwitching: Bool { hasProgram && !isOpen }

    /// When the program has left its shards to another process, and when it gets SIGTERM.
    var departure: (since: Instant, until: Instant)? {
        switch self {
        case .withdrawing(let aside), .aside(let aside): (aside.since, aside.until)
        case .reserve(let reserve): (reserve.since, reserve.until)
        case .finishing(let since, let until): (since, until)
        default: nil
        }
    }

    var hasSwitched: Bool { departure != nil }

    func mayFollow(_ former: ClusterState) -> Bool {
        switch (former, self) {
        case (.gathering, .awaitingTurn), (.awaitingTurn, .awaitingTurn), (.gathering, .open),
            (.awaitingTurn, .open):
            true
        case (.open, .saving), (.open, .switching), (.saving, .saved), (.saving, .pledged): true
        case (.open, .withdrawing), (.withdrawing, .aside), (.aside, .aside): true
        case (.saved, .open), (.pledged, .open), (.aside, .open): true
        case (.finishing, .reserve), (.reserve, .reserve), (.reserve, .open): true
        case (_, .finishing): former.isSwitching
        case (_, .awaitingTurn), (_, .undecided): former.hasProgram && !former.hasSwitched
        case (.ended, _): false
        case (_, .givingBack), (.undecided, .gathering), (.gathering, .gathering): true
        case (.givingBack, .pausing), (.givingBack, .ended), (.pausing, .ended): true
        default: false
        }
    }
}
