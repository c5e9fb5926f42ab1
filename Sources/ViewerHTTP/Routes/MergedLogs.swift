import FoundationEssentials
import GossipCore
import Membership
import Sharding

/// Merges the answers of all `exec`s to a `LogQuery`, and finds the hosts whose lines are missing.
struct MergedLogs {
    /// `KeptOutput.page`.
    private struct Page: Decodable {
        struct Line: Decodable {
            var cluster: String
            /// Microseconds before `time`.
            var age: UInt64
            var text: String
        }

        var run: UInt64
        var end: UInt64
        var time: UInt64
        var shards: Set<Int>
        var lines: [Line]
    }

    /// `CallAnswer`.
    private struct Answers: Decodable {
        struct Entry: Decodable {
            var node: String
            var process: String?
            var message: String?
            var value: Value?
        }

        /// One malformed page must not hide the others.
        struct Value: Decodable {
            var page: Page?

            init(from decoder: any Decoder) { page = try? Page(from: decoder) }
        }

        var results: [Entry]
    }

    private let query: LogQuery
    private let picture: FleetPicture
    private var pages: [UInt64: (node: String, page: Page)] = [:]
    /// The reasons, by the name of the node.
    private var missing: [String: [String]] = [:]

    /// The year 2248, in milliseconds. Later times are cut, so that they cannot overflow.
    private static let timeMax: UInt64 = 1 << 43

    init(_ query: LogQuery, _ picture: FleetPicture) {
        (self.query, self.picture) = (query, picture)
        for node in picture.members.map(\.record) {
            if node.state == .dead {
                missing[node.name] = ["Its node is down."]
            } else if !node.state.isGone,
                picture.nodeNotices.level(of: node.id) ?? .current < Feature.logs.level
            {
                missing[node.name] = ["Its node is older than 0.8.0."]
            }
        }
    }

    mutating func add(_ answer: [UInt8], of pool: ShardPool) {
        guard let answers = try? JSONDecoder().decode(Answers.self, from: Data(answer)) else {
            missing[picture.status.own.name] = ["Its node is too busy to ask for output."]
            return
        }
        var kept: [String: Set<Int>] = [:]
        for entry in answers.results {
            if let page = entry.value?.page {
                pages[page.run] = (entry.node, page)
                kept[entry.node, default: []].formUnion(page.shards)
            } else {
                let source = entry.process.map { "`exec` \($0): " } ?? ""
                missing[entry.node, default: []].append(
                    source + (entry.message ?? "Its answer is malformed."))
            }
        }
        for node in nodesWithoutExec(in: pool, kept: kept) where missing[node] == nil {
            missing[node] = [
                "An `exec` there is not connected, is older than 0.8.0, or runs without --processes."
            ]
        }
    }

    /// The nodes with wanted shards for which no `exec` has answered.
    /// - Parameter kept: the shards with a buffer, for each node at which some `exec` has answered.
    private func nodesWithoutExec(in pool: ShardPool, kept: [String: Set<Int>]) -> [String] {
        let count = pool.size?.shards ?? 0
        let homes = picture.clusters(of: pool).filter {
            !$0.isRetired
                && query.subject.includes(cluster: $0.identity, shards: $0.block?.shards ?? [], of: count)
        }.map { picture.name(of: $0.home) }
        return homes.filter { kept[$0] == nil }
            + pool.holders.compactMap { holder in
                guard holder.state != .grace, let node = holder.homeName,
                    query.subject.includes(
                        cluster: holder.cluster?.identity, shards: [holder.shard], of: count)
                else { return nil }
                guard let shards = kept[node] else { return node }
                // A shard that waits for its turn has no process yet.
                return holder.shardState == .connected && !shards.contains(holder.shard) ? node : nil
            }
    }

    var document: JSONWriter {
        let lines = pages.values.flatMap { node, page in
            let end = min(page.time, Self.timeMax) * 1_000
            return page.lines.map { (microseconds: end - min($0.age, end), node: node, line: $0) }
        }.sorted { $0.microseconds < $1.microseconds }
        let names = Dictionary(picture.fleets.flatMap(\.clusters).map { ($0.identity, $0.name) }) {
            first, _ in first
        }
        var document = JSONWriter()
        document.object { json in
            json.key("lines")
            json.array { json in
                for (microseconds, node, line) in lines.suffix(query.cursor == nil ? query.lines : .max) {
                    json.object { json in
                        json.field("at", WallTime(milliseconds: microseconds / 1_000))
                        json.field("identity", line.cluster)
                        json.field("name", names[line.cluster] ?? line.cluster)
                        json.field("node", node)
                        json.field("text", line.text)
                    }
                }
            }
            json.key("missing")
            json.array { json in
                for (node, reasons) in missing.sorted(by: { $0.key < $1.key }) {
                    json.object { json in
                        json.field("node", node)
                        json.field("reason", Set(reasons).sorted().joined(separator: " "))
                    }
                }
            }
            // An `exec` that has not answered keeps its place.
            json.field(cursor: pages.mapValues(\.page.end).merging(query.cursor ?? [:]) { new, _ in new })
        }
        return document
    }
}
