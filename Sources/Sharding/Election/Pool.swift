import GossipCore

/// One application's pool at a voter: the election of its coordinator, and the coordinator itself while that
/// is this voter.
struct Pool: Sendable {
    private let key: RegisterKey
    private let slots: RegisterKey
    private let terms: ShardTerms
    private var election: Election
    private var coordinator: PoolCoordinator?
    private var wish = PoolWish()
    /// Whether the wish changed after the last renewal was asked for.
    private var isWishNew = false
    /// Whether another mesh gives out the shards (docs/internals/voting.md, Quarrels). The coordinator then stays, so that no
    /// voter takes over that does not know it yet, but it does not act.
    var isYielding = false
    /// Whether questions have left work for `advance`. It is done once for all that arrive together.
    private(set) var isBehind = false
    var conditions = PoolConditions() {
        didSet { election.adapt(to: conditions, terms) }
    }

    /// All that a pool wants done.
    struct Outbox: Sendable {
        var proposals: [(key: RegisterKey, change: RegisterChange)] = []
        var replies: [PoolCoordinator.Reply] = []
        /// The node that is to ask Discord.
        var nodeToAskDiscord: NodeID?
        /// For the other voters.
        var farewells: [Farewell] = []
    }

    init(_ application: ApplicationID, own: NodeID, boot: UInt64, terms: ShardTerms) {
        key = ShardRegisters.pool(application)
        slots = ShardRegisters.slots(0, of: application)
        self.terms = terms
        election = Election(own: own, boot: boot)
    }

    /// The value of the pool's register, as far as this voter knows.
    var record: PoolRecord? { election.newest }

    /// The coordinator of the pool; nil while there seems to be none.
    func coordinator(at now: Instant) -> NodeID? { election.coordinator(at: now) }

    private func mayAct(at now: Instant) -> Bool { !isYielding && election.mayAct(at: now) }

    /// Whether this voter coordinates the pool.
    func isCoordinator(at now: Instant) -> Bool { coordinator != nil && mayAct(at: now) }

    /// Whether this voter coordinates the pool, and knows all of its shards.
    func isServing(at now: Instant) -> Bool {
        isCoordinator(at: now) && coordinator?.hasReadAll ?? false
    }

    /// The shards that changed since the last call, if this voter coordinates the pool.
    mutating func takeChanges(all: Bool) -> [Int] { coordinator?.takeChanges(all: all) ?? [] }

    func row(_ key: Int, at moment: Moment) -> ShardRow? {
        coordinator?.row(key, election.record, at: moment)
    }

    var isWanted: Bool { wish.isWanted || election.newest != nil }

    mutating func wish(_ wish: PoolWish) {
        guard wish != self.wish else { return }
        self.wish = wish
        isWishNew = true
    }

    /// Looks at this voter's own copy of the pool's register.
    mutating func see(_ value: [UInt8]?, mayHaveLostGrants: Bool, at now: Instant) {
        election.mayHaveLostGrants = mayHaveLostGrants
        election.see(value, at: now)
    }

    /// Whether a register is one of this pool's.
    func owns(_ key: RegisterKey) -> Bool { key == self.key || key.at(0) == slots }

    mutating func resign(at now: Instant, into outbox: inout Outbox) {
        let wasResigning = election.isResigning
        election.resign()
        if let coordinator, !wasResigning, election.isResigning {
            outbox.farewells = coordinator.farewells(at: now)
        }
        advance(at: now, into: &outbox)
    }

    mutating func take(_ farewell: Farewell, from sender: NodeID, at now: Instant) {
        election.take(farewell, from: sender, at: now)
    }

