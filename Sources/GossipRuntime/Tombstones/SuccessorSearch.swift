import GossipCore

/// Finds out whether the retired values that this member still holds were removed, or only overwritten. The ledger does not
/// say which, and an overwritten key must not vanish while its new value is on the way. So every peer is asked for a newer value.
struct SuccessorSearch: Sendable {
    struct Version: Hashable, Sendable {
        var keyHash: UInt64
        var stamp: Stamp
    }

    private struct Question {
        let id: UInt64
        let versions: [Version]
        /// A bit for each version of which some peer has a successor.
        var found: UInt32 = 0
        var answered: Set<NodeID> = []
        /// Counted from the first answer.
        var rounds = 0

        var bytes: [UInt8] {
            var writer = PayloadWriter(kind: questionKind)
            writer.word64(id)
            for version in versions {
                writer.word64(version.keyHash)
                writer.word64(version.stamp.ticks)
                writer.node(version.stamp.writer)
            }
            return writer.bytes
        }
    }

    private static let questionKind: UInt8 = 1
    private static let answerKind: UInt8 = 2
    /// 9 + 12 * 32 bytes fit into the 548 that every path carries.
    private static let versionsMax = 12
    /// A round sends a peer 32 KB at most, which its socket can buffer.
    private static let questionsMax = 64
    private static let peersPerRound = 4
    /// A peer that is alive, but only reached through others, never answers. With `.lan`, it is waited for 30 s.
    private static let roundsMax = 300

    /// The versions that are waiting or in a question.
    private var all: Set<Version> = []
    private var waiting: ArraySlice<Version> = []
    private var questions: [Question] = []
    private var nextID: UInt64
    private var turn = 0

    /// - Parameter firstID: random, so that an answer to an earlier run does not count.
    init(firstID: UInt64) { nextID = firstID }

    var isIdle: Bool { all.isEmpty }

    mutating func add(_ version: Version) { if all.insert(version).inserted { waiting.append(version) } }

    /// Runs one round.
    /// - Returns: the messages to send, and the held versions that have no successor.
    mutating func advance(peers: [NodeID], isHeld: (Version) -> Bool) -> (
        sends: [Command], removed: [Version]
    ) {
        var (sends, removed) = ([Command](), [Version]())
        openQuestions(isHeld)
        turn += Self.peersPerRound
        for var question in exchange(&questions, with: []) {
            let silent = peers.filter { !question.answered.contains($0) }
            if !question.answered.isEmpty { question.rounds += 1 }
            guard silent.isEmpty || question.rounds > Self.roundsMax + peers.count else {
                for step in 0..<min(silent.count, Self.peersPerRound) {
                    sends.append(.send(to: silent[(turn + step) % silent.count], question.bytes))
                }
                questions.append(question)
                continue
            }
            for (place, version) in question.versions.enumerated() {
                // Reconciliation brings the successor, unless that is removed first. So ask again.
                if question.found & (1 << place) != 0 {
                    waiting.append(version)
                } else {
                    all.remove(version)
                    removed.append(version)
                }
            }
        }
        return (sends, removed.filter(isHeld))
    }

    private mutating func openQuestions(_ isHeld: (Version) -> Bool) {
        while questions.count < Self.questionsMax {
            var versions: [Version] = []
            while versions.count < Self.versionsMax, let version = waiting.popFirst() {
                if isHeld(version) { versions.append(version) } else { all.remove(version) }
            }
            if versions.isEmpty { return waiting = [] }
            nextID &+= 1
            questions.append(Question(id: nextID, versions: versions))
        }
    }

    /// - Returns: the answer, if the message is a question.
    mutating func onMessage(_ bytes: [UInt8], from peer: NodeID, hasSuccessor: (Version) -> Bool) -> [UInt8]?
    {
        var reader = PayloadReader(bytes)
        guard let kind = reader.byte(), let id = reader.word64() else { return nil }
        if kind == Self.answerKind, let found = reader.word32(),
            let place = questions.firstIndex(where: { $0.id == id })
        {
            questions[place].found |= found
            questions[place].answered.insert(peer)
        }
        guard kind == Self.questionKind else { return nil }
        var (found, bit): (UInt32, UInt32) = (0, 1)
        while let keyHash = reader.word64(), let ticks = reader.word64(), let writer = reader.node() {
            if hasSuccessor(Version(keyHash: keyHash, stamp: Stamp(ticks: ticks, writer: writer))) {
                found |= bit
            }
            bit <<= 1
        }
        var answer = PayloadWriter(kind: Self.answerKind)
        answer.word64(id)
        answer.word32(found)
        return answer.bytes
    }
}
