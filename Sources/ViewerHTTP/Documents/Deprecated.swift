import Operations
import GossipCore
import Membership

/// Fields and metrics that have successors. They stay for programs that were written against them (docs/reference/deprecated.md).
enum Deprecated {
    /// Further troubles of a kind are only counted.
    private static let listedMax = 100

    static func metrics(_ pools: [ShardPool], _ text: inout PrometheusText) {
        NodeMetrics.gauge(
            "rollcall_largest_guild_count", "Deprecated: use rollcall_largest_guilds.", pools, &text
        ) {
            PoolTally($0).largestGuildCount
        }
    }

    static func overviewFields(_ observation: Chronicle.Observation, _ json: inout JSONWriter) {
        let picture = observation.picture
        json.field("majority_since", observation.majoritySince)
        json.field("pending_reason", picture.status.pendingReason.label)
        json.field("is_founding", picture.status.voting.isFounding)
        json.quarrel(picture)
        list("voters", picture.status.voting.voters, &json) { voter, json in
            json.field("name", picture.name(of: voter))
            json.field(
                "state", (picture.members.first { $0.record.id == voter }?.record.state ?? .forgotten).label)
        }
        let all = picture.fleets.flatMap(\.clusters).filter { !$0.isRetired && !picture.isStopped($0) }
        let down = all.filter { $0.down?.isOfNode == false }.sorted { $0.since > $1.since }
        let pending = all.filter { $0.down == nil && $0.number == nil }.sorted { $0.since < $1.since }
        json.key("troubles")
        json.object { json in
            members(of: all, picture, &json)
            clusters("down", down, picture, &json)
            clusters("pending", pending, picture, &json)
            clusters("shards", all.filter { $0.down == nil && !$0.shards.allSatisfy(\.isUp) }, picture, &json)
            poolShards(observation, &json)
        }
    }

    /// Nodes that are suspect or dead, and nodes that left or were forgotten while they had clusters.
    private static func members(
        of clusters: [FleetPicture.Cluster], _ picture: FleetPicture, _ json: inout JSONWriter
    ) {
        let suspects = picture.suspects
        var counts: [NodeID: Int] = [:]
        for member in picture.members where [.suspect, .dead].contains(member.record.state) {
            counts[member.record.id] = 0
        }
        for cluster in clusters
        where cluster.down?.isOfNode ?? suspects.contains(cluster.home) {
            counts[cluster.home, default: 0] += 1
        }
        list("members", counts.sorted { $0.key < $1.key }, &json) { home, json in
            let member = picture.members.first { $0.record.id == home.key }
            json.field("name", member?.record.name)
            json.field("node_id", home.key.description)
            json.field("state", member?.record.state.label ?? "unknown")
            json.field("clusters", home.value)
            guard let member else { return }
            json.field("region", member.record.region)
            json.field("since", member.sinceWall)
        }
    }

    private static func clusters(
        _ name: StaticString, _ clusters: [FleetPicture.Cluster], _ picture: FleetPicture,
        _ json: inout JSONWriter
    ) {
        json.key(name)
        json.object { json in
            json.field("total", clusters.count)
            list("clusters", clusters, &json) { cluster, json in
                json.field("identity", cluster.identity)
                json.field("fleet", cluster.fleet)
                json.key("number")
                if let number = cluster.number { json.number(number.value) } else { json.null() }
                json.field("since", cluster.since)
                json.field("last_seen", cluster.lastSeen)
                json.field("home", picture.members.first { $0.record.id == cluster.home }?.record.name)
                json.field("shards_up", cluster.shards.count { $0.isUp })
                json.field("shards_total", cluster.shards.count)
            }
        }
    }

    /// Shards that nobody runs, the lost ones first.
    private static func poolShards(_ observation: Chronicle.Observation, _ json: inout JSONWriter) {
        var found: [(pool: String, shard: Int, since: WallTime, holder: ShardPool.Holder?)] = []
        for (pool, ages) in zip(observation.picture.pools, observation.pools) where !pool.stop.isStopped {
            let rows = PoolRows(pool)
            for (row, since) in zip(0..<rows.count, ages.stateSince)
            where rows.holder(row)?.state ?? .lost == .lost {
                found.append((pool.name, rows.shard(row), since, rows.holder(row)))
            }
        }
        let ordered = found.filter { $0.holder != nil } + found.filter { $0.holder == nil }
        json.key("pool_shards")
        json.object { json in
            json.field("total", ordered.count)
            list("shards", ordered, &json) { trouble, json in
                json.field("application", trouble.pool)
                json.field("shard_id", trouble.shard)
                json.field("state", trouble.holder == nil ? "free" : "lost")
                json.field("since", trouble.since)
                json.field("holder", trouble.holder?.homeName)
            }
        }
    }

    private static func list<Item>(
        _ name: StaticString, _ items: [Item], _ json: inout JSONWriter,
        fields: (Item, inout JSONWriter) -> Void
    ) {
        json.key(name)
        json.array { json in
            for item in items.prefix(listedMax) { json.object { fields(item, &$0) } }
        }
    }
}
