/// How a node finds the others. It dials seeds, dead members and members of its last run, for ever, at a
/// bounded rate.
extension Node {
    /// Members from the store that are pinged in one gossip period.
    private static let verifyBatch = 40
    private static let lookupSpan = Instant.Span.seconds(5)

    /// Runs once a dial period. It dials a random absent member, and has the seeds resolved when that is due.
    mutating func dial(into outbox: inout Outbox) {
        guard own.state == .alive else { return }
        let isAlone = !table.slots.contains { $0.record.state.isLiving && $0.isVerified }
        // A seed that starts at the same time may miss the first dial, so the pauses begin short, and double.
        let early = max(configuration.timing.probeTimeout, now - startedAt)
        let pause =
            isAlone && hasOtherSeeds
            ? min(early, configuration.timing.dialPeriod) : configuration.timing.dialPeriod
        // Up to a quarter more or less, so that nodes that started together do not dial in step.
        let period = Int(pause.nanoseconds)
        let span = period * 3 / 4 + random.below(period / 2 + 1)
        schedule[.dial] = now + Instant.Span(nanoseconds: Int64(span))
        if let absent = randomAbsent() { dial(absent, into: &outbox) }
        if isAlone {
            catchUp.foundNoMember(knowsOfPeers: knowsOfPeers)
            if let address = contacts.unsigned.randomElement(using: &random) {
                dial(.unknown, at: address, position: nil, into: &outbox)
            }
        }
        if configuration.hasSeeds, contacts.areSeedsDue(isAlone: isAlone) {
            outbox.events.append(.resolveSeeds)
        }
    }

    /// Whether a peer may know something that this node does not: a seed, or a member that neither left nor
    /// was forgotten.
    private var knowsOfPeers: Bool {
        hasOtherSeeds || !contacts.unsigned.isEmpty || table.slots.contains { $0.record.state < .left }
    }

    /// Whether `--join` may name another node than this one.
    package var hasOtherSeeds: Bool { configuration.hasSeeds && contacts.mayHaveSeeds }

    /// Whether this node is a synchronised member of its mesh, or there is no other node yet that it could join.
    ///
    /// A node with a wrong key finds seeds that do not answer. The first node of a mesh finds no other seed.
    package var hasJoined: Bool {
        if !isAlone, isSynchronised, voting.hasMajority { return true }
        return (isAlone || isSynchronised) && hasMetSeeds
    }

    /// Whether this node has started, and the voters cannot spare another host yet (`Readiness`).
    package var awaitsVoters: Bool {
        voting.isResigned || electorate.awaitsVoters(hasMetSeeds: hasMetSeeds, view)
    }

    private var hasMetSeeds: Bool {
        // The name of this node may be resolved before the others.
        let knowsSeeds = contacts.areSeedsResolved && now - startedAt >= Self.lookupSpan
        guard !configuration.hasSeeds || knowsSeeds else { return false }
        return contacts.seeds.allSatisfy { seed in
            table.slots.contains { $0.record.gossip == seed && $0.record.state.isLiving && $0.isVerified }
        }
    }

    /// Takes the addresses of the seeds, and dials those that no living member has.
    mutating func join(_ addresses: [Address], into outbox: inout Outbox) {
        contacts.resolved(addresses, own: own.gossip)
        guard own.state == .alive else { return }
        var unknown = contacts.seeds
        for slot in table.slots where slot.record.state.isLiving && slot.isVerified {
            unknown.removeAll { $0 == slot.record.gossip }
            if unknown.isEmpty { return }
        }
        for address in unknown { dial(.unknown, at: address, position: nil, into: &outbox) }
    }

    /// A random member that is dead or has not been heard in this run.
    private mutating func randomAbsent() -> NodeID? {
        var count = 0
        var chosen: NodeID?
        for slot in table.slots where slot.record.state == .dead || !slot.isVerified {
            count += 1
            if random.below(count) == 0 { chosen = slot.record.id }
        }
        return chosen
    }

