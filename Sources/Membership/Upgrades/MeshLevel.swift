import GossipCore

/// The feature level of the mesh, and a voter's part in raising it (docs/internals/formats.md). The level is the highest of a set of
/// write-once entries, so it never falls, and needs no ballot.
struct MeshLevel: Sendable {
    private(set) var level = FeatureLevel.first
    private(set) var nextDeadline: Instant?
    private let rollbackWindow: Instant.Span
    private var mayFound: Bool
    /// A mesh that this run founded has no previous release to go back to, unless an older node has joined.
    private var isNewMesh = false
    /// When this node, which had no state, first knew voters.
    private var joinedAt: Instant?
    /// The level that all nodes have, and when their rollback window ends.
    private var pending: (level: FeatureLevel, at: Instant)?

    /// A review reads all members, so changes are gathered for this long.
    private static let reviewDelay = Instant.Span.seconds(1)

    /// A new mesh has its level within this time.
    private static let foundingSpan = Instant.Span.seconds(8)

    init(rollbackWindow: Instant.Span, _ restored: Restored) {
        self.rollbackWindow = rollbackWindow
        mayFound = restored.rows.isEmpty
        for entry in restored.entries where entry.key.space == .levels { onEntry(entry) }
    }

    /// Whether the mesh may be new, so that its level is about to rise.
    func isSettling(at now: Instant) -> Bool {
        level < .current && joinedAt.map { now - $0 < Self.foundingSpan } ?? mayFound
    }

    mutating func onEntry(_ entry: Entry) {
        if let number = entry.key.bytes.first { level = max(level, FeatureLevel(number)) }
    }

    /// A member, a notice, the level or the voters changed.
    mutating func onChange(_ voting: VotingStatus, at now: Instant) {
        if mayFound, voting.lineage != nil { joinedAt = joinedAt ?? now }
        guard voting.isVoter || pending != nil else { return }
        if mayFound { (isNewMesh, mayFound) = (voting.epoch?.number == 1, false) }
        nextDeadline = Instant.earlier(nextDeadline, now + Self.reviewDelay)
    }

    /// - Returns: the key of the entry that raises the level, if that is due.
    mutating func review(_ progress: UpgradeProgress, _ voting: VotingStatus, at now: Instant) -> EntryKey? {
        nextDeadline = nil
        guard let common = progress.lowestKnown, common > level, voting.hasMajority else {
            // A founder may lack its majority or its own notice for a moment.
            (pending, isNewMesh) = (nil, isNewMesh && progress.lowestKnown ?? .current > level)
            return nil
        }
        let due =
            pending.flatMap { $0.level == common ? $0.at : nil } ?? (isNewMesh ? now : now + rollbackWindow)
        pending = (common, due)
        guard now >= due else {
            nextDeadline = due
            return nil
        }
        return voting.isVoter && progress.areAllKnown ? EntryKey(space: .levels, bytes: [common.number]) : nil
    }
}
