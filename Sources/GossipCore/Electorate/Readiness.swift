/// Whether a rollout may stop the next host, now that this node has started (docs/operating/containers.md, Rollouts).
///
/// A node waits for the voters only once. Otherwise one dead voter would make every other node unready.
struct Readiness: Sendable {
    /// What this node sees of the voters.
    struct Attendance: Sendable {
        var set: VoterSet
        /// The voters that are here, and vote.
        var voting: [NodeID]
        /// Whether this node runs without `--no-vote`.
        var mayVote: Bool
        var isAdmitted: Bool
    }

    private let startedAt: Instant
    /// Whether the disk knew of voters. Otherwise this node may be the replacement of a voter's host.
    private let isReturning: Bool
    private var areVotersComplete = false
    /// Whether the wait is over for this run.
    private(set) var hasWaited = false

    /// For this long a voter that was killed just before this start may still look alive: the failure detector takes 15 s
    /// with the profile `wan`.
    private static let detectionSpan = Instant.Span.seconds(30)

    init(isReturning: Bool, at now: Instant) {
        self.isReturning = isReturning
        startedAt = now
    }

    /// Call it whenever the voters or the members have changed.
    mutating func update(_ attendance: Attendance, _ mesh: MeshView) {
        if areVotersComplete, mesh.now - startedAt >= Self.detectionSpan { hasWaited = true }
        if hasWaited { return }
        let votes = attendance.voting.contains(mesh.own.id)
        // Three hosts with one voter would have three if they were admitted.
        let lacksVoters =
            attendance.mayVote && !attendance.isAdmitted && attendance.set.voters.count == 1
            && mesh.members.livingCount >= 2
        areVotersComplete =
            attendance.voting.count == attendance.set.voters.count && !lacksVoters
            || votes && attendance.voting.count > attendance.set.majority
        hasWaited = areVotersComplete && votes
    }

    /// Whether the next host has to wait.
    /// - Parameter hasMetSeeds: whether all hosts that `--join` resolves to are here.
    func awaitsVoters(_ attendance: Attendance, hasMetSeeds: Bool, _ mesh: MeshView) -> Bool {
        guard !hasWaited, !areVotersComplete else { return false }
        return !(hasMetSeeds && mayBlockAbsentVoters(attendance, mesh))
    }

    /// Whether the missing voters may be waiting for this node. Some platforms start a host only when the one before it is
    /// ready, and its name does not resolve until then.
    private func mayBlockAbsentVoters(_ attendance: Attendance, _ mesh: MeshView) -> Bool {
        let absent = attendance.set.voters.map(\.id).filter { !mesh.isHere($0) }
        guard !absent.isEmpty, !absent.contains(where: mesh.isReplaced) else { return false }
        guard attendance.voting.count >= attendance.set.majority else { return isReturning }
        // With a majority, the voters that are here can vote, and another node can take a vote.
        return attendance.voting.count + absent.count == attendance.set.voters.count
            && (attendance.set.contains(mesh.own.id) || !attendance.mayVote)
    }
}

extension MeshView {
    /// Whether an absent member will not return: it was forgotten, or a living node has its name.
    fileprivate func isReplaced(_ id: NodeID) -> Bool {
        guard let absent = record(of: id) else { return false }
        return absent.state == .forgotten || absent.name == own.name
            || members.slots.contains {
                $0.record.id != id && $0.record.state.isLiving && $0.record.name == absent.name
            }
    }
}
