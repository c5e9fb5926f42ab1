import GossipCore
import Membership
import Sharding

/// The answer to a call or to a question for the totals.
package struct CallAnswer: Hashable, Sendable {
    /// One target of a call. A node that did not answer has no name of a process.
    struct Entry: Sendable {
        var process: String?
        var node: String
        var shards: [Int]
        var result: CallResult
    }

    /// As HTTP says it.
    package let status: Int
    /// In JSON.
    private let object: [UInt8]

    package var document: [UInt8] { object + "\n".utf8 }

    func line(id: UInt64) -> [UInt8] {
        JSONWriter.line("answer") { json in
            json.field("id", id)
            json.members(of: object)
        }
    }

    private init(status: Int, isComplete: Bool, _ members: (inout JSONWriter) -> Void = { _ in }) {
        self.status = status
        object = JSONWriter.document { json in
            json.field("complete", isComplete)
            members(&json)
        }
    }

    static let done = CallAnswer(status: 200, isComplete: true)

    init(refusing fault: Fault) {
        let status =
            switch fault.code {
            case .tooLarge: 413
            case .noSuchShard: 404
            case .busy: 429
            case .unreachable: 503
            default: 400
            }
        self.init(status: status, isComplete: false) { $0.fields(of: fault) }
    }

    init(_ entries: [Entry], missing: [Int], shards: Int) {
        let isComplete =
            missing.isEmpty && !entries.isEmpty && entries.allSatisfy { (try? $0.result.get()) != nil }
        self.init(status: isComplete ? 200 : 502, isComplete: isComplete) { json in
            json.field("shard_count", shards)
            json.field("missing", numbers: missing)
            json.key("results")
            json.array { json in
                for entry in entries.sorted(by: { $0.shards.lexicographicallyPrecedes($1.shards) }) {
                    json.object { $0.fields(of: entry) }
                }
            }
        }
    }

    /// For a call whose time ended before it left the queue.
    init(expired call: Call, _ map: MeshMap) {
        let route = CallRoute(call, map)
        let entry = Entry(
            node: map.nodes[map.own]?.name ?? "",
            shards: route?.missing(for: call.target, answered: [], excused: []) ?? [],
            result: .failure(
                Fault(.timeout, "The call waited in the queue until its timeout, and has not run.")))
        self.init([entry], missing: [], shards: route?.count ?? 0)
    }

    /// The totals of a pool. The coordinator counts the guilds, so that every node says the same.
    init(totalsOf pool: ShardPool?) {
        guard let pool, let shards = pool.size?.shards else {
            self.init(refusing: Fault(.unreachable, "The node has not heard the pool's coordinator yet."))
            return
        }
        let running = pool.holders.filter { $0.isRunning && $0.shard < shards }
        let guilds =
            pool.health.guilds?.guilds
            ?? running.reduce(0) { $0 + min($1.report.guilds ?? 0, UInt64(UInt32.max)) }
        let isComplete =
            pool.health.guilds?.isComplete == true && pool.source != .stale && running.count == shards
        self.init(status: 200, isComplete: isComplete) { json in
            json.field("guilds", guilds)
            json.field("shards", shards)
            json.field("running_shards", running.count)
        }
    }
}

extension JSONWriter {
    fileprivate mutating func fields(of entry: CallAnswer.Entry) {
        field("process", entry.process)
        field("node", entry.node)
        field("shards", numbers: entry.shards)
        switch entry.result {
        case .success(let value): field("value", json: value)
        case .failure(let fault): fields(of: fault)
        }
    }

    fileprivate mutating func fields(of fault: Fault) {
        field("error", fault.code.rawValue)
        field("message", fault.message)
        if !fault.name.isEmpty { field("name", fault.name) }
    }
}
