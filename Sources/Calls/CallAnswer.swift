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
    /// The members of a JSON object.
    private let members: [UInt8]

    package var document: [UInt8] { Array("{".utf8) + members + "}\n".utf8 }

    func line(id: UInt64) -> [UInt8] { Array(#"{"type":"answer","id":\#(id),"#.utf8) + members + "}\n".utf8 }

    private init(status: Int, members: [UInt8]) { (self.status, self.members) = (status, members) }

    static let done = CallAnswer(status: 200, members: Array(#""complete":true"#.utf8))

    init(refusing fault: Fault) {
        status =
            switch fault.code {
            case .tooLarge: 413
            case .noSuchShard: 404
            case .busy: 429
            case .unreachable: 503
            default: 400
            }
        members = Array(#""complete":false,\#(Self.members(fault))"#.utf8)
    }

    init(_ entries: [Entry], missing: [Int], shards: Int) {
        var (results, isComplete) = ([UInt8](), missing.isEmpty && !entries.isEmpty)
        for entry in entries.sorted(by: { $0.shards.lexicographicallyPrecedes($1.shards) }) {
            if !results.isEmpty { results += ",".utf8 }
            let (process, node) = (entry.process.map(JSONText.quoted) ?? "null", JSONText.quoted(entry.node))
            results += #"{"process":\#(process),"node":\#(node),"shards":\#(Self.list(entry.shards)),"#.utf8
            switch entry.result {
            case .success(let value): results += Array(#""value":"#.utf8) + value
            case .failure(let fault):
                results += Self.members(fault).utf8
                isComplete = false
            }
            results += "}".utf8
        }
        status = isComplete ? 200 : 502
        let head =
            #""complete":\#(isComplete),"shard_count":\#(shards),"missing":\#(Self.list(missing)),"results":["#
        members = Array(head.utf8) + results + "]".utf8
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
        self.init(
            status: 200,
            members: Array(
                #""complete":\#(isComplete),"guilds":\#(guilds),"shards":\#(shards),"running_shards":\#(running.count)"#
                    .utf8))
    }

    private static func members(_ fault: Fault) -> String {
        let name = fault.name.isEmpty ? "" : #","name":\#(JSONText.quoted(fault.name))"#
        return #""error":"\#(fault.code.rawValue)","message":\#(JSONText.quoted(fault.message))\#(name)"#
    }

    private static func list(_ numbers: [Int]) -> String {
        "[\(numbers.map(String.init).joined(separator: ","))]"
    }
}
