import GossipCore

/// The newest report and the history of each cluster, as far as this node was told. Voters are told
/// everything. Other nodes know what their own clusters say, and what a voter told them while somebody
/// looked.
///
/// A report can arrive before the registration of its cluster. So it is kept even if the cluster is not known
/// yet.
struct ReportBook: Sendable {
    /// Reports of further clusters are dropped.
    static let clustersMax = Clusters.identitiesMax

    private struct PageKey: Hashable, Sendable {
        var identity: ClusterIdentity
        var index: Int
    }

    private var known: [ClusterIdentity: KnownReport] = [:]
    private var feed: ChangeFeed<PageKey>

    /// - Parameter run: random at each start.
    init(run: UInt64) { feed = ChangeFeed(.reports, run: run) }

    func report(of cluster: ClusterIdentity) -> ClusterReport? { known[cluster]?.report }

    func history(of cluster: ClusterIdentity) -> History { known[cluster]?.history ?? [] }

    /// All pages of a cluster's report.
    func rows(of cluster: ClusterIdentity) -> [ReportRow] {
        (known[cluster]?.pages ?? []).map(\.row)
    }

    /// - Parameter interval: between two points of a history.
    /// - Returns: whether the cluster's report changed.
    mutating func take(_ row: ReportRow, interval: Instant.Span) -> Bool {
        // A page that does not decode is of a later version.
        guard let page = try? ClusterReport.decode(page: row.page), hasRoom(for: row.identity) else {
            return false
        }
        let changed = known[row.identity, default: KnownReport()].take(page, row, interval: interval)
        for index in changed { feed.mark(PageKey(identity: row.identity, index: index)) }
        return !changed.isEmpty
    }

    /// Whether a cluster has registered since its last snapshot, which is then of a former process.
    func isCarriedOver(_ cluster: ClusterIdentity) -> Bool { known[cluster]?.isCarriedOver ?? false }

    /// Takes a voter's history, and adds the newer points of this node.
    mutating func learn(_ points: [FleetPicture.HistoryPoint], of cluster: ClusterIdentity) {
        guard hasRoom(for: cluster) else { return }
        known[cluster, default: KnownReport()].learn(points)
    }

    /// The cluster is forgotten.
    mutating func drop(_ cluster: ClusterIdentity) {
        for page in known.removeValue(forKey: cluster)?.pages ?? [] {
            feed.remove(PageKey(identity: cluster, index: page.index))
        }
    }

    private func hasRoom(for cluster: ClusterIdentity) -> Bool {
        known.count < Self.clustersMax || known[cluster] != nil
    }

    /// Answers a node that follows this one.
    mutating func answer(_ node: NodeID, run: UInt64, after: UInt64, at now: Instant) -> [FollowMessage] {
        let known = known
        return feed.answer(node, run: run, after: after, at: now) { key in
            known[key.identity]?.pages.first { $0.index == key.index }?.row.encoded
        }
    }
}

/// The newest report of one cluster, and its history.
private struct KnownReport: Sendable {
    struct Page: Sendable {
        var row: ReportRow
        /// The same, decoded.
        var page: ReportPage
        var index: Int { page.index }
    }

    private(set) var isCarriedOver = false
    /// The newest page of each index, in no order. Most reports have one page.
    private(set) var pages: [Page] = []
    private(set) var report: ClusterReport?
    private(set) var history = History()

    /// - Returns: the indices of the pages that changed.
    mutating func take(_ page: ReportPage, _ row: ReportRow, interval: Instant.Span) -> [Int] {
        if let former = pages.first(where: { $0.index == page.index })?.row,
            row.version < former.version || row == former
        {
            return []
        }
        if let summary = page.summary, !summary.isMeasured, let report, report.isMeasured {
            // The cluster moved, and its bot has sent no snapshot to the new home yet. The former figures
            // still count.
            return replace(by: report.pushedOnly.seen(at: summary.lastSeen), row)
        }
        pages.removeAll { other in
            other.index == page.index
                || (page.index == 0 && other.index >= page.count && other.row.version < row.version)
        }
        pages.append(Page(row: row, page: page))
        isCarriedOver = false
        report = ClusterReport(pages: pages.map(\.page)) ?? report
        if page.index == 0, let report, report.isMeasured {
            history.record(.init(at: report.lastSeen, metrics: report.metrics), interval: interval)
        }
        return [page.index]
    }

    /// - Parameter row: of the cluster, with the version of the report.
    private mutating func replace(by report: ClusterReport, _ row: ReportRow) -> [Int] {
        (self.report, isCarriedOver) = (report, true)
        pages = report.encode().compactMap { bytes in
            var row = row
            row.page = bytes
            return (try? ClusterReport.decode(page: bytes)).map { Page(row: row, page: $0) }
        }
        return pages.map(\.index)
    }

    mutating func learn(_ points: [FleetPicture.HistoryPoint]) {
        guard let last = points.last else { return }
        let newer = history.filter { $0.at > last.at }
        history = History()
        for point in points + newer { history.append(point) }
    }
}
