/// Counts of what happened in a run of the voters. They show whether all faults really occurred.
package struct VotingFacts: Sendable, Hashable {
    package var packets = 0
    package var lost = 0
    package var selectivelyLost = 0
    package var blocked = 0
    package var duplicated = 0
    package var starts = 0
    package var crashes = 0
    /// Crashes after a vote was written and before its answer was sent.
    package var crashesBetweenPersistAndAnswer = 0
    /// Crashes that lost a write.
    package var crashesBeforePersist = 0
    package var pauses = 0
    package var disksLost = 0
    /// Disks that were rolled back and lack votes, and those that lack none.
    package var disksRolledBack = 0
    package var idleDisksRolledBack = 0
    package var resigned = 0
    package var partitions = 0
    package var epochs = 0
    /// Voter sets that a host learned of while one of their voters, or of the set before, was cut off.
    package var epochsInPartition = 0
    package var votersStarted = 0
    package var forged = 0
    package var forgedRejected = 0
    package var replayed = 0
    /// Replays that caused no write.
    package var replaysWithoutWrite = 0
    package var sealedRefusals = 0
    /// Refusals because of a promise to a higher ballot.
    package var duels = 0
    package var decided = 0
    package var unknown = 0
    package var numbers = 0
    package var votersChecked = 0
    package var realSignatures = 0
    package var stories = 0
    package var ranTwice = 0
    /// Seeds that ended without a majority of the newest voters, and seeds whose newest voters could not copy the
    /// registers of the former ones.
    package var votersLost = 0
    package var registersLost = 0

    package init() {}

    package mutating func add(_ other: VotingFacts) {
        for count in Self.all { self[keyPath: count.path] += other[keyPath: count.path] }
    }

    /// All counts as text, including zeros.
    package var summary: String {
        Self.all.map { "\($0.name) \(self[keyPath: $0.path])" }.joined(separator: ", ")
    }

    /// The required events that never happened, so that the runs did not test them.
    package var missing: [String] {
        Self.all.filter { $0.isRequired && self[keyPath: $0.path] == 0 }.map(\.name)
    }

    private struct Count {
        var name: String
        var path: WritableKeyPath<VotingFacts, Int>
        var isRequired = true
    }

    private static var all: [Count] {
        [
            Count(name: "packets", path: \.packets), Count(name: "lost", path: \.lost),
            Count(name: "selectively lost", path: \.selectivelyLost),
            Count(name: "blocked", path: \.blocked), Count(name: "duplicated", path: \.duplicated),
            Count(name: "starts", path: \.starts), Count(name: "crashes", path: \.crashes),
            Count(name: "crashes between persist and answer", path: \.crashesBetweenPersistAndAnswer),
            Count(name: "crashes before persist", path: \.crashesBeforePersist),
            Count(name: "pauses", path: \.pauses), Count(name: "disks lost", path: \.disksLost),
            Count(name: "disks rolled back", path: \.disksRolledBack),
            Count(name: "idle disks rolled back", path: \.idleDisksRolledBack),
            Count(name: "voters resigned", path: \.resigned),
            Count(name: "partitions", path: \.partitions), Count(name: "epochs", path: \.epochs),
            Count(name: "epochs in a partition", path: \.epochsInPartition),
            Count(name: "voters started", path: \.votersStarted), Count(name: "forged", path: \.forged),
            Count(name: "forged and rejected", path: \.forgedRejected),
            Count(name: "replayed", path: \.replayed),
            Count(name: "replays without a write", path: \.replaysWithoutWrite),
            Count(name: "sealed refusals", path: \.sealedRefusals), Count(name: "duels", path: \.duels),
            Count(name: "decided", path: \.decided), Count(name: "unknown", path: \.unknown),
            Count(name: "numbers", path: \.numbers),
            Count(name: "voters checked at the end", path: \.votersChecked),
            Count(name: "seeds with Ed25519", path: \.realSignatures),
            Count(name: "seeds with a story", path: \.stories),
            Count(name: "seeds run twice", path: \.ranTwice),
            Count(name: "ended without voters", path: \.votersLost, isRequired: false),
            Count(name: "ended without registers", path: \.registersLost, isRequired: false),
        ]
    }
}
