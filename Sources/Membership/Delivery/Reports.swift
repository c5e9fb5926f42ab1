import GossipCore

/// The reports of all clusters that this node knows, and how those of its own clusters reach the voters
/// (docs/internals/reports.md).
///
/// A heartbeat becomes a report here. It goes into this node's book, and by `ReportPost` to the voters, whose
/// nodes put it into theirs. `ReportSubscription` gets the reports of other homes from a voter.
struct Reports: Sendable {
    private let interval: Instant.Span
    /// Of this home's clusters.
    private var reporters: [ClusterIdentity: Reporter] = [:]
    /// When the reports that wait may leave.
    private var turns = DeadlineQueue<ClusterIdentity>()
    private var book: ReportBook
    private var post = ReportPost()
    private var trends: Trends

    /// - Parameter run: random at each start.
    init(run: UInt64, interval: Instant.Span) {
        self.interval = interval
        book = ReportBook(run: run)
        trends = Trends(interval: interval)
    }

    var nextDeadline: Instant? { Instant.earlier(turns.next, post.nextDeadline) }
    var trend: Trend { trends.all }

    func report(of cluster: ClusterIdentity) -> ClusterReport? { book.report(of: cluster) }
    func history(of cluster: ClusterIdentity) -> History { book.history(of: cluster) }

    // At the home of a cluster.

    /// A bot sent a heartbeat.
    /// - Parameters:
    ///   - claim: the stamp of the cluster's registration.
    ///   - isUrgent: whether the report leaves before its turn.
    mutating func report(
        _ cluster: ClusterIdentity, _ claim: Stamp, _ digest: SnapshotDigest?, isUrgent: Bool,
        at moment: Moment, into effects: inout Effects
    ) {
        var reporter = reporters[cluster] ?? Reporter()
        let wasWaiting = reporter.isWaiting
        reporter.take(digest, published: book.report(of: cluster), at: moment)
        let due = reporter.due(interval: interval)
        if isUrgent || due <= moment.now {
            let rows = reporter.publish(cluster, claim, at: moment.now, interval: interval)
            publish(rows, into: &effects)
        } else if let rows = reporter.publishChange(cluster, claim, at: moment.now, interval: interval) {
            publish(rows, into: &effects)
        } else if !wasWaiting {
            turns.add(cluster, at: due)
        }
        reporters[cluster] = reporter
    }

    /// Takes values from Prometheus for clusters of this home.
    mutating func take(scraped rows: [ReportRow], _ clusters: Clusters, at now: Instant) {
        for row in rows where clusters.claim(of: row.identity) != nil {
            guard let page = try? ClusterReport.decode(page: row.page), var reporter = reporters[row.identity]
            else { continue }
            if !reporter.isWaiting { turns.add(row.identity, at: max(now, reporter.due(interval: interval))) }
            reporter.take(scraped: page, at: now)
            reporters[row.identity] = reporter
        }
    }

    /// A cluster registered, and its bot has said nothing yet. Voters that know no figures of it show zeros
    /// from now on, and the others what they know.
    mutating func reportRegistration(
        of cluster: ClusterIdentity, _ claim: Stamp, at wall: WallTime, into effects: inout Effects
    ) {
        let report = ClusterReport(unmeasuredAt: wall)
        reporters[cluster, default: Reporter()].onRegistration(published: book.report(of: cluster), at: wall)
        let rows = reporters[cluster, default: Reporter()].rows(of: report, cluster, claim)
        publish(rows, into: &effects)
    }

    /// Another node is the home of this cluster now.
    mutating func stop(_ cluster: ClusterIdentity) { reporters[cluster] = nil }

    private mutating func publish(_ rows: [ReportRow], into effects: inout Effects) {
        take(rows, into: &effects)
        post.add(rows)
    }

    /// Sends reports to these voters from now on.
    mutating func address(to voters: [MemberRecord], from own: NodeID, at now: Instant) {
        post.address(to: voters, from: own, at: now)
    }

