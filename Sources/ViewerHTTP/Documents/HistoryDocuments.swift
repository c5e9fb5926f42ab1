import GossipCore
import Membership
import Operations
import Sharding

/// The parameters of `/v1/history` and `/v1/availability`.
struct HistoryQuery: Sendable {
    struct Mistake: Error { var text: String }

    let now: WallTime
    let window: Range<UInt64>
    let application: String?
    let shard: Int?
    let limit: Int
    let offset: Int
    let after: UInt64
    let isWorstFirst: Bool

    static let dayMilliseconds: UInt64 = 86_400_000

    init(_ target: RequestTarget, now: WallTime, limit: (usual: Int, max: Int)) throws(Mistake) {
        func time(_ name: String) throws(Mistake) -> WallTime? {
            guard let text = target.first(name) else { return nil }
            guard let time = TypedTime.time(text, now: now) else {
                throw Mistake(
                    text:
                        "\(name) must be a duration such as \(TypedTime.durationExamples), or a time such as 2026-12-24T22:00Z"
                )
            }
            return time
        }
        func number(_ name: String, _ range: ClosedRange<Int>) throws(Mistake) -> Int? {
            guard let text = target.first(name) else { return nil }
            guard let number = Int(text), range.contains(number) else {
                throw Mistake(
                    text: "\(name) must be a number from \(range.lowerBound) to \(range.upperBound)")
            }
            return number
        }
        let until = try time("until") ?? now
        let since = try time("since") ?? until.earlier(by: Self.dayMilliseconds)
        guard since <= until else { throw Mistake(text: "since must be before until, and in the past") }
        guard ["worst", "shard", nil].contains(target.first("order")) else {
            throw Mistake(text: "order must be worst or shard")
        }
        self.now = now
        window = since.milliseconds..<until.milliseconds
        application = target.first("application")
        shard = try number("shard", 0...PoolSize.shardsMax - 1)
        self.limit = try number("limit", 1...limit.max) ?? limit.usual
        offset = try number("offset", 0...PoolSize.shardsMax) ?? 0
        after = UInt64(try number("after", 0...1 << 53) ?? 0)
        isWorstFirst = target.first("order") == "worst"
    }
}

/// `GET /v1/history`: events and outages, oldest first.
enum HistoryDocument {
    private typealias Item = (record: HistoryRecord, state: PoolHistory.Outage.State?, position: UInt64)

    /// - Parameter picture: has the names of the clusters.
    static func render(
        _ book: Logbook, isComplete: Bool, _ query: HistoryQuery, _ picture: FleetPicture
    ) -> JSONWriter {
        var names: [String: String] = [:]
        for cluster in picture.fleets.lazy.flatMap(\.clusters) { names[cluster.identity] = cluster.name }
        // Another node's clock may be ahead of the present, but what lies days ahead would stay the newest event for ever.
        let until =
            query.window.upperBound >= query.now.milliseconds
            ? query.window.upperBound + HistoryQuery.dayMilliseconds : query.window.upperBound
        var items: [Item] = book.entries().filter { $0.record.kind.eventLabel != nil }
            .map { ($0.record, nil, $0.position) }
        for name in PoolHistory.applications(in: book) {
            items += PoolHistory(name, in: book, at: query.now).outages(withGapsOf: book).map {
                ($0.record, $0.state, $0.position)
            }
        }
        items = items.filter { item in
            item.record.lastAt.milliseconds >= query.window.lowerBound
                && item.record.start.milliseconds <= until
                && query.shard.map { $0 == item.record.shard } ?? true
                && query.application.map { $0 == item.record.application } ?? true
        }
        if !items.contains(where: { $0.position > query.after }) { items = [] }
        // An outage comes before the grant that ends it.
        items.sort {
            ($0.record.start, $0.record.kind.rawValue, $0.record.id) < (
                $1.record.start, $1.record.kind.rawValue, $1.record.id
            )
        }
        let roles =
            query.shard == nil ? ClusterStories(items.map(\.record), in: picture).roles : [:]
        items.removeAll { $0.position <= query.after }
        var document = JSONWriter(capacity: 256 + 320 * min(items.count, query.limit))
        document.object { json in
            json.field("generated_at", query.now)
            json.field("complete", isComplete)
            json.field("cursor", String(book.newest))
            json.field("omitted", max(0, items.count - query.limit))
            json.key("events")
            json.array { json in
                for item in items.suffix(query.limit) {
                    json.object { write(item, roles[item.record.id], names, &$0) }
                }
            }
        }
        return document
    }

