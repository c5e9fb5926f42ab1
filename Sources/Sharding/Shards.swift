import DequeModule
package import GossipCore

/// All that one node does about shards, without input or output (docs/internals/grants.md). It passes the requests of
/// its bots on to the coordinators of their pools. As a voter it also takes part in coordinating pools. Its
/// purpose is INV-3.
package struct Shards: Sendable {
    package let own: NodeID
    private let boot: UInt64
    private let terms: ShardTerms
    private var requests: BotRequests
    private var pools: [ApplicationID: Pool] = [:]
    private var voters: [NodeID] = []
    private var isVoter = false
    private var dead: Set<NodeID> = []
    package private(set) var isDraining = false
    private var isYielding = false
    private var conditions = PoolConditions()
    package private(set) var oldVoters: Set<NodeID> = []
    /// The coordinators that had this node ask Discord.
    private var discordAskers: [ApplicationID: NodeID] = [:]
    /// Messages to send. Those to this node itself are handled before `handle` returns.
    private var messages: Deque<BotRequests.Message> = []
    /// How often voters look at the pools' registers.
    private static let period = Instant.Span.milliseconds(200)
    private static let idlePeriod = Instant.Span.seconds(2)
    private static let pause = Instant.Span.milliseconds(20)
    private var wokeAt = Instant.zero
    /// Of the last input.
    private var now = Instant.zero

    /// - Parameter boot: random at each start, and never used twice.
    package init(own: NodeID, boot: UInt64, terms: ShardTerms) {
        self.own = own
        self.boot = boot
        self.terms = terms
        requests = BotRequests(own: own, boot: boot, terms: terms)
    }

    /// When to hand in `.wake` at the latest. A voter hands in a `.copy` of each pool's register first.
    package var nextDeadline: Instant? {
        var earliest = requests.nextDeadline
        guard isVoter, !pools.isEmpty else { return earliest }
        // Without a size there is nothing to coordinate, unless a register says otherwise.
        let look = wokeAt + (pools.values.contains { $0.isWanted } ? Self.period : Self.idlePeriod)
        earliest = min(earliest ?? look, look)
        for pool in pools.values {
            guard let deadline = pool.nextDeadline(at: now) else { continue }
            // A pool that is due may have to wait for a decision. So it is not woken all the time.
            earliest = min(earliest ?? deadline, max(deadline, wokeAt + Self.pause))
        }
        return earliest
    }

    /// The pools that this node knows of.
    package var applications: [ApplicationID] { pools.keys.sorted() }

    /// The coordinator of a pool, as far as this node knows.
    package func coordinator(of application: ApplicationID) -> NodeID? {
        pools[application]?.coordinator(at: now) ?? requests.coordinator(of: application)
    }

    /// Whether there is such a pool, as far as the nodes say.
    package func isWanted(_ application: ApplicationID) -> Bool { pools[application]?.isWanted ?? false }

    /// Whether this node coordinates a pool now.
    package func isCoordinator(of application: ApplicationID, at now: Instant) -> Bool {
        pools[application]?.isCoordinator(at: now) ?? false
    }

    package func coordinatesAny(at now: Instant) -> Bool {
        pools.values.contains { $0.isCoordinator(at: now) }
    }

    /// Whether this node coordinates a pool now, and knows all of its shards.
    package func isServing(_ application: ApplicationID, at now: Instant) -> Bool {
        pools[application]?.isServing(at: now) ?? false
    }

    /// The shards of a pool that changed since the last call, if this node coordinates it.
    package mutating func takeChanges(of application: ApplicationID, all: Bool) -> [Int] {
        pools[application]?.takeChanges(all: all) ?? []
    }

    package func row(_ key: Int, of application: ApplicationID, at moment: Moment) -> ShardRow? {
        pools[application]?.row(key, at: moment)
    }

    /// The one door.
    /// - Parameter now: of a clock that also counts suspend; never earlier than the last one.
    package mutating func handle(_ input: ShardInput, at now: Instant, into outbox: inout ShardOutbox) {
        self.now = now
        switch input {
        case .voters(let voters, let isVoter):
            self.voters = voters
            self.isVoter = isVoter
            requests.know(voters: voters)
            if !voters.contains(own) { resign(at: now, into: &outbox) }
        case .yields(let isYielding): self.isYielding = isYielding
        case .conditions(let conditions): (self.conditions, requests.isBusy) = (conditions, conditions.isBusy)
        case .oldVoters(let voters): oldVoters = voters
        case .snapshot(let cluster, let shards):
            for application in applications { pools[application]?.onSnapshot(shards, of: cluster, at: now) }
        case .tokenRefused(let application):
            if let asker = discordAskers[application] { messages.append((asker, .tokenRefused(application))) }
        case .member(let node, let isDead):
            if isDead { dead.insert(node) } else { dead.remove(node) }
        case .pool(let application, let wish):
            pool(application) { $0.wish(wish) }
        case .copy(let application, let value, let mayHaveLostGrants):
            pool(application) { $0.see(value, mayHaveLostGrants: mayHaveLostGrants, at: now) }
        case .message(let sender, let pack):
            for bytes in ShardMessage.unpacked(pack) {
                guard let message = ShardMessage(encoded: bytes) else { continue }
                receive(message, bytes, from: sender, at: now, into: &outbox)
            }
        case .decided(let key, let outcome):
            decided(key, outcome, at: now, into: &outbox)
        case .wake: wake(at: now, into: &outbox)
        case .requests(let all):
            for (id, request, fresh) in all { take(request, id, fresh, at: now, into: &outbox) }
        case .turnsBegun(let application, let sessions):
            if let node = requests.coordinator(of: application) {
                messages += sessions.map { (node, .permitDelivered(application, $0)) }
            }
        case .discord(let application, let info):
            if let asker = discordAskers[application] {
                messages.append((asker, .discord(application, info)))
            }
        case .drain:
            isDraining = true
            if voters.contains(where: { $0 != own && !dead.contains($0) }) { resign(at: now, into: &outbox) }
        case .undrain: isDraining = false
        case .resign: resign(at: now, into: &outbox)
        }
        deliver(at: now, into: &outbox)
        while let application = pools.keys.filter({ pools[$0]?.isBehind == true }).min() {
            withPool(application, into: &outbox) { $0?.advance(at: now, into: &$1) }
            deliver(at: now, into: &outbox)
        }
    }

    /// How slots name an instance or a cluster; zero for none.
    package static func hash(_ name: String?) -> UInt64 {
        guard let name, !name.isEmpty else { return 0 }
        let hash = Blake2b256.hash(Array(name.utf8))
        return max(1, hash.prefix(8).reduce(0) { $0 << 8 | UInt64($1) })
    }

    /// A short hash of what tells processes apart; zero only for an empty name.
    package static func tag(_ name: String) -> UInt32 {
        name.isEmpty ? 0 : max(1, UInt32(truncatingIfNeeded: hash(name)))
    }

    private mutating func pool(_ application: ApplicationID, _ body: (inout Pool) -> Void) {
        body(&pools[application, default: Pool(application, own: own, boot: boot, terms: terms)])
    }
}

