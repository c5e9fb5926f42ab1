import GossipCore
import Membership
import Sharding
import Testing

@testable import Calls

/// Switchboards with their processes and the streams between them, in virtual time. Each stream keeps its order.
struct Exchange {
    struct Bot {
        var node: Int
        var application = Exchange.application
        /// How it answers a call; nil for never.
        var answer: String? = #""value":1"#
        var reads = true
        var isConnected = true
        /// The name of each call that it has run.
        var runs: [String] = []
        /// The ids of the calls that it has not answered.
        var held: [UInt64] = []
        var answers: [UInt64: String] = [:]
    }

    static let application = ApplicationID(name: "default")

    var now = Instant.zero + .seconds(100)
    var boards: [Switchboard] = []
    var bots: [Bot] = []
    var pool = ShardPool(application: application, name: "default")
    /// Nodes whose port is closed, that are too old, and that neither answer nor close.
    var closed: Set<Int> = []
    var old: Set<Int> = []
    var frozen: Set<Int> = []
    private(set) var reports: [Int: [NodeID]] = [:]
    private(set) var restarts: [String] = []
    private(set) var peakBytes = 0
    /// Whether the shards that are listed from now on are connected, and can switch.
    var hasGates = false
    private var mail: [(node: Int, input: Switchboard.Input)] = []
    private var lastReply: String?
    private var lastID: UInt64 = 0

    init(nodes: Int, shards: Int) {
        pool.size = PoolSize(shards: shards, buckets: 1, source: .setting)
        boards = (0..<nodes).map { Switchboard(MeshMap(own: Self.id($0), nodes: [:], pools: [])) }
    }

    static func id(_ node: Int) -> NodeID { NodeID(high: 1, low: UInt64(node)) }

    /// Tells the map that a shard is at a node.
    mutating func list(_ shard: Int, at node: NodeID?) {
        let time = WallTime(milliseconds: 1)
        pool.holders.removeAll { $0.shard == shard }
        guard let node else { return }
        pool.holders.append(
            ShardPool.Holder(
                shard: shard, state: .held, home: node, since: time, lastBeat: time, endsAt: time,
                freeAt: time))
        if hasGates {
            pool.holders[pool.holders.count - 1].report.hasGate = true
            pool.holders[pool.holders.count - 1].shardState = .connected
        }
        pool.holders.sort { $0.shard < $1.shard }
    }

    @discardableResult
    mutating func start(_ bot: Bot, on shards: [Int], of count: Int? = nil, isListed: Bool = true) -> Int {
        bots.append(bot)
        let number = bots.count - 1
        mail.append((bot.node, .joined(process: UInt64(number), bot.application)))
        serve(shards, of: count, as: number)
        for shard in shards where isListed { self.list(shard, at: Self.id(bot.node)) }
        return number
    }

