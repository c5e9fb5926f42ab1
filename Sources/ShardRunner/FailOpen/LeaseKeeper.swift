import GossipCore
import Membership
import Sharding

/// Stands in for the coordinator while the only voter, on this host, gives out no shards (docs/internals/fail-open.md). Nobody else can
/// get them then. `KeptLeases` is the coordinator's side.
struct LeaseKeeper: Sendable {
    /// Whether its own node has last said that it is the only voter.
    private(set) var isOffered = false
    /// Whether it renews the leases at present.
    private(set) var isAlone = false
    /// The sessions that a coordinator knows to be kept.
    private var kept: [Host.ProcessID: Set<String>] = [:]
    private var machine: UInt64 = 0

    mutating func take(_ news: NodeNews) {
        guard news.origin != .peer else { return }
        isOffered = news.origin == .own && news.facts.isOnlyVoter
        if exchange(&machine, with: news.facts.machine) != machine || !isOffered {
            (kept, isAlone) = ([:], false)
        }
    }

    mutating func forget(_ process: Host.ProcessID) {
        kept[process] = nil
        if kept.isEmpty { isAlone = false }
    }

    func keeps(_ program: HostedProgram) -> Bool {
        kept[program.id]?.isSuperset(of: program.runner.held.shards.lazy.map(\.grant.session)) == true
    }

    /// - Returns: `Warrant.keptUntil`, if this is the reply to a beat that has failed.
    mutating func renewal(after reply: NodeReply, of program: HostedProgram, at now: Instant) -> Instant? {
        guard isOffered, case .beat(let session, _, _, let gate) = reply.call.request, reply.call.peer == nil
        else { return nil }
        let process = reply.call.id.process
        switch reply.answer {
        case .renewed:
            isAlone = false
            if reply.call.report.isKept, gate.standby == nil { kept[process, default: []].insert(session) }
        case .refused(let refusal) where refusal.isSilence || refusal.status == 503:
            // After a gap, a coordinator may have served for a whole lease.
            guard keeps(program), program.runner.held.warrant.isExclusive(at: now) else { break }
            isAlone = true
            return min(now, reply.call.madeAt + NodeExchange.timeout) + program.runner.held.terms.span
        default: break
        }
        return nil
    }
}
