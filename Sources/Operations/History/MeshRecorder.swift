import GossipCore
import Membership

/// Turns the changes of nodes, clusters and voters into events. Each keeper does so, and equal events get equal ids.
struct MeshRecorder: Sendable {
    private struct Seen: Sendable {
        var record: MemberRecord
        var isDrained = false
        var restart: RestartOrder?
    }

    private var members: [NodeID: Seen]?
    private var clusters: [String: (change: HistoryChange, since: WallTime)] = [:]
    private var clustersAt = WallTime(milliseconds: 0)
    private var epoch: Epoch?
    /// nil until the node has had a majority.
    private var hasMajority: Bool?

    /// Clusters have their times in the map, so this delays their events without changing them.
    private static let clusterPeriodMilliseconds: UInt64 = 2_000

    mutating func look(at picture: FleetPicture) -> [HistoryRecord] {
        var records = nodeEvents(picture) + voterEvents(picture)
        if picture.generatedAt.age(of: clustersAt) >= Self.clusterPeriodMilliseconds
            || picture.generatedAt < clustersAt
        {
            clustersAt = picture.generatedAt
            records += clusterEvents(picture)
        }
        return records
    }

    /// - Parameter occasion: tells apart the events of this kind in one run of the node.
    static func event(
        _ change: HistoryChange, of node: MemberRecord, at time: WallTime, occasion: String = ""
    )
        -> HistoryRecord
    {
        var record = HistoryRecord(
            .node, key: "\(node.id) \(node.bootTag) \(change.rawValue) \(occasion)", at: time, change.rawValue
        )
        record.node = node.name
        return record
    }

    private mutating func nodeEvents(_ picture: FleetPicture) -> [HistoryRecord] {
        let (status, now) = (picture.status, picture.generatedAt)
        var records = members == nil ? [Self.event(.started, of: status.own, at: status.startedAt)] : []
        var present: [NodeID: Seen] = [:]
        for member in picture.members {
            let (node, notice) = (member.record, picture.nodeNotices.notice(of: member.record))
            let seen = Seen(record: node, isDrained: notice?.isDrained == true, restart: notice?.restart)
            present[node.id] = seen
            guard let members else { continue }
            let former = members[node.id].flatMap { $0.record.bootTag == node.bootTag ? $0 : nil }
            func add(_ change: HistoryChange, _ occasion: String = "") {
                records.append(Self.event(change, of: node, at: now, occasion: occasion))
            }
            switch (former?.record.state, node.state) {
            case (nil, .alive), (nil, .suspect): add(.started)
            case (.alive, .dead), (.suspect, .dead): add(.dead, "\(node.incarnation.number)")
            case (.alive, .left), (.suspect, .left): add(.stopped)
            case (.dead, .alive): add(.back, "\(former?.record.incarnation.number ?? 0)")
            default: break
            }
            guard let former, notice != nil else { continue }
            if former.isDrained != seen.isDrained {
                add(
                    seen.isDrained ? .drained : .undrained,
                    "\(picture.nodeNotices.stamp(of: node.id)?.ticks ?? 0)")
            }
            guard let order = seen.restart, order != former.restart else { continue }
            if order.serial != former.restart?.serial { add(.restartBegan, "\(order.serial)") }
            switch order.state {
            case .running: break
            case .done: add(.restartEnded, "\(order.serial)")
            case .failed, .lostSpares: add(.restartFailed, "\(order.serial)")
            case .cancelled: add(.restartCancelled, "\(order.serial)")
            }
        }
        members = present
        return records
    }

    private mutating func voterEvents(_ picture: FleetPicture) -> [HistoryRecord] {
        let (status, now) = (picture.status, picture.generatedAt)
        var records: [HistoryRecord] = []
        if let new = status.voting.epoch, let lineage = status.voting.lineage, let epoch, new != epoch {
            var record = HistoryRecord(
                .voters, key: "\(lineage) \(new.number)", at: now, HistoryChange.voters.rawValue)
            let names = picture.members.filter { status.voting.voters.contains($0.record.id) }.map(
                \.record.name)
            record.detail = names.sorted().joined(separator: ", ")
            records.append(record)
        }
        epoch = status.voting.epoch
        if let hasMajority, hasMajority != status.hasMajority {
            let change: HistoryChange = hasMajority ? .noMajority : .majority
            var record = HistoryRecord(
                .voters, key: "\(status.own.id) \(now.milliseconds)", at: now, change.rawValue)
            record.node = status.own.name
            records.append(record)
        }
        if hasMajority != nil || status.hasMajority { hasMajority = status.hasMajority }
        return records
    }

    private mutating func clusterEvents(_ picture: FleetPicture) -> [HistoryRecord] {
        var records: [HistoryRecord] = []
        let former = clusters
        clusters = [:]
        for cluster in picture.fleets.lazy.flatMap(\.clusters) {
            let known = former[cluster.identity]
            // A cluster whose node is gone is covered by the event of that node.
            let change: HistoryChange? =
                cluster.isRetired ? .retired : cluster.isUp ? .up : cluster.down == .missedBeats ? .down : nil
            guard let change, known?.change != change || change == .up && known?.since != cluster.since else {
                clusters[cluster.identity] = known
                continue
            }
            clusters[cluster.identity] = (change, cluster.since)
            // An imported number is down without ever having been up.
            guard change == .up || known != nil else { continue }
            // A cluster that went and came back with its node still has the time of its first start.
            let isBack = cluster.isUp && known.map { $0.change != .up && cluster.since < $0.since } == true
            // Each node has its own time for the departure and the return of another.
            let home = picture.members.first { $0.record.id == cluster.home }?.record
            let occasion =
                cluster.isUp && !isBack || cluster.down == .missedBeats
                ? "\(cluster.since.milliseconds)" : "\(cluster.home) \(home?.bootTag ?? 0)"
            var record = HistoryRecord(
                .cluster, key: "\(change.rawValue) \(occasion) \(cluster.identity)",
                at: isBack ? picture.generatedAt : cluster.since, change.rawValue)
            (record.cluster, record.node) = (cluster.identity, home?.name ?? "")
            records.append(record)
        }
        return records
    }
}