// The requests of this node's bots, and what other nodes say.
extension Shards {
    /// Asks the coordinator for a bot or an operator.
    private mutating func take(
        _ request: ShardRequest, _ id: RequestID, _ fresh: SessionID, at now: Instant,
        into outbox: inout ShardOutbox
    ) {
        switch request {
        case _ where requests.isFull: outbox.answers.append((id, .unavailable(retryAfter: 1)))
        // A node that has just started yields for only 3 s.
        case .claim where isYielding && !isDraining: outbox.answers.append((id, .unavailable(retryAfter: 1)))
        case .connect where isDraining || isYielding, .claim where isDraining,
            .beat where isYielding, .identify where isYielding,
            .resize where isYielding, .release where isYielding, .succeed where isYielding:
            outbox.answers.append((id, .unavailable(retryAfter: 5)))
        case .connect(let application, let instance, let cluster, let abilities, let waiter):
            let question = ShardQuestion.connect(
                fresh.request, instance: Self.hash(instance), cluster: Self.hash(cluster), can: abilities,
                waiter: waiter)
            ask(id, application, question, at: now)
        case .claim(let application, let claim): ask(id, application, .claim(fresh.request, claim), at: now)
        case .beat(let application, let session, let report):
            ask(id, application, .beat(session, report), at: now)
        case .disconnect(let application, let session, let handover):
            ask(id, application, .end(session, handover: handover), at: now)
        case .identify(let application, let session, let turn):
            if !turn.isPolled, let former = requests.giveUpIdentify(of: session) {
                outbox.answers.append((former, .unavailable(retryAfter: 1)))
            }
            ask(id, application, .identify(session, age: 0, turn), at: now)
        case .resize(let application, let shards, let mode):
            ask(id, application, .resize(UInt64(max(shards, 1)), mode), at: now)
        case .release(let application, let shard, let since, let reason):
            ask(id, application, .release(shard, since: since, reason), at: now)
        case .succeed(let application, let shard, let since, let order):
            ask(id, application, .succeed(shard, since: since, order), at: now)
        case .switchOver(let application, let session, let time):
            ask(id, application, .switchOver(session, from: time), at: now)
        }
    }

