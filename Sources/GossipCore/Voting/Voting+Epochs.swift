// How one voter set replaces another (docs/internals/voting.md, Epochs). The register `successor` decides the next set.
// The voters are sealed, and the seals of a majority prove it. Then the new voters copy the registers of a
// majority.
extension Voting {
    /// A voter is told of a new epoch in this many drive periods, each time. After that it is told once in as
    /// many periods, and for ever if it is a new voter.
    static let remindersMax = 20
    /// Successions in one answer to a node that is behind.
    static let successionsPerAnswer = 4

    /// Proposes the next voter set. `VotingEvent.epoch` follows when a set is decided, which may be another
    /// one.
    /// - Returns: false if this node is no voter, or there are not one, three or five new ones.
    package mutating func replace(
        with voters: [VoterKey], at now: Instant, into outbox: inout VotingOutbox
    ) -> Bool {
        guard let set, let next = VoterSet(lineage: set.lineage, epoch: set.epoch.next, voters: voters) else {
            return false
        }
        return propose(.successor, .ifEmpty(next.encoded()), for: .seconds(30), at: now, into: &outbox)
    }

    /// The next voter set is decided. Now the voters have to be sealed.
    mutating func startSealing(_ value: [UInt8]) {
        guard let set, let next = try? VoterSet(decoding: value), isNext(next, after: set) else { return }
        sealing = next
        driveSoon()
    }

    private func isNext(_ next: VoterSet, after set: VoterSet) -> Bool {
        next.lineage == set.lineage && set.epoch < set.epoch.next && next.epoch == set.epoch.next
    }

    /// Seals this voter, because another one says that `next` is decided.
    mutating func seal(_ next: VoterSet, for sender: NodeID, into outbox: inout VotingOutbox) {
        guard let set, var voter, voter.mayVote, isNext(next, after: set) else { return }
        if !voter.acceptor.isSealed {
            voter.acceptor.seal()
            voter.next = next
            self.voter = voter
            sealing = next
            journal.write([VotingRows.standing(voter)], into: &outbox)
            driveSoon()
        }
        guard voter.next == next else { return }
        sendSeal(next, of: voter, to: sender, into: &outbox)
    }

    mutating func sendSeal(
        _ next: VoterSet, of voter: Voter, to node: NodeID, into outbox: inout VotingOutbox
    ) {
        let signature = key.sign(Succession.statement(voter.set.id, next.id))
        sendWhenDurable(
            .sealed(next: next, sequence: journal.sequence, signature), in: voter.set, to: node, into: &outbox
        )
    }

    /// Takes the seal of a voter. The seals of a majority prove the next set.
    mutating func collect(
        _ signature: Signature, of sender: NodeID, for next: VoterSet, into outbox: inout VotingOutbox
    ) {
        guard let set, let key = set.key(of: sender), isNext(next, after: set),
            key.verifies(signature, of: Succession.statement(set.id, next.id))
        else { return }
        if sealing == nil { sealing = next }
        guard sealing == next else { return }
        seals[sender] = signature
        guard seals.count >= set.majority else { return }
        let proof = seals.sorted { $0.key < $1.key }.prefix(set.majority)
        learn(
            Succession(
                previous: set.id, next: next, seals: proof.map { .init(voter: $0.key, signature: $0.value) }),
            into: &outbox)
    }

    /// Goes to the next epoch if `succession` proves it.
    mutating func learn(_ succession: Succession, into outbox: inout VotingOutbox) {
        guard let set, succession.isValid(after: set) else { return }
        let next = succession.next
        var rows = [
            VotingRows.set(next), VotingRows.previous(set), VotingRows.succession(succession, of: set.epoch),
        ]
        if let retired { rows += VotingRows.removal(of: retired) }
        retired = voter
        retired?.acceptor.seal()
        retired?.next = next
        if let retired { rows.append(VotingRows.standing(retired)) }
        successions[set.epoch] = succession
        elected.formUnion(next.voters.map(\.id))
        previous = set
        self.set = next
        voter = nil
        joining = nil
        sealing = nil
        seals = [:]
        startInforming()
        if next.contains(own) { join(next) }
        if let voter { rows.append(VotingRows.standing(voter)) }
        journal.write(rows, into: &outbox)
        proposer.restart(at: now)
        announce(.epoch(next), into: &outbox)
        takeOwn(into: &outbox)
        driveSoon()
    }

    /// Begins to copy the registers of the former epoch.
    mutating func join(_ set: VoterSet) {
        voter = voter ?? Voter(set: set, own: own, sequence: journal.sequence)
        joining = previous.map { Joining(previous: $0) }
    }

