import GossipCore

/// Paints the fleets for the view. Only what changed since the last picture is made anew.
struct FleetPainter: Sendable {
    private var board: FleetBoard
    /// The row of each cluster in the last picture, by index; nil where it is out of date.
    private var rows: [FleetPicture.Cluster?] = []
    /// `Roster.replacedClusters`.
    private var replaced: Set<Int> = []
    private var hasMajority = true
    private var ownWords: [Int: Clusters.OwnWord] = [:]

    /// - Parameter version: that of the last picture.
    init(version: UInt64 = 0) { board = FleetBoard(version: version) }

    /// Rises with every change that a document shows.
    var version: UInt64 { board.version }
    /// Whether something changed since the last picture.
    var hasNews: Bool { board.isTouched }
    /// By code point.
    var fleets: [FleetName] { board.fleets.map(\.name) }

    /// Something that no fleet shows changed: a member, or a pool.
    mutating func touch() { board.touch() }

    /// Something that the view shows of a cluster changed.
    mutating func change(_ index: Int, _ record: ClusterRecord) {
        if record.entry.isForgotten { return board.remove(index) }
        board.place(index, record.identity, in: record.entry.fleet, record.number)
        while rows.count <= index { rows.append(nil) }
        // Without a row the board knows of the change, or will paint the cluster for the first time.
        guard rows[index] != nil else { return }
        rows[index] = nil
        board.touch(index)
    }

    /// Names all clusters whose shards other clusters run now.
    mutating func leaveOutOfTotals(_ indexes: Set<Int>, _ clusters: Clusters) {
        for index in replaced.symmetricDifference(indexes).sorted() { change(index, clusters[index]) }
        replaced = indexes
    }

    /// A node without a majority may be the one that is cut off, so it cannot call the clusters of dead nodes down. For its
    /// own clusters it takes the word of `exec`.
    mutating func setMajority(_ has: Bool, _ clusters: Clusters, at now: Instant) {
        let words = clusters.ownWords(at: now)
        guard has != hasMajority || words != ownWords else { return }
        (hasMajority, ownWords) = (has, words)
        for index in clusters.all where clusters[index].entry.block != nil { change(index, clusters[index]) }
    }

    /// The fleets as they are now, and the rollup over all of them.
    mutating func paint(
        _ clusters: Clusters, _ reports: Reports
    ) -> (global: Metrics?, fleets: [FleetPicture.Fleet]) {
        board.settle()
        var rows: [FleetPicture.Cluster?] = []
        swap(&rows, &self.rows)
        var painted: [FleetPicture.Fleet] = []
        var global = Rollup()
        var isKnown = true
        for slot in board.fleets.indices where !board.fleets[slot].places.isEmpty {
            let fleet = board.fleets[slot].painted { [replaced, hasMajority, ownWords] index in
                let report = reports.report(of: clusters[index].identity)
                let row =
                    rows[index]
                    ?? Self.row(
                        index, clusters, report, reports, isReplaced: replaced.contains(index),
                        hasMajority: hasMajority, ownWord: ownWords[index])
                rows[index] = row
                let tally = PaintedFleet.Tally(
                    isUp: row.isUp, isInTotals: row.isInTotals, isNumbered: row.number != nil,
                    report: report.map { ($0.metrics, $0.commandErrors, $0.commands) })
                return (row, tally)
            }
            painted.append(fleet)
            global.add(board.fleets[slot].rollup)
            if fleet.rollup == nil { isKnown = false }
        }
        swap(&rows, &self.rows)
        return (isKnown || !global.isEmpty ? global.metrics : nil, painted)
    }

    private static func row(
        _ index: Int, _ clusters: Clusters, _ report: ClusterReport?, _ reports: Reports, isReplaced: Bool,
        hasMajority: Bool, ownWord: Clusters.OwnWord?
    ) -> FleetPicture.Cluster {
        let record = clusters[index]
        var entry = record.entry
        var state = clusters.state(index)
        if !hasMajority, !entry.isDown, clusters.homes.isGone(record.home),
            case .down(.disconnected, let since) = state
        {
            state = .down(.nodeDead, since: since)
        }
        if let ownWord {
            (state, entry.since) = (
                ownWord.isUp ? .up : .down(.disconnected, since: ownWord.since), ownWord.since
            )
            entry.block?.isGivenUp = false
        }
        let since =
            // If the home was gone before this node started, the last sign of life is the best that is known.
            if case .down(_, let since) = state { since ?? entry.lastSeen } else { entry.since }
        return FleetPicture.Cluster(
            identity: record.identity.text, fleet: entry.fleet.text, number: record.number,
            down: state.downReason, since: since,
            lastSeen: max(entry.lastSeen, report?.lastSeen ?? entry.lastSeen), home: record.home,
            version: entry.version, scrapeTarget: entry.scrapeTarget, metrics: report?.metrics,
            shards: report?.shards ?? [], history: reports.history(of: record.identity), isUp: state == .up,
            sources: report?.sources ?? MetricSources(), isRetired: entry.isIdle && state.downReason != nil,
            isWithoutShards: entry.isIdle || isReplaced, block: entry.block)
    }
}
