import Operations
import GossipCore
import Membership

/// An event of the change stream that the page and `GET /v1/events` show.
struct PageEvent: Sendable {
    enum Kind: String, CaseIterable, Sendable {
        case member, cluster, number, voters, shard
    }

    /// Counts from 1 without gaps, in each run of a node.
    let sequence: UInt64
    let kind: Kind
    let at: WallTime
    let news: FleetEvent.News

    /// - Returns: nil for an event that they do not show.
    init?(_ event: FleetEvent, sequence: UInt64) {
        switch event.news {
        case .cluster(_, .revised), .cluster(_, .forgotten), .meshSeen, .poolSeen, .clockStep, .drain,
            .restart,
            .voters, .shardDetails, .resize, .problem, .problemEnded:
            return nil
        case .member: kind = .member
        case .cluster: kind = .cluster
        case .number: kind = .number
        case .majority: kind = .voters
        case .shard: kind = .shard
        }
        (self.sequence, at, news) = (sequence, event.at.wall, event.news)
    }

    /// The cluster that the event is about.
    var identity: ClusterIdentity? {
        switch news {
        case .cluster(let cluster, _), .number(let cluster): cluster.identity
        case .shard(let shard, _): shard.cluster.flatMap { ClusterIdentity($0.identity) }
        default: nil
        }
    }
}

extension JSONWriter {
    /// An event as an object, for `/v1/events` and for the lists in documents.
    mutating func event(_ event: PageEvent) {
        object { json in
            json.field("kind", event.kind.rawValue)
            json.field("at", event.at)
            switch event.news {
            case .member(let member, let previous):
                json.field("name", member.name)
                json.field("node_id", member.id.description)
                json.field("region", member.region)
                json.field("state", member.state.label)
                json.field("previous", previous?.state.label)
                json.field("incarnation", UInt32(clamping: member.incarnation.number))
            case .cluster(let cluster, let change):
                json.clusterChange(change)
                if case .down = change, cluster.isFirstStart { json.field("starting", true) }
                if case .down = change, cluster.isStopped { json.field("stopped", true) }
                json.about(cluster)
            case .number(let cluster):
                json.about(cluster)
            case .majority(let has, _):
                json.field("has_majority", has)
            case .shard(let shard, let change):
                json.field("change", change.label)
                json.about(shard)
            default: preconditionFailure("the page does not show this event")
            }
        }
    }

    private mutating func clusterChange(_ change: FleetEvent.ClusterChange) {
        switch change {
        case .registered: field("change", "registered")
        case .up: field("change", "up")
        case .down(let reason, let isRetired):
            field("change", "down")
            field("down_reason", reason.label)
            if isRetired { field("retired", true) }
        case .moved(let former):
            field("change", "moved")
            field("from", former)
        case .joined(let former):
            field("change", "joined")
            field("from", former)
        case .revised, .forgotten: preconditionFailure("the page does not show this change")
        }
    }

    private mutating func about(_ cluster: FleetEvent.ClusterNews) {
        field("identity", cluster.identity.text)
        field("fleet", cluster.fleet)
        key("number")
        if let number = cluster.number { self.number(number.value) } else { null() }
        field("home", cluster.homeName)
        field("home_id", cluster.home.description)
    }

    /// The members about the cluster are left out if there is none.
    private mutating func about(_ shard: FleetEvent.ShardNews) {
        field("application", shard.application)
        field("shard_id", shard.shard)
        field("home", shard.homeName)
        field("home_id", shard.home.description)
        if let arrival = shard.arrival { field("process", arrival.rawValue) }
        guard let cluster = shard.cluster else { return }
        field("identity", cluster.identity)
        field("fleet", cluster.fleet)
        key("number")
        if let number = cluster.number { self.number(number.value) } else { null() }
    }
}
