import Operations
import GossipCore
import Membership

/// `GET /v1/fleet`: a fleet with a row for each cluster; with `since` only the changed rows.
enum FleetDocument {
    /// - Parameter since: the version that the reader has; nil for all rows.
    /// - Returns: nil if there is no such fleet.
    static func render(_ chronicle: Chronicle, _ name: FleetName, since: UInt64?) -> JSONWriter? {
        let observation = chronicle.observation
        let picture = observation.picture
        guard let index = picture.fleets.firstIndex(where: { $0.name.isSpelt(name.text) }) else { return nil }
        let fleet = picture.fleets[index]
        let ages = observation.rows[index]
        let known = since.flatMap { $0 >= ages.reshapedIn && $0 <= picture.version ? $0 : nil }
        let suspects = picture.suspects
        var states = ClusterStates()
        for cluster in fleet.clusters { states.count(cluster, suspects: suspects, phases: picture.phases) }
        var document = JSONWriter(capacity: 8_192 + (known == nil ? fleet.clusters.count * 224 : 0))
        document.object { json in
            json.field("generated_at", picture.generatedAt)
            json.field("node", picture.status.own.name)
            json.field("cursor", chronicle.cursor(picture.version))
            // Whether there are only the rows that changed after `since`.
            json.field("partial", known != nil)
            json.field("name", fleet.name)
            json.freshness(picture.freshness)
            json.states(states)
            json.key("rollup")
            json.metrics(fleet.rollup)
            json.unreported(in: [fleet])
            json.key("trend")
            json.trend(fleet.trend)
            rows(fleet, ages, picture, since: known, suspects, &json)
        }
        return document
    }

    private static func rows(
        _ fleet: FleetPicture.Fleet, _ ages: RowAges, _ picture: FleetPicture, since: UInt64?,
        _ suspects: Set<NodeID>, _ json: inout JSONWriter
    ) {
        let homes = Dictionary(
            picture.members.map { ($0.record.id, $0.record.name) }, uniquingKeysWith: { first, _ in first })
        let beats = picture.lastBeats
        json.key("columns")
        json.array { json in
            for name in Self.columns { json.string(name) }
        }
        json.key("rows")
        json.array { json in
            for (index, cluster) in fleet.clusters.enumerated() {
                if let since, ages.changedIn[index] <= since { continue }
                json.array { row(cluster, homes, beats[cluster.identity], &$0) }
            }
        }
        json.key("retired")
        json.array { json in
            for cluster in fleet.clusters where cluster.isRetired { json.string(cluster.identity) }
        }
        if fleet.clusters.contains(where: { $0.block != nil }) {
            json.key("phases")
            json.object { json in
                for cluster in fleet.clusters where cluster.block != nil && !cluster.isUp {
                    json.key(text: cluster.identity)
                    json.string(picture.phase(of: cluster).label)
                }
            }
        }
        // Not in the rows: a suspect node changes the state of many clusters, but must not change their rows.
        json.key("suspect_homes")
        json.array { json in
            for member in picture.members where suspects.contains(member.record.id) {
                json.string(member.record.name)
            }
        }
    }

    private static let columns = [
        "identity", "number", "status", "down_reason", "since", "last_seen", "home", "version", "shards_up",
        "shards_total", "guilds", "latency_seconds", "interactions_rate", "error_rate",
    ]

    private static func row(
        _ cluster: FleetPicture.Cluster, _ homes: [NodeID: String], _ beat: WallTime?,
        _ json: inout JSONWriter
    ) {
        json.string(cluster.identity)
        if let number = cluster.number { json.number(number.value) } else { json.null() }
        json.string(cluster.status)
        if let reason = cluster.down { json.string(reason.label) } else { json.null() }
        json.time(cluster.since)
        json.time(max(cluster.lastSeen, beat ?? cluster.lastSeen))
        if let home = homes[cluster.home] { json.string(home) } else { json.null() }
        json.string(cluster.version)
        guard let metrics = cluster.metrics else {
            for _ in 0..<6 { json.null() }
            return
        }
        json.number(cluster.shards.count { $0.isUp })
        json.number(cluster.shards.count)
        func figure(_ value: Double, _ metric: MetricSet) {
            if cluster.sources.unreported.contains(metric) { json.null() } else { json.figure(value) }
        }
        figure(metrics.guilds, .guilds)
        figure(metrics.latencySeconds, .latency)
        figure(metrics.interactionsRate, .interactionsRate)
        figure(metrics.errorRate, .errorRate)
    }
}
