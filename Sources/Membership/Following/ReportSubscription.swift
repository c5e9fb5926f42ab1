import GossipCore

/// Gets the reports of other nodes' clusters from a voter while somebody looks at metrics (docs/internals/reports.md,
/// From a voter to other nodes). A voter needs that only once, to copy what was reported before it voted.
struct ReportSubscription: Sendable {
    /// How long the node goes on following after somebody looked.
    static let lookSpan = Instant.Span.seconds(60)
    /// How long a new voter follows another one.
    static let copySpan = Instant.Span.seconds(10)
    /// How long the first reader waits at most.
    static let lookPatience = Instant.Span.seconds(1)

    /// A request that waits for metrics.
    private struct Look: Sendable {
        var id: RequestID
        var subject: HistorySubject?
        var deadline: Instant
    }

    private let own: NodeID
    private var follower = Follower(.reports)
    private var fetcher = HistoryFetcher()
    /// In the order of their deadlines.
    private var looks: [Look] = []
    /// When all reports were here last.
    private var copiedAt: WallTime?
    /// The voters of the last set that this node was not in.
    private var formerVoters: [NodeID] = []
    private var wasVoter = false

    init(own: NodeID) { self.own = own }

    /// When a question is to be asked again, or a look has waited long enough.
    var nextDeadline: Instant? {
        Instant.earlier(looks.first?.deadline, Instant.earlier(follower.nextDeadline, fetcher.nextDeadline))
    }

    var isAwaited: Bool { !looks.isEmpty }

    /// How new the metrics of other nodes' clusters are here.
    /// - Parameter isFirstHand: whether all homes send their reports to this node.
    func freshness(isFirstHand: Bool, at now: Instant) -> FleetPicture.Freshness {
        if isFirstHand { return .firstHand }
        if follower.isLive(at: now) { return .followed }
        return copiedAt.map { .copied(at: $0) } ?? .unknown
    }

    /// Somebody looks at metrics. `answerLooks` answers when they are here, and the history of the subject
    /// too.
    /// - Parameter voters: the other voters that can be asked.
    mutating func look(
        _ id: RequestID, at subject: HistorySubject?, isFirstHand: Bool, _ voters: [NodeID], at now: Instant,
        into effects: inout Effects
    ) {
        looks.append(Look(id: id, subject: subject, deadline: now + Self.lookPatience))
        guard !isFirstHand else { return }
        if !follower.isFollowing { fetcher.lapse() }
        follower.follow(until: now + Self.lookSpan, sources(voters), at: now, into: &effects)
        if let subject { fetcher.fetch(subject, from: historySources(voters), at: now, into: &effects) }
    }

    /// - Parameter isLive: whether all else that a reader sees is here.
    mutating func answerLooks(isLive: Bool, at now: Instant, into effects: inout Effects) {
        var waiting: [Look] = []
        for look in looks {
            let isHere = isLive && !(look.subject.map { fetcher.isOpen($0) } ?? false)
            if isHere || look.deadline <= now {
                effects.append(.answer(look.id, .look(isHere ? .live : .late)))
            } else {
                waiting.append(look)
            }
        }
        looks = waiting
    }

    mutating func wake(_ voters: [NodeID], at now: Instant, into effects: inout Effects) {
        follower.wake(sources(voters), at: now, into: &effects)
        fetcher.wake(historySources(voters), at: now, into: &effects)
    }

    /// A voter told what changed.
    /// - Returns: the reports that are new here.
    mutating func take(
        _ changes: FollowMessage.Changes, from sender: NodeID, _ voters: [NodeID], at moment: Moment,
        into effects: inout Effects
    ) -> [ReportRow] {
        let rows = follower.take(changes, from: sender, sources(voters), at: moment.now, into: &effects)
        if follower.isLive(at: moment.now) { copiedAt = moment.wall }
        return rows.compactMap { row in
            var reader = PayloadReader(row)
            return ReportRow(from: &reader)
        }
    }

    /// A voter has no place for this node.
    mutating func refused(
        by sender: NodeID, _ voters: [NodeID], at now: Instant, into effects: inout Effects
    ) {
        follower.refused(by: sender, sources(voters), at: now, into: &effects)
    }

    /// A voter sent a part of a history.
    /// - Returns: all points of the history, once its last part came.
    mutating func take(_ part: HistoryPart, from sender: NodeID) -> [Trend.Point]? {
        fetcher.take(part, from: sender)
    }

    /// Copies all histories and reports from another voter when this node becomes a voter, or restarts as
    /// one. Homes send it the reports of their clusters from now on. But what its own bots said before the
    /// restart only the other voters know.
    /// - Parameters:
    ///   - all: the whole set.
    ///   - subjects: of all histories.
    mutating func votersChanged(
        _ all: [NodeID], _ voters: [NodeID], subjects: () -> [HistorySubject], at now: Instant,
        into effects: inout Effects
    ) {
        let isVoter = all.contains(own)
        if !isVoter { formerVoters = all }
        defer { wasVoter = isVoter }
        guard isVoter, !wasVoter, !voters.isEmpty else { return }
        fetcher.copy(subjects(), at: now)
        follower.follow(until: now + Self.copySpan, sources(voters), at: now, into: &effects)
    }

    /// Nodes begin with different voters, which spreads the load.
    private func sources(_ voters: [NodeID]) -> [NodeID] {
        guard !voters.isEmpty else { return [] }
        let first = Int(own.low % UInt64(voters.count))
        return Array(voters[first...] + voters[..<first])
    }

    /// Voters to get histories from. A new voter asks those that voted before it, because they have the
    /// longer histories.
    private func historySources(_ voters: [NodeID]) -> [NodeID] {
        let sources = sources(voters)
        let former = sources.filter { formerVoters.contains($0) }
        return former.isEmpty ? sources : former
    }
}
