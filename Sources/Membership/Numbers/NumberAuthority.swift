import GossipCore
import HeapModule

/// Gets numbers for the clusters of this home, and as a voter decides them for all (docs/internals/voting.md, Numbers).
///
/// All homes ask the same voter for the numbers of a fleet, its proposer. So a hundred bots that start at
/// once do not make voters compete. The proposer puts the requests on the fleet's `Ledger`, in the order of
/// arrival, and tells the homes what was decided. A home asks again until it has an answer, after a while
/// another voter. Any voter may serve: two proposers at once cost time, not safety.
///
/// This file is the home's side, `NumberAuthority+Proposing.swift` the proposer's.
struct NumberAuthority: Sendable {
    static let retryMin = Instant.Span.milliseconds(150)
    static let retryMax = Instant.Span.seconds(2)
    /// A decision that takes longer is given up, and tried again.
    static let decisionSpan = Instant.Span.seconds(3)
    /// After this, a proposer itself puts a number into the map, because the home that asked for it may have
    /// died.
    static let spreadAfter = Instant.Span.seconds(3)
    /// After a cut, the voters come back into view one by one. For this long, one may wrongly take itself for the proposer.
    static let reunionSpan = Instant.Span.seconds(3)
    /// Numbers that are put into the map in one step.
    static let writesPerStep = 256
    /// Registers that are decided at once, of all fleets; half of what the core takes.
    static let inFlightMax = Limits.proposalsMax / 2
    static let ledgersMax = Limits.registersMax

    let own: NodeID
    let inherited: InheritedNumbers

    // As a home.
    private var wants: [NumberRequest: Want] = [:]
    private var wanted: UInt64 = 0
    private var patience = VoterPatience()
    /// The answer of the last proposer that could not decide.
    private var said: (reason: PendingReason, until: Instant)?

    // As a proposer.
    /// Never iterated in the order of its hashes.
    var ledgers: [FleetName: Ledger] = [:]
    /// Fleets that wait for room to begin a step.
    var ready: [FleetName] = []
    var inFlight: [RegisterKey: FleetName] = [:]
    /// Decided, and not in the map when last looked.
    var unspread: [NumberKey: ClusterIdentity] = [:]
    /// Before this, a roll is read only for a home that asks. nil until the first majority.
    private(set) var tendsFrom: Instant?

    var deadlines = DeadlineQueue<Due>()
    private var lineage: Lineage?
    private var seen: (candidates: [NodeID], hasMajority: Bool) = ([], false)

    enum Due: Sendable {
        case want(NumberRequest)
        case ledger(FleetName)
        case spread(NumberKey)
        case tend(FleetName)
    }

    private struct Want: Sendable {
        /// In the order of wanting.
        var order: UInt64
        var retries = 0
        var dueAt: Instant

        /// 150, 150, 300, 600, 1,200 and then 2,000 ms. The fifth ask goes to another voter if none was answered
        /// (`VoterPatience`).
        mutating func again(at now: Instant) {
            retries += 1
            dueAt =
                now
                + min(NumberAuthority.retryMin * (1 << max(0, min(retries, 5) - 1)), NumberAuthority.retryMax)
        }
    }

    init(own: NodeID, inherited: InheritedNumbers = InheritedNumbers()) {
        self.own = own
        self.inherited = inherited
    }

    var nextDeadline: Instant? { deadlines.next }
    var wantCount: Int { wants.count }

    /// Why a cluster of any home has no number, as far as this node knows.
    func reason(at now: Instant, _ view: NumberView) -> PendingReason {
        if let obstacle = view.obstacle { return obstacle }
        if let said, said.until > now { return said.reason }
        return .deciding
    }

    /// A cluster of this home has no number. A second call has no effect.
    mutating func want(
        _ request: NumberRequest, at now: Instant, _ view: NumberView, into outbox: inout NumberOutbox
    ) {
        guard wants[request] == nil else { return }
        wanted += 1
        wants[request] = Want(order: wanted, dueAt: now + Self.retryMin)
        deadlines.add(.want(request), at: now + Self.retryMin)
        ask(request, at: now, view, into: &outbox)
        proposeAll(at: now, view, into: &outbox)
    }