    /// Pings the members from the store, many at a time. One that has changed meanwhile, or gives no answer, is dialled later.
    mutating func verifyNext(into outbox: inout Outbox) {
        guard own.state == .alive else { return }
        var dialled = 0
        while dialled < Self.verifyBatch, prober.hasRoomForDials, link.gossip.isHalfFull,
            let id = contacts.takeStored()
        {
            guard let position = table.find(id), !table[position].isVerified else { continue }
            dial(
                id, at: table[position].record.gossip, position: position, reconciles: dialled == 0,
                into: &outbox)
            dialled += 1
        }
        if contacts.hasStored { schedule[.verify] = now + configuration.timing.gossipPeriod }
    }

    /// Dials a random member while this node lacks what the others know. Waiting for the next probe would
    /// cost a joiner seconds.
    mutating func dialToCatchUp(into outbox: inout Outbox) {
        guard own.state == .alive, catchUp.isNeeded else { return }
        schedule[.catchUp] = now + catchUp.nextWait(configuration.timing.gossipPeriod)
        ring.pick(1, using: &random)
        guard let peer = ring.picked.first, let position = table.find(peer) else { return }
        askForProofs(at: table[position].record.gossip, into: &outbox)
        dial(peer, into: &outbox)
    }

    /// Begins to catch up, unless that is under way or not needed.
    mutating func startCatchingUp() {
        guard catchUp.isNeeded, schedule[.catchUp] == nil, table.livingCount > 0 else { return }
        catchUp.begin()
        let wait = configuration.timing.gossipPeriod * 5
        schedule[.catchUp] =
            now + Instant.Span(nanoseconds: Int64(random.below(max(1, Int(wait.nanoseconds)))))
    }

    private mutating func dial(_ member: NodeID, into outbox: inout Outbox) {
        guard let position = table.find(member) else { return }
        dial(member, at: table[position].record.gossip, position: position, into: &outbox)
    }

    /// Sends a ping with this node's record, the target's record if it is not alive, and the first frame of a
    /// reconciliation. So one round trip shows both sides who is there, and begins to find what they lack.
    private mutating func dial(
        _ target: NodeID, at address: Address, position: Int?, reconciles: Bool = true,
        into outbox: inout Outbox
    ) {
        let challenge = random.next()
        // If there is no room for the probe, the fingerprint in the answer is not compared. The news in it
        // still counts.
        _ = prober.startPing(
            target, at: address, for: .dial, challenge: challenge,
            until: now + configuration.timing.probeTimeout * Prober.pings,
            now: now)
        var datagram = datagram(to: address, in: &outbox)
        datagram.append(ping(challenge, low: target.low), in: &outbox)
        // Every other dial of a dead member is small, so that it also passes a path that drops large datagrams.
        if let position, !table[position].record.state.isLiving, challenge.isMultiple(of: 2) {
            datagram.append(.member(table[position].record), in: &outbox)
            return finishGossip(datagram, in: &outbox)
        }
        datagram.append(.member(own), in: &outbox)
        if let position {
            if table[position].record.state.isLiving {
                addSuspicion(of: position, in: &datagram, &outbox)
            } else {
                datagram.append(.member(table[position].record), in: &outbox)
            }
        }
        appendLineage(to: &datagram, in: &outbox)
        guard reconciles else { return finishGossip(datagram, in: &outbox) }
        let opening = Reconciler.opening(replica.index)
        for ranges in opening.ranges { datagram.append(.ranges(ranges), in: &outbox) }
        for items in opening.items { datagram.append(.items(items), in: &outbox) }
        finishGossip(datagram, in: &outbox)
    }
}

extension NodeID {
    /// Stands for a seed of which only the address is known.
    static let unknown = NodeID(high: 0, low: 0)
    var isUnknown: Bool { self == .unknown }
}