    private mutating func ask(
        _ id: RequestID, _ application: ApplicationID, _ question: ShardQuestion, at now: Instant
    ) {
        if let coordinator = pools[application]?.coordinator(at: now) {
            requests.know(coordinator, of: application)
        }
        if let message = requests.ask(id, application, question, at: now) { messages.append(message) }
    }

    /// Sends the waiting messages. One to this node itself is handled here, and may add more.
    private mutating func deliver(at now: Instant, into outbox: inout ShardOutbox) {
        while let (target, message) = messages.popFirst() {
            if target == own {
                receive(message, from: own, at: now, into: &outbox)
            } else {
                outbox.messages.append(
                    (target, (oldVoters.contains(target) ? message.atFirstLevel : message).encoded))
            }
        }
    }

    /// - Parameter encoded: the message as it arrived. A relay passes that on, with any fields that it does not know.
    private mutating func receive(
        _ message: ShardMessage, _ encoded: [UInt8]? = nil, from sender: NodeID, at now: Instant,
        into outbox: inout ShardOutbox
    ) {
        switch message {
        case .question(let number, let application, let question):
            let asker = Asker(node: sender, relay: nil, number: number)
            if answer(question, application, asker, at: now, into: &outbox) {
                // The node asked another voter first, and would do so again. Tell it who coordinates.
                if BotRequests.isRepetition(number) {
                    messages.append((sender, .coordinator(application, own)))
                }
                return
            }
            guard let coordinator = pools[application]?.coordinator(at: now), coordinator != own,
                coordinator != sender
            else { return }
            let bytes =
                oldVoters.contains(coordinator) ? message.atFirstLevel.encoded : encoded ?? message.encoded
            messages.append((coordinator, .relayed(sender, bytes)))
            messages.append((sender, .coordinator(application, coordinator)))
        case .relayed(let node, let bytes):
            // Only a voter may pass on a question or an answer of another node.
            guard voters.contains(sender) else { return }
            switch ShardMessage(encoded: bytes) {
            case .question(let number, let application, let question)?:
                let asker = Asker(node: node, relay: sender, number: number)
                _ = answer(question, application, asker, at: now, into: &outbox)
            case .answer? where node != own: outbox.messages.append((node, bytes))
            case .answer(let number, let answer)?: messages.append((node, .answer(number, answer)))
            default: break
            }
        case .answer(let number, let answer):
            let (reply, message) = requests.answered(number, answer, by: sender, at: now)
            messages += requests.resume(through: sender, at: now)
            if let reply { outbox.answers.append((reply.id, reply.answer)) }
            if let message { messages.append(message) }
        case .coordinator(let application, let node):
            if voters.contains(sender) { requests.know(node, of: application) }
        case .permitDelivered(let application, let session):
            pools[application]?.permitDelivered(session, at: now)
        case .askDiscord(let application):
            guard voters.contains(sender) else { return }
            discordAskers[application] = sender
            outbox.discordIsDue.append(application)
        case .discord(let application, let info): pools[application]?.take(info, from: sender, at: now)
        case .tokenRefused(let application): pools[application]?.onTokenRefused(at: sender)
        case .farewell(let application, let farewell):
            pools[application]?.take(farewell, from: sender, at: now)
        }
    }
}

