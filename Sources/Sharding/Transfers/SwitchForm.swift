/// The released encodings of a transfer's phases, as orders to its holder (docs/internals/switching.md, Transfers).
enum SwitchForm {
    /// A client that changes its number of shards while it runs.
    case inPlace
    /// The holder or a successor knows no steps, so closing also commits.
    case atOnce
    /// - Parameter pace: the period of beats, if all holders commit together.
    case steps(withAges: Bool, pace: Int?)

    static func of(_ holder: SessionID, _ report: SessionReport, _ standbys: Standbys, _ pool: PoolFacts)
        -> SwitchForm
    {
        guard report.switching == nil else { return .inPlace }
        let counts = ShardCounts(
            current: pool.resize.counts.current, former: pool.resize.counts.count(of: holder))
        let reports = counts.successors(of: holder.shard).lazy.map { standbys.table[$0]?.report }
        let hasSteps =
            pool.resize.joint != nil
            || report.progress != nil && reports.allSatisfy { $0?.progress != nil }
                && counts.size(of: 0) <= HandledEvents.standbysMax
        guard hasSteps else { return .atOnce }
        return .steps(
            withAges: pool.conditions.allowsAges && report.hasAges
                && reports.allSatisfy { $0?.hasAges == true },
            pace: pool.resize.joint?.paceMilliseconds)
    }

    /// - Parameter shards: the successors' number of shards.
    /// - Returns: nil if the holder is to handle its events, also one that has closed its gate without a pledge.
    func order(in phase: Transfer.Phase, for cause: Transfer.Cause?, shards: Int) -> Switching.Order? {
        switch (phase, self) {
        case (.loading, .inPlace): .prepare(shards: UInt64(shards))
        case (.loading, _): nil
        case (.closing(let attempt), .steps(let withAges, _)):
            .step(.close(attempt: attempt, shards: shards, withAges: withAges))
        case (.closing, _): .now
        case (.collecting(let attempt, let parts), _): .step(.more(attempt: attempt, parts: parts))
        case (.calling, .steps(_, let pace?)), (.restoring, .steps(_, let pace?)):
            .step(.pace(milliseconds: pace))
        case (.calling, _), (.restoring, _): .step(.wait)
        case (.committed(let attempt), _) where cause?.purpose == .canary:
            .step(.commit(attempt: attempt, .reserve))
        case (.committed(let attempt), _) where cause?.purpose == .recallReserve:
            .step(.commit(attempt: attempt, .rejected))
        case (.committed(let attempt), _): .step(.commit(attempt: attempt))
        case (.reopened(let attempt), _): .step(.reopen(attempt: attempt))
        case (.yielding(let rival), _): .step(.yield(to: rival, hasFailed: cause != .comeback))
        }
    }
}