    /// Answers a question, if this voter has the right to.
    /// - Returns: whether it has. The answer may come later.
    mutating func ask(
        _ question: ShardQuestion, _ asker: Asker, at now: Instant, into outbox: inout Outbox
    ) -> Bool {
        guard isCoordinator(at: now) else { return false }
        let answer: CoordinatorAnswer?
        switch question {
        case .beat(let session, let report):
            answer = coordinator?.beat(session, report, at: asker.node, now)
        case .end(let session, let handover):
            answer = coordinator?.end(session, leaving: handover, at: now)
        case .giveBack(let request): answer = coordinator?.giveBack(request, at: now)
        case .connect(let request, let instance, let cluster, let abilities, let waiter):
            answer = coordinator?.connect(
                request, instance: instance, cluster: cluster, can: abilities, waiter: waiter, for: asker,
                at: now)
        case .claim(let request, let claim):
            answer = coordinator?.connect(
                request, instance: claim.host, cluster: 0, can: claim.abilities.union(.askForTurn),
                claim: claim, for: asker, at: now)
        case .identify(let session, let age, let turn):
            answer = coordinator?.identify(session, turn, age: age, for: asker, at: now)
        case .resize(let shards, let mode):
            answer = coordinator?.resize(to: Int(clamping: shards), mode)
        case .release(let shard, let since, let reason):
            answer = coordinator?.release(shard, since: since, reason, at: now)
        case .succeed(let shard, let since, let order):
            answer = coordinator?.succeed(shard, since: since, order, at: now)
        case .switchOver(let session, let time):
            answer = coordinator?.switchOver(session, from: time, at: now)
        }
        if let answer { outbox.replies.append((asker, answer)) }
        if !question.isPeriodic { isBehind = true }
        return true
    }

    mutating func permitDelivered(_ session: SessionID, at now: Instant) {
        coordinator?.permitDelivered(session, at: now)
    }

    mutating func take(_ info: GatewayInfo, from node: NodeID, at now: Instant) {
        coordinator?.take(info, from: node, at: now)
    }

    mutating func onTokenRefused(at node: NodeID) { coordinator?.onTokenRefused(at: node) }

    mutating func onSnapshot(_ shards: [(shard: Int, isUp: Bool)], of cluster: UInt64, at now: Instant) {
        coordinator?.onSnapshot(shards, of: cluster, at: now)
    }

    /// - Parameter rank: this voter's place among those that may take over.
    mutating func wake(rank: Int, at now: Instant, into outbox: inout Outbox) {
        if coordinator == nil, isWanted {
            let wish = wish
            let change = election.takeOver(rank: rank, hold: terms.holdMilliseconds, at: now) { record in
                record.size = wish.size(after: record.size, record.discord)
                record.reach = max(record.reach, UInt64(record.size?.shards ?? 0))
            }
            if let change { outbox.proposals.append((key, change)) }
        }
        advance(at: now, into: &outbox)
        guard mayAct(at: now) else { return }
        outbox.nodeToAskDiscord = coordinator?.nodeToAskDiscord(wish, at: now)
    }

    /// Takes the outcome of a proposal.
    mutating func decided(
        _ key: RegisterKey, _ outcome: Outcome, at now: Instant, into outbox: inout Outbox
    ) {
        if key == self.key {
            let couldAct = mayAct(at: now)
            switch election.decided(outcome, at: now) {
            case .elected(let record, let askedAt, let former):
                coordinator = PoolCoordinator(
                    record, askedAt: askedAt, after: former, terms: terms, at: now)
            case .renewed(let record, let askedAt):
                coordinator?.adopt(record, askedAt: askedAt)
                if !couldAct { coordinator?.excuseSilence(at: now) }
                if !couldAct, terms.runsWithoutMajority { coordinator?.renewAll(at: now) }
            case .ended: coordinator = nil
            case .nothing: break
            }
        } else {
            coordinator?.decided(Int(key.index), outcome)
        }
        // Without a decision the voters are out of reach, or change: the next wake asks again.
        guard case .decided = outcome else { return }
        advance(at: now, into: &outbox)
    }

    /// Renews the term, answers what can be answered now, and changes slots.
    mutating func advance(at now: Instant, into outbox: inout Outbox) {
        isBehind = false
        guard var coordinator = coordinator.take() else { return }
        coordinator.conditions = conditions
        if mayAct(at: now) { coordinator.advance(at: now, into: &outbox.replies) }
        var (wish, isUrgent) = (wish, coordinator.needsRenewal || isWishNew)
        if !conditions.mayGrow { wish.growsTo = nil }
        let renewal = election.renew(isUrgent: isUrgent, at: now) { record in
            coordinator.update(&record, wish, at: now)
        }
        if let renewal {
            isWishNew = false
            outbox.proposals.append((key, renewal))
        }
        if mayAct(at: now) {
            for (block, change) in coordinator.slotProposals() {
                outbox.proposals.append((slots.at(UInt32(block)), change))
            }
        }
        self.coordinator = coordinator
    }

    func nextDeadline(at now: Instant) -> Instant? { coordinator?.nextDeadline(at: now) }
}
