/// A request for the output of programs. It is the body of `POST /v1/logs`, and goes on to each `exec`.
package struct LogQuery: Equatable, Sendable {
    package enum Subject: Equatable, Sendable {
        case all
        case cluster(String)
        case shard(UInt64)
        case guild(UInt64)

        /// Whether it means a process with these shards, out of `count`.
        package func includes(cluster: String?, shards: [Int], of count: Int) -> Bool {
            switch self {
            case .all: true
            case .cluster(let identity): identity == cluster
            case .shard(let number): shards.contains(Int(clamping: number))
            case .guild(let id): count > 0 && shards.contains(Int(id >> 22) % count)
            }
        }
    }

    package static let linesUsual = 100
    private static let cursorsMax = 8_192

    package var subject = Subject.all
    /// nil for all applications.
    package var application: String?
    /// How many of the newest lines are wanted. It does not apply with a cursor.
    package var lines = linesUsual
    /// For each run of an `exec`, the microsecond of its clock up to which the reader has its lines.
    package var cursor: [UInt64: UInt64]?

    package init(_ subject: Subject = .all) { self.subject = subject }

    /// - Returns: nil if a field has the wrong type, or there is more than one subject.
    package init?(_ fields: JSONObject) {
        let subjects = [
            fields.text("cluster").map(Subject.cluster), fields.whole("shard").map(Subject.shard),
            fields.whole("guild").map(Subject.guild),
        ].compactMap(\.self)
        guard subjects.count <= 1, subjects.count == ["cluster", "shard", "guild"].count(where: fields.has)
        else { return nil }
        (subject, application) = (subjects.first ?? .all, fields.text("application"))
        if fields.has("application"), application == nil { return nil }
        if fields.has("lines") {
            guard let count = fields.whole("lines") else { return nil }
            lines = Int(clamping: count)
        }
        if fields.has("cursor") {
            guard let pairs = fields.lists("cursor"), pairs.count <= Self.cursorsMax,
                pairs.allSatisfy({ $0.count == 2 })
            else { return nil }
            cursor = Dictionary(pairs.map { ($0[0], $0[1]) }, uniquingKeysWith: max)
        }
    }

    package var json: [UInt8] {
        JSONWriter.document { json in
            switch subject {
            case .all: break
            case .cluster(let name): json.field("cluster", name)
            case .shard(let number): json.field("shard", number)
            case .guild(let id): json.field("guild", id)
            }
            json.field("application", application)
            json.field("lines", lines)
            if let cursor { json.field(cursor: cursor) }
        }
    }
}

extension JSONWriter {
    /// Writes a `LogQuery.cursor`.
    package mutating func field(cursor: [UInt64: UInt64]) {
        key("cursor")
        array { json in
            for (run, end) in cursor { json.array { for number in [run, end] { $0.number(number) } } }
        }
    }
}
