import GossipCore
import Membership
import Operations
import Sharding

/// `GET /v1/shards`: the shard pools of all applications, with a row for each shard; with `since` only the changed rows.
enum ShardsDocument {
    /// - Parameter since: the version that the reader has; nil for all rows.
    static func render(_ observation: Chronicle.Observation, cursor: String, since: UInt64?) -> JSONWriter {
        let picture = observation.picture
        let known = since.flatMap { since in
            since <= picture.version && observation.pools.allSatisfy { since >= $0.reshapedIn } ? since : nil
        }
        var document = JSONWriter(capacity: 1_024 + (known == nil ? observation.rowCount * 128 : 0))
        document.object { json in
            json.field("generated_at", picture.generatedAt)
            json.field("node", picture.status.own.name)
            json.field("cursor", cursor)
            // Whether there are only the rows that changed after `since`.
            json.field("partial", known != nil)
            json.key("applications")
            json.array { json in
                for (pool, ages) in zip(picture.pools, observation.pools) {
                    json.object { json in
                        json.poolSummary(pool)
                        json.progress(of: pool)
                        if let headline = observation.judgement.stops[pool.name] {
                            json.key("stop_headline")
                            json.phrase(headline)
                        }
                        json.field("has_majority", picture.status.hasMajority)
                        json.field("coordinator", pool.coordinator)
                        json.key("term")
                        if let term = pool.term { json.number(term) } else { json.null() }
                        json.key("problems")
                        json.problems(observation.judgement.problems(of: pool))
                        json.clusters(of: pool, in: picture)
                        json.hosts(of: pool, in: picture)
                        states(pool, ages, since: known, &json)
                        rows(pool, ages, picture.generatedAt, since: known, &json)
                    }
                }
            }
        }
        return document
    }

    private static let columns = [
        "shard_id", "state", "holder", "identity", "fleet", "number", "lease_seconds_left", "guilds",
        "latency_seconds", "since", "last_beat",
    ]

    private static func rows(
        _ pool: ShardPool, _ ages: PoolAges, _ now: WallTime, since: UInt64?, _ json: inout JSONWriter
    ) {
        json.key("columns")
        json.array { json in
            for name in columns { json.string(name) }
        }
        let rows = PoolRows(pool)
        json.key("rows")
        json.array { json in
            for row in 0..<rows.count {
                if let since, ages.changedIn[row] <= since { continue }
                json.array { json in
                    json.number(rows.shard(row))
                    if let holder = rows.holder(row) {
                        taken(holder, since: ages.stateSince[row], now, &json)
                    } else {
                        json.string("free")
                        for _ in columns.dropFirst(4) { json.null() }
                        json.time(ages.stateSince[row])
                        json.null()
                    }
                }
            }
        }
    }

    /// An element for each row. They are no columns, because readers may unpack rows by position.
    private static func states(_ pool: ShardPool, _ ages: PoolAges, since: UInt64?, _ json: inout JSONWriter)
    {
        let rows = PoolRows(pool)
        json.key("shard_states")
        json.array { json in
            for row in 0..<rows.count where since.map({ ages.changedIn[row] > $0 }) ?? true {
                let holder = rows.holder(row)
                json.object { json in
                    json.field("shard_id", rows.shard(row))
                    json.field("state", (holder?.shardState ?? .free).rawValue)
                    json.key("close_code")
                    if let code = holder?.closeCode { json.number(code.number) } else { json.null() }
                    // As text: no value of a bot can then break a reader's parser, and Discord's ids keep their digits.
                    if let extra = holder?.report.extraJSON {
                        json.field("extra_json", String(decoding: extra, as: UTF8.self))
                    }
                }
            }
        }
    }

    /// The cells of a shard that is not free.
    /// - Parameter since: when it entered its state. For a held shard the start of its session is used instead,
    ///   which is the same at all nodes.
    private static func taken(
        _ holder: ShardPool.Holder, since: WallTime, _ now: WallTime, _ json: inout JSONWriter
    ) {
        json.string(holder.state.rawValue)
        if let name = holder.homeName { json.string(name) } else { json.null() }
        if let cluster = holder.cluster {
            json.string(cluster.identity)
            json.string(cluster.fleet)
            if let number = cluster.number { json.number(number.value) } else { json.null() }
        } else {
            for _ in 0..<3 { json.null() }
        }
        let end = (holder.state == .held ? holder.endsAt : holder.freeAt).milliseconds
        json.figure(end > now.milliseconds ? Double(end - now.milliseconds) / 1_000 : 0)
        if let guilds = holder.report.guilds { json.number(guilds) } else { json.null() }
        if let latency = holder.report.latencySeconds { json.figure(latency) } else { json.null() }
        json.time(holder.state == .held ? holder.since : since)
        json.time(holder.lastBeat)
    }
}

extension Chronicle.Observation {
    fileprivate var rowCount: Int { pools.reduce(0) { $0 + $1.changedIn.count } }
}