    private static func write(
        _ item: Item, _ role: ClusterStories.Role?, _ names: [String: String], _ json: inout JSONWriter
    ) {
        let record = item.record
        json.field("id", String(record.id, radix: 16))
        json.field("kind", record.kind.eventLabel ?? "outage")
        json.field("at", record.start)
        if let state = item.state {
            json.key("end")
            if state == .ongoing { json.null() } else { json.time(record.lastAt) }
            json.field("seconds", Double(record.lastAt.milliseconds - record.start.milliseconds) / 1_000)
            json.field("state", state.rawValue)
            json.field("cause", record.what)
        } else {
            json.field("change", record.what)
        }
        if !record.application.isEmpty { json.field("application", record.application) }
        if let shard = record.shard { json.field("shard_id", shard) }
        if !record.node.isEmpty { json.field("node", record.node) }
        if !record.cluster.isEmpty { json.field("identity", record.cluster) }
        json.field("text", record.sentence(calling: names[record.cluster] ?? record.cluster))
        switch role {
        case .tells(let story): json.field("story", story)
        case .toldBy(let id): json.field("told_by", String(id, radix: 16))
        case nil: break
        }
    }
}

/// `GET /v1/availability`: for each shard of a page its timeline, and its availability over a day and a month.
enum AvailabilityDocument {
    /// Of a shard that flaps more often, the earlier part is shown as unknown.
    private static let stretchesMax = 2_000

    private struct Figures {
        var (day, month) = (Availability(), Availability())
    }

    static func render(_ book: Logbook, isComplete: Bool, _ query: HistoryQuery) -> JSONWriter {
        let applications = PoolHistory.applications(in: book)
        let name = query.application ?? applications.first ?? ShardApplication.defaultName
        let history = PoolHistory(name, in: book, at: query.now)
        let now = query.now.milliseconds
        let day = query.now.earlier(by: HistoryQuery.dayMilliseconds).milliseconds..<now
        let month = query.now.earlier(by: 30 * HistoryQuery.dayMilliseconds).milliseconds..<now
        var pool = Figures()
        var rows: [(shard: Int, figures: Figures, shown: Availability)] = []
        for shard in 0..<history.shardCount {
            let timeline = history.timeline(
                of: shard, in: min(month.lowerBound, query.window.lowerBound)..<now)
            var (figures, shown) = (Figures(), Availability())
            figures.day.add(timeline, in: day)
            figures.month.add(timeline, in: month)
            shown.add(timeline, in: query.window)
            pool.day.add(timeline, in: day)
            pool.month.add(timeline, in: month)
            if query.shard ?? shard == shard { rows.append((shard, figures, shown)) }
        }
        if query.isWorstFirst { rows.sort { ($1.shown.down, $0.shard) < ($0.shown.down, $1.shard) } }
        var document = JSONWriter(capacity: 16 << 10)
        document.object { json in
            json.field("generated_at", query.now)
            json.field("complete", isComplete)
            json.field("application", name)
            json.key("applications")
            json.array { json in
                for name in applications { json.string(name) }
            }
            json.field("since", WallTime(milliseconds: query.window.lowerBound))
            json.field("until", WallTime(milliseconds: query.window.upperBound))
            json.field("total_shards", history.shardCount)
            write(pool, &json)
            json.key("shards")
            json.array { json in
                for row in rows.dropFirst(query.offset).prefix(query.limit) {
                    json.object { json in
                        json.field("shard_id", row.shard)
                        write(row.figures, &json)
                        json.key("timeline")
                        json.array { write(history.timeline(of: row.shard, in: query.window), &$0) }
                    }
                }
            }
        }
        return document
    }

    private static func write(_ figures: Figures, _ json: inout JSONWriter) {
        for (name, time) in [("day", figures.day), ("month", figures.month)] {
            json.key(text: name)
            json.object { json in
                json.field("availability", time.share)
                json.field("connected_seconds", time.connected / 1_000)
                json.field("held_seconds", time.held / 1_000)
                json.field("down_seconds", Double(time.down) / 1_000)
                json.field("unknown_seconds", time.unknown / 1_000)
            }
        }
    }

    private static func write(_ timeline: [PoolHistory.Stretch], _ json: inout JSONWriter) {
        var stretches = Array(timeline.suffix(stretchesMax))
        if let first = timeline.first, stretches.count < timeline.count {
            (stretches[0].kind, stretches[0].cause) = (.unknown, "")
            stretches[0].time = first.time.lowerBound..<stretches[0].time.upperBound
        }
        for stretch in stretches {
            json.object { json in
                json.field(
                    "state", stretch.kind == .outage ? "down" : stretch.kind == .held ? "held" : "unknown")
                json.field("start", WallTime(milliseconds: stretch.time.lowerBound))
                json.field("end", WallTime(milliseconds: stretch.time.upperBound))
                if !stretch.cause.isEmpty { json.field("cause", stretch.cause) }
            }
        }
    }
}

extension HistoryRecord.Kind {
    /// nil for records that are no events by themselves.
    fileprivate var eventLabel: String? {
        switch self {
        case .shard: "shard"
        case .node: "node"
        case .cluster: "cluster"
        case .voters: "voters"
        case .pool: "pool"
        case .watch, .outage, .held, .unknown, .horizon: nil
        }
    }
}
