/// Checks the map's entries about voters. A voter set needs the seals of the one before it. So a node that joins checks them
/// one after the other, from the first set on.
struct VoterProofs: Sendable {
    /// The map's key for the first voter set of this lineage.
    private(set) var foundingKey: EntryKey?
    /// Successions that a peer sent before those that prove them.
    private var early: [EntryKey: Entry] = [:]

    /// Successions that are further ahead are dropped. A peer sends them again.
    private static let earlyMax = 1_000
    /// They fit into one request, and the answer into a peer's quota.
    private static let wantedMax = 128

    /// Notes which entry has the first voters.
    /// - Parameter own: the newest voters that this node knows.
    mutating func noteFounding(_ entry: Entry, _ own: VoterSet?) {
        guard case .founding(let set)? = VoterSetEntry(entry), set.lineage == own?.lineage else { return }
        foundingKey = entry.key
    }

    /// The first voters of this lineage; nil if the map does not have them yet.
    func founding(in replica: Replica) -> VoterSet? {
        foundingKey.flatMap { replica.entry($0) }.flatMap { VoterSetEntry($0)?.set }
    }

    /// Keeps an entry that was not credible, if it may become so with the voter sets before it.
    mutating func keepIfEarly(_ entry: Entry, _ own: VoterSet) {
        guard case .succession(let succession)? = VoterSetEntry(entry),
            succession.next.lineage == own.lineage, own.epoch.next < succession.next.epoch
        else { return }
        guard succession.next.epoch.number - own.epoch.number <= Self.earlyMax else { return }
        early[entry.key] = entry
        if early.count > Self.earlyMax, let oldest = early.keys.min() { early[oldest] = nil }
    }

    /// The hashes of the next successions that this node lacks, if it has seen later ones. Reconciliation alone would bring them
    /// in random order.
    func missing(after own: VoterSet) -> [UInt64] {
        guard !early.isEmpty else { return [] }
        return (1...UInt64(Self.wantedMax)).map {
            VoterSetEntry.entryKey(own.lineage, Epoch(own.epoch.number &+ $0))
        }
        .filter { early[$0] == nil }.map(\.keyHash)
    }

    mutating func takeEarly(_ key: EntryKey) -> Entry? { early.removeValue(forKey: key) }

    /// Whether an entry about a voter set proves itself. A succession does if this node knows the set before it.
    func isProven(_ entry: Entry, _ core: Voting, _ replica: Replica) -> Bool {
        switch VoterSetEntry(entry) {
        case .founding(let set):
            guard set.lineage.canBegin(with: set) else { return false }
            guard let own = core.set?.lineage ?? core.chosenLineage else { return true }
            return set.lineage == own && foundingKey.map { $0 == entry.key } ?? true
        case .succession(let succession):
            guard succession.next.lineage == core.set?.lineage,
                let former = core.set(before: succession.next, founding(in: replica))
            else { return false }
            return succession.isValid(after: former)
        case nil: return false
        }
    }

    /// Whether a present or former voter of this node's lineage attested an entry, or invited the node that it
    /// admits.
    func isAttested(_ key: EntryKey, _ payload: [UInt8], _ core: Voting, _ replica: Replica) -> Bool {
        guard let lineage = core.set?.lineage,
            let signer = Attestation.attester(of: payload, for: key, in: lineage)
        else { return false }
        func hasVoted(_ node: NodeID) -> Bool {
            core.hasElected(node) || wasFirstVoter(node, core, replica)
        }
        if hasVoted(signer) { return true }
        return key.space == Admission.space
            && Invitation.voter(behind: signer, payload, in: lineage).map(hasVoted) ?? false
    }

    private func wasFirstVoter(_ node: NodeID, _ core: Voting, _ replica: Replica) -> Bool {
        guard let founding = founding(in: replica),
            core.succession(of: founding.epoch)?.previous == founding.id
        else { return false }
        return founding.contains(node)
    }
}
