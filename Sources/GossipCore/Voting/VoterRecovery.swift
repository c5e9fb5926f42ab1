/// The remains of a mesh whose voters lost their majority for good, and the new lineage that an operator
/// founds from it (docs/internals/voting.md, A majority that is lost for good).
package struct VoterRecovery: Sendable {
    /// The disk of one node.
    package struct State: Sendable {
        package var owner: NodeID
        package var restored: Restored

        package init(owner: NodeID, restored: Restored) {
            self.owner = owner
            self.restored = restored
        }
    }

    /// The newest voter set in any of the states.
    package let set: VoterSet
    /// The voters of this set whose states are here and that did not resign.
    package let survivors: [NodeID]
    /// Whether no recovery is needed, because the survivors are a majority that votes, or can vote.
    package let mayGoOn: Bool
    /// The value that was accepted last for each register, decided or not.
    package let registers: [RegisterKey: [UInt8]]
    /// The entries of all maps, merged.
    package let entries: [Entry]
    /// The highest epoch that any of the states knows.
    package let epoch: Epoch
    private let sequences: [NodeID: UInt64]

    package init(_ states: [State]) throws(VoterRecoveryError) {
        var restored: [NodeID: VotingRestored] = [:]
        for state in states {
            do throws(VotingRestoreError) {
                restored[state.owner] = try VotingRestored(state.restored.rows)
            } catch {
                throw .damaged(state.owner)
            }
        }
        let sets = restored.values.compactMap(\.set)
        guard let set = sets.max(by: { $0.epoch < $1.epoch }) else { throw .noVoters }
        guard sets.allSatisfy({ $0.lineage == set.lineage }) else { throw .lineages }
        self.set = set
        sequences = restored.mapValues(\.sequence)
        epoch = restored.values.reduce(set.epoch) { max($0, $1.highestEpoch) }
        survivors = set.voters.map(\.id).filter { id in
            restored[id].map { $0.voter(of: set, own: id)?.isResigned != true } ?? false
        }
        mayGoOn = Self.mayGoOn(set, restored)
        var registers: [RegisterKey: RegisterState] = [:]
        for state in restored.values {
            for (key, found) in state.lastAccepted { registers.take(key, found.accepted, found.value) }
        }
        self.registers = registers.mapValues(\.value)
        var map: [EntryKey: Entry] = [:]
        for entry in states.lazy.flatMap(\.restored.entries) {
            if let known = map[entry.key], !entry.wins(over: known) { continue }
            map[entry.key] = entry
        }
        entries = map.values.sorted { $0.key < $1.key }
    }

    /// Whether a majority votes, or can still copy the registers from a majority of the former voters.
    private static func mayGoOn(_ set: VoterSet, _ restored: [NodeID: VotingRestored]) -> Bool {
        func count(_ set: VoterSet, _ condition: (Voter?) -> Bool) -> Int {
            set.voters.count { voter in
                restored[voter.id].map { condition($0.voter(of: set, own: voter.id)) } ?? false
            }
        }
        if count(set, { $0.map { $0.isActive && !$0.isResigned } ?? false }) >= set.majority { return true }
        let previous = restored.values.lazy.filter { $0.set == set }.compactMap(\.previous).first
        guard let previous, count(set, { $0?.isResigned != true }) >= set.majority else { return false }
        return count(previous, { $0.map { $0.isActive && !$0.isResigned } ?? false }) >= previous.majority
    }

    /// Whether only admitted nodes could become voters (`Admission`).
    package var isClosed: Bool { entries.contains { $0.key == Admission.closing } }

    /// A new lineage with a single voter, which has these registers and the map.
    /// - Parameters:
    ///   - lineage: of this key, in the epoch after `epoch`.
    ///   - key: the key of the voter.
    ///   - registers: the values to store, in place of `registers`.
    /// - Returns: everything that its disk has to hold, except the members.
    package func founding(
        _ lineage: Lineage, by key: SigningKey, registers: [RegisterKey: [UInt8]]
    ) -> Restored {
        guard let set = VoterSet(lineage: lineage, epoch: epoch.next, voters: [key.publicKey]) else {
            preconditionFailure("one voter is a set")
        }
        // Lower than every ballot of the new epoch.
        let ballot = Ballot(epoch: epoch, round: 1, node: key.id, boot: 0)
        let states = registers.mapValues { RegisterState(promised: ballot, accepted: ballot, value: $0) }
        let sequence = (sequences[key.id] ?? 0) + 1
        let voter = Voter(
            set: set, own: key.id, acceptor: Acceptor(registers: states), isActive: true, sequence: sequence)
        var rows = [VotingRows.set(set), VotingRows.standing(voter), VotingRows.sequence(sequence)]
        for (key, state) in states.sorted(by: { $0.key < $1.key }) {
            rows.append(VotingRows.register(key, state, in: set.epoch))
        }
        let attestor = Attestor(key: key, lineage: lineage)
        var kept = entries.compactMap { entry -> Entry? in
            // A hostile voter may have admitted nodes of its own.
            guard ![Candidacy.space, VoterSetEntry.space, Admission.space].contains(entry.key.space) else {
                return nil
            }
            guard entry.key.space.isAttested else { return entry }
            var entry = entry
            let content = Array(entry.payload.dropFirst(Attestation.byteCount))
            entry.payload = attestor.attest(entry.key, content) + content
            return entry
        }
        // A closed mesh stays closed.
        for admission in isClosed ? [Admission.closing, Admission.entryKey(key.id)] : [] {
            let stamp = Stamp(ticks: 1, writer: key.id)
            kept.append(Entry(key: admission, stamp: stamp, payload: attestor.attest(admission, [])))
        }
        return Restored(entries: kept, rows: rows)
    }
}

/// Why nothing can be recovered from the given states.
package enum VoterRecoveryError: Error, Hashable {
    /// None of the nodes knows voters.
    case noVoters
    /// The nodes belong to meshes that were founded separately.
    case lineages
    /// The votes of this node cannot be decoded.
    case damaged(NodeID)
}
