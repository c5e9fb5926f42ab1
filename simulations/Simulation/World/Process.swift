import GossipCore
import Membership
import Operations

/// The running process of a host. It is a class so that the roster is changed in place, because copies of it cost
/// more than most datagrams. Only one host has a reference to it.
final class Process {
    var roster: Roster
    var judge = Judge()

    init(_ roster: Roster) { self.roster = roster }

    var nextDeadline: Instant? { Self.nextDeadline(of: &roster) }

    /// Exclusive access avoids a copy of the roster, which took a tenth of the simulator's time.
    @inline(never)
    private static func nextDeadline(of roster: inout Roster) -> Instant? { roster.nextDeadline }
}