// This node as a voter.
extension Shards {
    /// - Returns: whether this node coordinates the pool, so that the answer comes from here.
    private mutating func answer(
        _ question: ShardQuestion, _ application: ApplicationID, _ asker: Asker, at now: Instant,
        into outbox: inout ShardOutbox
    ) -> Bool {
        // A former voter cannot free the slot any more, and its successor would wait for the end of the lease.
        if question.endedSession != nil, !voters.contains(own) { return false }
        return withPool(application, into: &outbox) { $0?.ask(question, asker, at: now, into: &$1) ?? false }
    }

    private mutating func decided(
        _ key: RegisterKey, _ outcome: Outcome, at now: Instant, into outbox: inout ShardOutbox
    ) {
        guard let application = pools.first(where: { $0.value.owns(key) })?.key else { return }
        withPool(application, into: &outbox) { $0?.decided(key, outcome, at: now, into: &$1) }
    }

    private mutating func wake(at now: Instant, into outbox: inout ShardOutbox) {
        let (repeated, replies) = requests.wake(at: now)
        messages.append(contentsOf: repeated)
        for reply in replies { outbox.answers.append((reply.id, reply.answer)) }
        wokeAt = now
        guard isVoter else { return }
        for application in applications {
            let rank = rank(for: application)
            withPool(application, into: &outbox) { $0?.wake(rank: rank, at: now, into: &$1) }
        }
    }

    private mutating func resign(at now: Instant, into outbox: inout ShardOutbox) {
        for application in applications {
            withPool(application, into: &outbox) { $0?.resign(at: now, into: &$1) }
        }
    }

    /// This voter's place among those that may take a pool over. It differs from pool to pool, which spreads
    /// them.
    private func rank(for application: ApplicationID) -> Int {
        let resigned = pools[application]?.record.flatMap { $0.state == .resigned ? $0.coordinator : nil }
        func weight(_ voter: NodeID) -> UInt64 { (voter.low ^ application.number) &* 0x9E37_79B9_7F4A_7C15 }
        let candidates = voters.filter { ($0 == own || !dead.contains($0)) && $0 != resigned }
        let place =
            candidates.contains(own) ? candidates.count { weight($0) < weight(own) } : candidates.count
        return isDraining ? place + voters.count : place
    }

    /// `PoolRecord.keepers` of all pools.
    package var keepers: [NodeID] { pools.values.flatMap { $0.record?.keepers ?? [] } }

    /// Lets a pool do something, and carries out what it wants.
    @discardableResult
    private mutating func withPool<Result>(
        _ application: ApplicationID, into outbox: inout ShardOutbox,
        _ act: (inout Pool?, inout Pool.Outbox) -> Result
    ) -> Result {
        var wants = Pool.Outbox()
        pools[application]?.isYielding = isYielding
        conditions.onlyVoter = voters.count == 1 && voters[0] == own ? own : nil
        conditions.isStopped = conditions.stopped.contains(application)
        pools[application]?.conditions = conditions
        let result = act(&pools[application], &wants)
        outbox.proposals += wants.proposals
        for (asker, answer) in wants.replies {
            let message = ShardMessage.answer(asker.number, answer)
            messages.append(
                asker.relay.map { ($0, .relayed(asker.node, message.encoded)) } ?? (asker.node, message))
        }
        for farewell in wants.farewells {
            messages += voters.filter { $0 != own }.map { ($0, .farewell(application, farewell)) }
        }
        if let node = wants.nodeToAskDiscord { messages.append((node, .askDiscord(application))) }
        return result
    }
}