    mutating func serve(_ shards: [Int], of count: Int? = nil, as bot: Int) {
        let list = shards.map { "[\($0),\(count ?? pool.size?.shards ?? 1)]" }.joined(separator: ",")
        say(#"{"type":"serve","process":"p\#(bot)","shards":[\#(list)]}"#, as: bot)
    }

    mutating func answerHeld(_ answer: String, as bot: Int) {
        for id in exchange(&bots[bot].held, with: []) {
            say(#"{"type":"result","id":\#(id),\#(answer)}"#, as: bot)
        }
    }

    mutating func kill(_ bot: Int) {
        bots[bot].isConnected = false
        mail.append((bots[bot].node, .ended(.process(UInt64(bot)))))
    }

    mutating func cut(_ first: Int, _ second: Int) {
        mail.removeAll {
            if case .received(let connection, _) = $0.input {
                ($0.node, connection) == (first, .dialled(Self.id(second)))
                    || ($0.node, connection) == (second, .accepted(UInt64(first)))
            } else {
                false
            }
        }
        mail.insert((first, .ended(.dialled(Self.id(second)))), at: 0)
    }

    mutating func say(_ line: String, as bot: Int) {
        mail.append((bots[bot].node, .received(.process(UInt64(bot)), Array((line + "\n").utf8))))
    }

    /// - Returns: the id, which is also the name of the handler.
    @discardableResult
    mutating func send(from bot: Int, _ fields: String = "") -> UInt64 {
        lastID += 1
        say(
            #"{"type":"call","id":\#(lastID),"name":"\#(lastID)"\#(fields.isEmpty ? "" : ",")\#(fields)}"#,
            as: bot)
        return lastID
    }

    /// The answer that comes within so many seconds.
    mutating func call(from bot: Int, _ fields: String = "", seconds: Int = 0) -> String {
        let id = send(from: bot, fields)
        run(seconds: seconds)
        return bots[bot].answers[id] ?? "none"
    }

    /// The answer to an operator's query for output.
    mutating func logs(at node: Int, seconds: Int = 0) -> String {
        mail.append((node, .logs(request: 1, Self.application, Array("{}".utf8))))
        run(seconds: seconds)
        return lastReply.take() ?? "none"
    }

    mutating func run(seconds: Int = 0) {
        deliver()
        for _ in 0..<seconds {
            now = now + .seconds(1)
            for node in boards.indices where boards[node].nextDeadline.map({ $0 <= now }) == true {
                mail.append((node, .wake(map(at: node))))
            }
            deliver()
        }
    }

    mutating func deliver(atMost count: Int = .max) {
        for _ in 0..<count {
            guard !mail.isEmpty else { return }
            let (node, input) = mail.removeFirst()
            guard !frozen.contains(node) else { continue }
            for output in boards[node].handle(input, at: now) { carryOut(output, at: node) }
            if boards[node].needsPools { mail.insert((node, .pools(map(at: node))), at: 0) }
            peakBytes = max(peakBytes, boards[node].keptBytes)
        }
    }

    private func map(at node: Int) -> MeshMap {
        let nodes = boards.indices.map {
            (
                Self.id($0),
                MeshMap.Node(
                    name: "n\($0)", address: Address(high: 0, low: 1, port: 1),
                    level: old.contains($0) ? .first : .current)
            )
        }
        return MeshMap(own: Self.id(node), nodes: Dictionary(uniqueKeysWithValues: nodes), pools: [pool])
    }

    private mutating func carryOut(_ output: Switchboard.Output, at node: Int) {
        switch output {
        case .dial(let other):
            mail.append((node, closed.contains(Int(other.low)) ? .ended(.dialled(other)) : .connected(other)))
        case .write(let connection, let bytes):
            switch connection {
            case .process(let bot):
                guard bots[Int(bot)].reads else { return }
                read(bytes, as: Int(bot))
            case .dialled(let other): mail.append((Int(other.low), .received(.accepted(UInt64(node)), bytes)))
            case .accepted(let other): mail.append((Int(other), .received(.dialled(Self.id(node)), bytes)))
            }
            mail.insert((node, .written(connection, bytes.count)), at: 0)
        case .close(.process(let bot)): bots[Int(bot)].isConnected = false
        case .report(let nodes): reports[node] = nodes
        case .restart(let application, let process, let id):
            restarts.append(application)
            mail.append((node, .restartAnswered(process: process, id: id, refusal: nil)))
        case .reply(_, let answer): lastReply = String(decoding: answer.document, as: UTF8.self)
        case .close: break
        }
    }

    private mutating func read(_ line: [UInt8], as bot: Int) {
        guard bots[bot].isConnected, let fields = JSONObject(line), let id = fields.whole("id") else {
            return
        }
        if fields.text("type") == "answer" {
            let former = bots[bot].answers.updateValue(String(decoding: line, as: UTF8.self), forKey: id)
            #expect(former == nil)
            return
        }
        bots[bot].runs.append(fields.text("name") ?? "")
        bots[bot].held.append(id)
        if let answer = bots[bot].answer { answerHeld(answer, as: bot) }
    }
}
