import DequeModule

/// The voting core of one node, without input or output. A majority of the voters decides registers, and also
/// the change of the voters themselves (docs/internals/voting.md). `Voting+Receiving.swift` votes, and
/// `Voting+Epochs.swift` changes the voters.
///
/// Any node may have a core. But only voters vote, and they take proposals only from voters of their set. So
/// a member that has the group key, but no voter's key, can neither forge a vote nor write a register. All
/// other nodes ask a voter.
package struct Voting: Sendable {
    package let own: NodeID
    let key: SigningKey
    let boot: UInt64
    let timing: VotingTiming
    /// The newest voter set that this node knows; nil if it knows none yet.
    package internal(set) var set: VoterSet?
    /// The set before `set`, if this node knows it.
    var previous: VoterSet?
    /// The only lineage that this node may join while `set` is nil, if an operator chose one. It then founds none
    /// itself.
    let chosenLineage: Lineage?
    /// All of them: they are the only proof by which a new node can tell the real voters.
    var successions: [Epoch: Succession] = [:]
    /// The voters of those sets.
    var elected: Set<NodeID> = []
    /// This node as a voter of `set`. It may still be copying registers.
    var voter: Voter?
    /// This node as a sealed voter of `previous`. New voters may still need its registers.
    var retired: Voter?
    var joining: Joining?
    /// The next set while it is decided, but not yet proven by the seals of a majority.
    var sealing: VoterSet?
    var seals: [NodeID: Signature] = [:]
    /// The voters that have not been heard in the newest epoch, and how often each was told of it.
    var uninformed: [NodeID: Int] = [:]
    var proposer: Proposer
    var journal: Journal
    var driveAt: Instant?
    /// Packets that this node sends to itself.
    var loopback: Deque<[UInt8]> = []
    var now: Instant

    /// - Parameters:
    ///   - boot: the `BootID.low` of this run. It is random, and never used again.
    ///   - rows: the rows of the store, in any order.
    ///   - lineage: the one that this node may join, unless the store names another one (`member-agent adopt`).
    ///   - seed: the seed for the back-off.
    package init(
        key: SigningKey, boot: UInt64, timing: VotingTiming, seed: UInt64, rows: [VotingRow],
        lineage: Lineage? = nil, now: Instant
    ) throws(VotingRestoreError) {
        let restored = try VotingRestored(rows)
        own = key.id
        self.key = key
        self.boot = boot
        self.timing = timing
        self.now = now
        proposer = Proposer(own: key.id, boot: boot, timing: timing, seed: seed)
        journal = Journal(sequence: restored.sequence)
        set = restored.set
        chosenLineage = restored.chosenLineage ?? lineage
        previous = restored.previous
        successions = restored.successions
        elected = Set(successions.values.lazy.flatMap(\.next.voters).map(\.id))
        if let set { voter = restored.voter(of: set, own: own) }
        if let previous { retired = restored.voter(of: previous, own: own) }
        if let set, set.contains(own), voter?.isActive != true { join(set) }
        startInforming()
        driveAt = now
    }

    /// When `wake` has to be called at the latest; nil if nothing is due.
    package var nextDeadline: Instant? {
        Instant.earlier(proposer.nextDeadline, driveAt)
    }

    /// How long a decision takes at present, by measured round trips and writes.
    func decisionTime(at now: Instant) -> Instant.Span {
        proposer.phaseTime(at: now, writeTime: journal.writeTime(at: now)) * 2
    }

    /// Whether this node votes now.
    package var isVoting: Bool { voter?.mayVote ?? false }

    /// Whether this node gave up its vote in the newest epoch, because its disk is an old one.
    package var isResigned: Bool { voter?.isResigned ?? false }

    /// Founds the voters of a mesh, with this node as the only one. Nothing happens if this node already
    /// knows voters.
    /// - Parameter lineage: random.
    package mutating func found(_ lineage: Lineage, at now: Instant, into outbox: inout VotingOutbox) {
        guard set == nil, chosenLineage == nil,
            let set = VoterSet(lineage: lineage, epoch: Epoch(1), voters: [key.publicKey])
        else { return }
        advance(to: now)
        let voter = Voter(set: set, own: own, isActive: true, sequence: journal.sequence)
        self.set = set
        self.voter = voter
        journal.write([VotingRows.set(set), VotingRows.standing(voter)], into: &outbox)
        announce(.epoch(set), into: &outbox)
        announce(.voting, into: &outbox)
        finish(into: &outbox)
    }

    /// Takes a voter set without proof if this node knows none. The set comes from the map or from an
    /// operator.
    package mutating func adopt(_ set: VoterSet, at now: Instant, into outbox: inout VotingOutbox) {
        guard self.set == nil, chosenLineage == nil || chosenLineage == set.lineage else { return }
        advance(to: now)
        self.set = set
        journal.write([VotingRows.set(set)], into: &outbox)
        announce(.epoch(set), into: &outbox)
        finish(into: &outbox)
    }

    /// Takes a succession from the map, and goes to the next epoch if it is valid.
    mutating func take(_ succession: Succession, at now: Instant, into outbox: inout VotingOutbox) {
        advance(to: now)
        learn(succession, into: &outbox)
        finish(into: &outbox)
    }

    /// Whether the voters are changing.
    var isChanging: Bool {
        sealing != nil || joining != nil || voter?.acceptor.isSealed == true
            || proposer.isProposing(.successor)
    }

    /// The entry by which the map proves `set`; nil if this node cannot prove it, or is no voter of it or of
    /// the set before.
    func proof(of set: VoterSet) -> VoterSetEntry? {
        guard set == self.set, set.contains(own) || previous?.contains(own) == true else { return nil }
        guard let previous else { return .founding(set) }
        return successions[previous.epoch].map { .succession($0) }
    }

    /// Whether a node is or was a voter, in the sets that this node knows.
    func hasElected(_ node: NodeID) -> Bool {
        set?.contains(node) == true || previous?.contains(node) == true
            || elected.contains(node)
    }

    /// The voter set before this one; nil if this node does not know it.
    /// - Parameter founding: the first one of the lineage.
    func set(before next: VoterSet, _ founding: VoterSet?) -> VoterSet? {
        let known = [set, previous, founding, successions[Epoch(next.epoch.number &- 2)]?.next].compactMap(
            \.self)
        return known.first { $0.epoch.next == next.epoch }
    }

    /// The proof of the set that followed an epoch.
    func succession(of epoch: Epoch) -> Succession? { successions[epoch] }

    /// Starts to decide a register. `VotingEvent.settled` follows.
    /// - Parameter span: the time after which the outcome is reported as unknown. Twice the `decisionTime` is added.
    /// - Returns: false if this node is no voter, is already deciding this register, or is deciding too many.
    package mutating func propose(
        _ key: RegisterKey, _ change: RegisterChange, for span: Instant.Span, at now: Instant,
        into outbox: inout VotingOutbox
    ) -> Bool {
        guard let set, set.contains(own) else { return false }
        advance(to: now)
        defer { finish(into: &outbox) }
        return proposer.propose(key, change, for: span, at: now)
    }

    /// Takes a packet from another node.
    /// - Parameter sender: the node that gets the answer. A signed packet names its sender itself.
    package mutating func receive(
        _ packet: VotingPacket, from sender: NodeID, at now: Instant, into outbox: inout VotingOutbox
    ) {
        advance(to: now)
        receive(packet, from: sender, into: &outbox)
        finish(into: &outbox)
    }

    /// A write of the outbox is on the disk, and so are all before it.
    package mutating func persisted(_ sequence: UInt64, at now: Instant, into outbox: inout VotingOutbox) {
        advance(to: now)
        for item in journal.persisted(sequence) {
            switch item {
            case .packet(let packet): emit(packet, into: &outbox)
            case .event(let event): outbox.events.append(event)
            }
        }
        finish(into: &outbox)
    }

    package mutating func wake(at now: Instant, into outbox: inout VotingOutbox) {
        advance(to: now)
        if let driveAt, driveAt <= now { drive(into: &outbox) }
        finish(into: &outbox)
    }

    private mutating func advance(to now: Instant) { self.now = max(self.now, now) }

    /// Ends every step. The proposer acts, and this node handles its packets to itself until none is left.
    private mutating func finish(into outbox: inout VotingOutbox) {
        repeat {
            while let bytes = loopback.popFirst() {
                if let packet = try? VotingPacket(bytes) { receive(packet, from: own, into: &outbox) }
            }
            let proposers = set.flatMap { $0.contains(own) ? $0 : nil }
            journal.measure(at: now)
            proposer.wake(at: now, proposers, writeTime: journal.writeTime(at: now))
            sendRequests(into: &outbox)
            for (key, outcome) in proposer.takeOutcomes() { settled(key, outcome, into: &outbox) }
        } while !loopback.isEmpty
    }

    private mutating func settled(
        _ key: RegisterKey, _ outcome: Outcome, into outbox: inout VotingOutbox
    ) {
        if key == .successor, case .decided(let value?) = outcome { startSealing(value) }
        outbox.events.append(.settled(key, outcome))
    }
}
