/// This node as a voter of one epoch.
struct Voter: Sendable {
    let set: VoterSet
    let own: NodeID
    var acceptor: Acceptor
    /// Whether this voter has all registers with which its epoch begins.
    var isActive: Bool
    /// The next voter set, for which this voter is sealed.
    var next: VoterSet?
    /// The highest sequence number that was seen in the votes of each voter in this epoch, in the order of
    /// the set.
    var witnessed: [UInt64]
    private(set) var isResigned: Bool
    /// The voters that confirmed in this run that this node's disk has all votes that they remember.
    private var attestors: Set<NodeID> = []
    /// The journal's sequence number when this voter was made, or read from the disk. Zero if it is not active yet: then its
    /// disk has no vote of this epoch. Its own number would prove nothing, because those votes may have been counted from the
    /// lower number of an older backup.
    private let sequenceAtStart: UInt64

    init(
        set: VoterSet, own: NodeID, acceptor: Acceptor = Acceptor(), isActive: Bool = false,
        isResigned: Bool = false, next: VoterSet? = nil, witnessed: [UInt64]? = nil, sequence: UInt64
    ) {
        self.set = set
        self.own = own
        self.acceptor = acceptor
        self.isActive = isActive
        self.isResigned = isResigned
        self.next = next
        self.witnessed = witnessed ?? set.voters.map { _ in 0 }
        sequenceAtStart = isActive ? sequence : 0
    }

    /// Whether enough peers confirmed that the disk is not an old one (docs/internals/voting.md, Disks). Together with
    /// this voter they are a majority. It needs as many for every decision, so this costs no availability.
    var isAttested: Bool { attestors.count >= set.majority - 1 }

    var mayVote: Bool { isActive && isAttested && !isResigned }

    /// Whether this voter is sealed, so that its registers never change and may be copied.
    var mayServe: Bool { mayVote && acceptor.isSealed }

    mutating func witness(_ sequence: UInt64, of voter: NodeID) {
        guard let index = set.index(of: voter) else { return }
        witnessed[index] = max(witnessed[index], sequence)
    }

    func witnessed(of voter: NodeID) -> UInt64 { set.index(of: voter).map { witnessed[$0] } ?? 0 }

    /// A peer says what it remembers of this voter.
    /// - Returns: whether this voter has to resign.
    mutating func attest(_ sequence: UInt64, by voter: NodeID) -> Bool {
        guard !isAttested, voter != own, set.contains(voter) else { return false }
        if sequence > sequenceAtStart { return resign() }
        attestors.insert(voter)
        return false
    }

    /// A proposal says what all voters remember of each other.
    /// - Parameter sequence: the present sequence number of this node.
    /// - Returns: whether this voter has to resign.
    mutating func learn(_ witnessed: [UInt64], own sequence: UInt64) -> Bool {
        guard witnessed.count == self.witnessed.count else { return false }
        for index in witnessed.indices {
            self.witnessed[index] = max(self.witnessed[index], witnessed[index])
        }
        return self.witnessed(of: own) > sequence ? resign() : false
    }

    private mutating func resign() -> Bool {
        if isResigned { return false }
        isResigned = true
        return true
    }
}
