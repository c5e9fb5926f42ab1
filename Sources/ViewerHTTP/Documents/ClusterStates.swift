import GossipCore
import Membership

/// Counts clusters by the state that the page shows. Each cluster counts once, so the counts add up to the total.
struct ClusterStates {
    var up = 0
    /// Not heard now: its node is suspect or gone, or was restarted.
    var suspect = 0
    /// Up, without a number.
    var pending = 0
    var down = 0
    /// Those of `down` that are starting or moving.
    var starting = 0
    /// Those of `down` whose bot is stopped.
    var stopped = 0
    /// Not part of the total.
    var retired = 0
    /// Discord shards of the clusters that are part of the totals.
    var shardsUp = 0
    var shardsTotal = 0

    mutating func count(
        _ cluster: FleetPicture.Cluster, suspects: Set<NodeID>, phases: [String: ClusterPhase]
    ) {
        switch cluster.down {
        case _ where cluster.isRetired:
            retired += 1
            return
        case _ where !cluster.isUp && phases[cluster.identity] == .stopped:
            (down, stopped) = (down + 1, stopped + 1)
            return
        case .missedBeats, .disconnected:
            down += 1
            if phases[cluster.identity]?.isComing == true { starting += 1 }
            return
        case .nodeDead, .left:
            suspect += 1
            return
        case nil: break
        }
        if !cluster.isUp {
            suspect += 1
        } else if cluster.number == nil {
            pending += 1
        } else if suspects.contains(cluster.home) {
            suspect += 1
        } else {
            up += 1
        }
        guard cluster.isInTotals else { return }
        shardsTotal += cluster.shards.count
        shardsUp += cluster.shards.count { $0.isUp }
    }

    static func + (left: ClusterStates, right: ClusterStates) -> ClusterStates {
        ClusterStates(
            up: left.up + right.up, suspect: left.suspect + right.suspect,
            pending: left.pending + right.pending, down: left.down + right.down,
            starting: left.starting + right.starting, stopped: left.stopped + right.stopped,
            retired: left.retired + right.retired,
            shardsUp: left.shardsUp + right.shardsUp, shardsTotal: left.shardsTotal + right.shardsTotal)
    }
}

extension FleetPicture {
    var suspects: Set<NodeID> {
        Set(members.filter { $0.record.state == .suspect }.map(\.record.id))
    }
}

extension JSONWriter {
    mutating func states(_ states: ClusterStates) {
        key("states")
        object { json in
            json.field("up", states.up)
            json.field("suspect", states.suspect)
            json.field("pending", states.pending)
            json.field("down", states.down)
        }
        field("clusters_retired", states.retired)
        if states.starting > 0 { field("clusters_starting", states.starting) }
        if states.stopped > 0 { field("clusters_stopped", states.stopped) }
        field("shards_up", states.shardsUp)
        field("shards_total", states.shardsTotal)
    }

    /// A trend, with an array for each metric.
    mutating func trend(_ trend: Trend) {
        object { json in
            json.key("t")
            json.array { json in
                for point in trend.points { json.time(point.at) }
            }
            json.key("clusters_up")
            json.array { json in
                for point in trend.points { json.number(point.clustersUp) }
            }
            json.columns(trend.points.map(\.metrics))
        }
    }

    /// The nine metrics, each as an array with a value for each point.
    mutating func columns(_ points: [Metrics]) {
        column("latency_seconds", points, \.latencySeconds)
        column("shards_up", points, \.shardsUp)
        column("guilds", points, \.guilds)
        column("cached_users", points, \.cachedUsers)
        column("interactions_rate", points, \.interactionsRate)
        column("error_rate", points, \.errorRate)
        column("duration_p95_seconds", points, \.durationP95Seconds)
        column("ratelimits_rate", points, \.ratelimitsRate)
        column("uptime_seconds", points, \.uptimeSeconds)
    }

    private mutating func column(
        _ name: StaticString, _ points: [Metrics], _ value: (Metrics) -> Double
    ) {
        key(name)
        array { json in
            for point in points { json.figure(value(point)) }
        }
    }

    /// A number for a chart: at most five digits, whole numbers without a point.
    mutating func figure(_ value: Double) {
        let magnitude = value.magnitude
        if magnitude < 1e15, value == value.rounded(.towardZero) { return number(Int64(value)) }
        if magnitude >= 100_000 || magnitude < 1e-6 || !value.isFinite { return number(value) }
        var scale = 1.0
        while magnitude * scale < 10_000 { scale *= 10 }
        number((value * scale).rounded() / scale)
    }

    mutating func time(_ time: WallTime) { quoted { Timestamp(time).appendRFC3339(to: &$0) } }
}