    /// The map has the number, or the cluster has another home or fleet now.
    mutating func unwant(_ request: NumberRequest) { wants[request] = nil }

    /// - Parameter messages: numbers among them are attested by a voter.
    mutating func receive(
        _ messages: [NumberMessage], from sender: NodeID, at now: Instant, _ view: NumberView,
        into outbox: inout NumberOutbox
    ) {
        for message in messages {
            switch message {
            case .ask(let request):
                serve(request, for: sender, at: now, view, into: &outbox)
            case .told, .waits:
                heard(message, from: sender, at: now, into: &outbox)
            }
        }
        proposeAll(at: now, view, into: &outbox)
    }

    /// The voters or the members changed.
    /// - Returns: whether other voters can be asked than before.
    @discardableResult
    mutating func changed(at now: Instant, _ view: NumberView, into outbox: inout NumberOutbox) -> Bool {
        if lineage != view.voting.lineage {
            lineage = view.voting.lineage
            forgetLedgers()
        }
        if !view.voting.isVoter, !ledgers.isEmpty { forgetLedgers() }
        guard seen != (view.candidates, view.voting.hasMajority) else { return false }
        if view.voting.hasMajority, !seen.hasMajority {
            tendsFrom = tendsFrom == nil ? now : now + Self.reunionSpan
        }
        seen = (view.candidates, view.voting.hasMajority)
        patience.reset()
        for (request, _) in wants.sorted(by: { $0.value.order < $1.value.order }) {
            wants[request]?.retries = 0
            wants[request]?.dueAt = now + Self.retryMin
            deadlines.add(.want(request), at: now + Self.retryMin)
            ask(request, at: now, view, into: &outbox)
        }
        for fleet in ledgers.keys.sorted() {
            ledgers[fleet]?.stopResting()
            ready.append(fleet)
        }
        proposeAll(at: now, view, into: &outbox)
        return true
    }

    mutating func wake(at now: Instant, _ view: NumberView, into outbox: inout NumberOutbox) {
        while let (due, subject) = deadlines.takeDue(at: now) {
            switch subject {
            case .want(let request):
                guard var want = wants[request], want.dueAt == due else { continue }
                want.again(at: now)
                if view.isBusy { want.dueAt = now + Self.retryMax }
                wants[request] = want
                deadlines.add(.want(request), at: want.dueAt)
                ask(request, at: now, view, into: &outbox)
            case .ledger(let fleet):
                ready.append(fleet)
            case .spread(let key):
                spread(key, at: now, view, into: &outbox)
            case .tend(let fleet):
                tend([fleet], at: now, view, into: &outbox)
            }
        }
        proposeAll(at: now, view, into: &outbox)
    }

    private mutating func ask(
        _ request: NumberRequest, at now: Instant, _ view: NumberView, into outbox: inout NumberOutbox
    ) {
        let order = ProposerOrder.of(view.candidates, for: request.fleet)
        guard let voter = patience.choose(among: order, isBusy: view.isBusy, at: now) else { return }
        patience.asked(voter, at: now)
        if voter == own {
            serve(request, for: own, at: now, view, into: &outbox)
        } else {
            outbox.messages.append((voter, .ask(request)))
        }
    }

    /// A proposer answered this home.
    mutating func heard(
        _ answer: NumberMessage, from voter: NodeID, at now: Instant, into outbox: inout NumberOutbox
    ) {
        switch answer {
        case .ask: break
        case .told(let number):
            patience.answered(voter)
            said = nil
            if wants.removeValue(forKey: answer.request) != nil { outbox.writes.append(number) }
        case .waits(_, .deciding):
            patience.answered(voter)
        case .waits(_, let reason):
            said = (reason, now + Ledger.retryFull)
        }
    }
}
