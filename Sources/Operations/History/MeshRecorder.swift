import GossipCore
import Membership

/// Turns the changes of nodes, clusters and voters into records. Each keeper does so, and equal events get equal ids, also at
/// keepers of another release.
enum MeshRecorder {
    /// What carries its own time, for a keeper that has not seen it happen.
    /// - Parameter start: of this node.
    static func records(in picture: FleetPicture, start: WallTime) -> [HistoryRecord] {
        let names = Dictionary(picture.members.map { ($0.record.id, $0.record.name) }) { first, _ in first }
        let up = picture.fleets.flatMap(\.clusters).filter(\.isUp).map { row in
            event(.up, of: row.identity, on: names[row.home], at: row.since, "\(row.since.milliseconds)")
        }
        return [event(.started, of: picture.status.own, at: start)] + up
    }

    /// The starts of nodes that the book knows from a former run. If all keepers restarted with them, nobody saw that happen.
    /// - Parameter correction: milliseconds to add to this node's clock.
    static func restarts(in picture: FleetPicture, after book: Logbook, correction: Int64) -> [HistoryRecord]
    {
        let runs = book.entries().lazy.map(\.record).filter {
            $0.kind == .node && $0.what == HistoryChange.started.rawValue
        }
        let names = Set(runs.map(\.node))
        return picture.members.filter { $0.record.state == .alive && names.contains($0.record.name) }
            .map { event(.started, of: $0.record, at: $0.sinceWall.shifted(by: correction)) }
            .filter { book[$0.id] == nil }
    }

    /// A failure has its own time, since `exec` may have had to wait for a node.
    static func failures(in picture: FleetPicture) -> [HistoryRecord] {
        picture.failures.identities.flatMap { identity in
            picture.failures[identity].map { failure in
                var record = event(
                    failure.cause == .rejected ? .rejected : failure.wasStandby ? .standbyFailed : .failed,
                    of: identity,
                    on: picture.name(of: failure.node),
                    at: failure.at, "\(failure.id)")
                record.detail = failure.cause == .rejected ? failure.version : failure.reason
                return record
            }
        }
    }

    /// - Parameter own: this node.
    static func records(of news: FleetEvent.News, at time: WallTime, own: MemberRecord) -> [HistoryRecord] {
        switch news {
        case .member(let node, let previous):
            let former = previous?.bootTag == node.bootTag ? previous : nil
            return switch (former?.state, node.state) {
            case (nil, .alive), (nil, .suspect): [event(.started, of: node, at: time)]
            case (.alive, .dead), (.suspect, .dead):
                [event(.dead, of: node, at: time, "\(node.incarnation.number)")]
            case (.alive, .left), (.suspect, .left): [event(.stopped, of: node, at: time)]
            case (.dead, .alive): [event(.back, of: node, at: time, "\(former?.incarnation.number ?? 0)")]
            default: []
            }
        case .drain(let node, let isDrained, let stamp):
            return [event(isDrained ? .drained : .undrained, of: node, at: time, "\(stamp.ticks)")]
        case .restart(let node, let order, let isNew):
            let end: [HistoryChange] =
                switch order.state {
                case .running: []
                case .done: [.restartEnded]
                case .failed, .lostSpares: [.restartFailed]
                case .cancelled: [.restartCancelled]
                }
            return ((isNew ? [.restartBegan] : []) + end).map {
                event($0, of: node, at: time, "\(order.serial)")
            }
        case .voters(let voting, let names):
            guard let lineage = voting.lineage, let epoch = voting.epoch else { return [] }
            var record = HistoryRecord(
                .voters, key: "\(lineage) \(epoch.number)", at: time, HistoryChange.voters.rawValue)
            record.detail = names.joined(separator: ", ")
            return [record]
        case .majority(let has, isFirst: false):
            let change: HistoryChange = has ? .majority : .noMajority
            var record = HistoryRecord(
                .voters, key: "\(own.id) \(time.milliseconds)", at: time, change.rawValue)
            record.node = own.name
            return [record]
        case .cluster(_, .forgotten): return []
        case .cluster(let cluster, _): return event(of: cluster, at: time).map { [$0] } ?? []
        case .majority, .number, .shard, .shardDetails, .resize, .problem, .problemEnded, .meshSeen,
            .poolSeen,
            .clockStep:
            return []
        }
    }

    /// - Parameter occasion: tells apart the events of this kind in one run of the node.
    static func event(
        _ change: HistoryChange, of node: MemberRecord, at time: WallTime, _ occasion: String = ""
    ) -> HistoryRecord {
        var record = HistoryRecord(
            .node, key: "\(node.id) \(node.bootTag) \(change.rawValue) \(occasion)", at: time, change.rawValue
        )
        record.node = node.name
        return record
    }

    private static func event(of cluster: FleetEvent.ClusterNews, at time: WallTime) -> HistoryRecord? {
        let (state, previous) = (cluster.state, cluster.previous)
        guard let change = change(to: state), !cluster.isFirstStart, change != .down || !cluster.isStopped
        else { return nil }
        let former = previous.flatMap(Self.change)
        if change == .up {
            guard former != .up || previous?.since != state.since else { return nil }
        } else {
            // An imported number is down without ever having been up, and again whenever its node comes back.
            guard let previous, former != change, previous.down == nil || previous.since <= state.since
            else { return nil }
        }
        // A cluster that went and came back with its node still has the time of its first start.
        let isBack =
            state.isUp && former != nil && former != .up && previous.map { state.since < $0.since } == true
        // Each node has its own time for the departure and the return of another.
        let occasion =
            state.isUp && !isBack || state.down?.isOfNode == false
            ? "\(state.since.milliseconds)" : "\(cluster.home) \(cluster.homeBootTag ?? 0)"
        return event(
            change, of: cluster.identity.text, on: cluster.homeName, at: isBack ? time : state.since, occasion
        )
    }

    /// nil for a cluster whose node is gone: the event of that node covers it.
    private static func change(to state: FleetEvent.ClusterState) -> HistoryChange? {
        state.isRetired ? .retired : state.isUp ? .up : state.down?.isOfNode == false ? .down : nil
    }

    static func event(
        _ change: HistoryChange, of identity: String, on node: String?, at time: WallTime, _ occasion: String
    ) -> HistoryRecord {
        var record = HistoryRecord(
            .cluster, key: "\(change.rawValue) \(occasion) \(identity)", at: time, change.rawValue)
        (record.cluster, record.node) = (identity, node ?? "")
        return record
    }
}