    /// Sends what is due.
    mutating func wake(_ clusters: Clusters, at now: Instant, into effects: inout Effects) {
        while let (_, cluster) = turns.takeDue(at: now) {
            // An urgent report may have taken the turn. The next one has a deadline of its own.
            guard var reporter = reporters[cluster], reporter.due(interval: interval) <= now,
                let claim = clusters.claim(of: cluster)
            else { continue }
            publish(reporter.publish(cluster, claim, at: now, interval: interval), into: &effects)
            reporters[cluster] = reporter
        }
        if let news = post.takeNews(at: now) {
            for message in ReportMessage.packed(news.rows).map(\.encoded) {
                for voter in news.to { effects.append(.send(to: voter, message)) }
            }
        }
        while let (voter, first) = post.nextPiece(at: now) {
            let (rows, next) = piece(from: first, of: clusters)
            for message in ReportMessage.packed(rows) {
                effects.append(.send(to: voter, message.encoded))
            }
            post.told(voter, upTo: next, at: now)
        }
    }

    /// Reports of this home's clusters from an index on, as many as fit a piece.
    /// - Returns: also the first index that was left out; nil if none was.
    private func piece(from first: Int, of clusters: Clusters) -> (rows: [ReportRow], next: Int?) {
        var rows: [ReportRow] = []
        var bytes = 0
        for index in first..<clusters.all.upperBound where clusters.isHome(index) {
            if bytes >= ReportPost.pieceMessages * Limits.messageBytesMax { return (rows, index) }
            let more = book.rows(of: clusters[index].identity)
            rows += more
            bytes += more.reduce(0) { $0 + $1.bytesAtMost }
        }
        return (rows, nil)
    }

    // At all nodes.

    /// The cluster is forgotten.
    mutating func drop(_ cluster: ClusterIdentity) {
        stop(cluster)
        book.drop(cluster)
    }

    /// Takes reports of this home's clusters, or of another home's.
    mutating func take(_ rows: [ReportRow], into effects: inout Effects) {
        for row in rows {
            let former = book.report(of: row.identity)
            guard book.take(row, interval: interval) else { continue }
            effects.append(.repaint(row.identity))
            if book.report(of: row.identity)?.hasPushedStates(after: former) ?? false,
                !book.isCarriedOver(row.identity)
            {
                effects.append(.reported(row.identity))
            }
        }
    }

    /// Answers a node that follows this one.
    mutating func answer(
        _ node: NodeID, run: UInt64, after: UInt64, at now: Instant, into effects: inout Effects
    ) {
        for answer in book.answer(node, run: run, after: after, at: now) {
            effects.append(.send(to: node, answer.encoded))
        }
    }

    // Histories.

    /// Sends a history to another node.
    func sendHistory(of subject: HistorySubject, to node: NodeID, into effects: inout Effects) {
        let parts: [HistoryPart]
        switch subject {
        case .all: parts = HistoryPart.parts(of: trends.all.points, subject, step: trends.all.step)
        case .fleet(let name):
            let trend = trends.trend(of: name)
            parts = HistoryPart.parts(of: trend.points, subject, step: trend.step)
        case .cluster(let identity):
            let points = book.history(of: identity).map {
                Trend.Point(at: $0.at, clustersUp: 0, metrics: $0.metrics)
            }
            parts = HistoryPart.parts(of: points, subject, step: 0)
        }
        for part in parts { effects.append(.send(to: node, ReportMessage.part(part).encoded)) }
    }

    /// Takes a whole history that another node sent, and adds the newer points of this one.
    mutating func learn(
        _ points: [Trend.Point], step: UInt64, of subject: HistorySubject, into effects: inout Effects
    ) {
        switch subject {
        case .all: trends.learn(points, step: step, of: nil)
        case .fleet(let name): trends.learn(points, step: step, of: name)
        case .cluster(let identity):
            book.learn(points.map { .init(at: $0.at, metrics: $0.metrics) }, of: identity)
            effects.append(.repaint(identity))
        }
    }

    /// Adds the trends to painted fleets.
    /// - Parameter isLive: whether the metrics are new enough for a point of their own.
    mutating func addTrends(
        to fleets: inout [FleetPicture.Fleet], _ global: Metrics?, at wall: WallTime, isLive: Bool
    ) {
        if isLive { trends.record(fleets, global, at: wall) }
        for index in fleets.indices {
            if let name = FleetName(fleets[index].name) { fleets[index].trend = trends.trend(of: name) }
        }
    }
}