    /// Counts this node's own registers as those of one old voter.
    mutating func takeOwn(into outbox: inout VotingOutbox) {
        if let retired, retired.mayServe, joining?.cursor(of: own) != nil {
            joining?.take(retired.acceptor.registers, of: own)
        }
        activate(into: &outbox)
    }

    /// Begins to vote if this node has all registers.
    mutating func activate(into outbox: inout VotingOutbox) {
        guard var voter, voter.isAttested, !voter.isResigned else { return }
        if voter.isActive { return }
        guard let joining, joining.isComplete else { return }
        voter.acceptor = Acceptor(registers: joining.merged)
        voter.isActive = true
        self.voter = voter
        self.joining = nil
        var rows = [VotingRows.standing(voter)]
        for key in joining.merged.keys.sorted() {
            guard let state = joining.merged[key] else { continue }
            rows.append(VotingRows.register(key, state, in: voter.set.epoch))
        }
        journal.write(rows, into: &outbox)
        announce(.voting, into: &outbox)
    }

    mutating func fetch(from node: NodeID, into outbox: inout VotingOutbox) {
        guard let set, let key = joining?.cursor(of: node) else { return }
        send(.fetch(after: key), in: set, to: node, into: &outbox)
    }

    /// Sends a page of this sealed voter's registers to a new voter.
    mutating func servePage(after key: RegisterKey, to node: NodeID, into outbox: inout VotingOutbox) {
        guard let retired, retired.mayServe, node != own else { return }
        let items = retired.acceptor.page(after: key)
        let run = Self.split(items.found).first ?? []
        sendWhenDurable(
            .page(after: key, isLast: items.isLast && run.count == items.found.count, run), in: retired.set,
            to: node, into: &outbox)
    }

    /// Tells a node that is behind which epochs followed.
    mutating func sendSuccessions(to node: NodeID, after epoch: Epoch, into outbox: inout VotingOutbox) {
        var epoch = epoch
        for _ in 0..<Self.successionsPerAnswer {
            guard let succession = successions[epoch] else { return }
            send(unsigned: .succession(succession), to: node, into: &outbox)
            epoch = epoch.next
        }
    }

    /// Notes that the voters of both sets have to be told of the newest one, until they are heard in it. They
    /// tell each other. All other nodes learn of it from the map.
    mutating func startInforming() {
        uninformed = [:]
        guard let set, let previous, set.contains(own) || previous.contains(own) else { return }
        for voter in previous.voters + set.voters where voter.id != own { uninformed[voter.id] = 0 }
    }

    /// A voter says in the map that it votes in the newest epoch, so it need not be told. Otherwise two
    /// voters that never decide anything together would tell each other for ever.
    mutating func markInformed(_ node: NodeID) { uninformed[node] = nil }

    mutating func driveSoon() { driveAt = now }

    /// Repeats every unfinished step of a change of epoch. So the change survives the loss of any packet, and
    /// of the node that began it.
    mutating func drive(into outbox: inout VotingOutbox) {
        guard let set else {
            driveAt = nil
            return
        }
        var isBusy = false
        for voter in [voter, retired].compactMap(\.self) where !voter.isAttested && !voter.isResigned {
            isBusy = true
            for peer in voter.set.voters where peer.id != own {
                send(.attest(nonce: boot), in: voter.set, to: peer.id, into: &outbox)
            }
        }
        if let voter, voter.mayVote, !voter.acceptor.isSealed, sealing == nil,
            voter.acceptor.registers[.successor]?.value.isEmpty == false
        {
            // A voter began a succession. It is completed even if that voter is gone.
            isBusy = true
            _ = proposer.propose(.successor, .read, for: .seconds(5), at: now)
        }
        if let next = sealing ?? voter?.next, set.contains(own) {
            isBusy = true
            for voter in set.voters { send(.seal(next: next), in: set, to: voter.id, into: &outbox) }
        }
        if let joining {
            isBusy = true
            for voter in joining.previous.voters { fetch(from: voter.id, into: &outbox) }
            takeOwn(into: &outbox)
        }
        for node in uninformed.keys.sorted() {
            isBusy = true
            let told = uninformed[node, default: 0] + 1
            uninformed[node] = told < Self.remindersMax || set.contains(node) ? told : nil
            guard let previous, told < Self.remindersMax || told % Self.remindersMax == 0 else { continue }
            sendSuccessions(to: node, after: previous.epoch, into: &outbox)
        }
        driveAt = isBusy ? now + timing.drivePeriod : nil
    }
}
