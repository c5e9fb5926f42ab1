import GossipCore
import Membership
import Sharding
import Testing

@testable import Calls

@Suite("Calls during a deploy")
struct DeployTests {
    private let complete = #""complete":true"#

    /// Bots 0 and 1 run their shards at nodes 0 and 1. Bot 2 has closed the gate of shard 2 at node 1.
    private func closed() -> Exchange {
        var exchange = Exchange(nodes: 3, shards: 3)
        exchange.hasGates = true
        for shard in 0..<3 { exchange.start(.init(node: min(shard, 1)), on: [shard]) }
        exchange.serve([], as: 2)
        return exchange
    }

    @Test(
        "A call waits for the standby at any node, and each shard runs it once",
        arguments: ["", #","shard":2"#, #","guild":\#(2 << 22)"#], 0..<3)
    func waits(target: String, node: Int) {
        var exchange = closed()
        let standby = exchange.start(.init(node: node), on: [])
        var ids = [exchange.send(from: 0, #""timeout":30"# + target)]
        exchange.run(seconds: 8)
        exchange.kill(2)
        ids.append(exchange.send(from: 0, #""timeout":30"# + target))
        exchange.run(seconds: 2)
        exchange.list(2, at: Exchange.id(node))
        exchange.run(seconds: 8)
        exchange.serve([2], as: standby)
        exchange.run(seconds: 1)
        #expect(ids.allSatisfy { exchange.bots[0].answers[$0]?.contains(complete) == true })
        #expect(exchange.bots.map(\.runs.count) == (target.isEmpty ? [2, 2, 0, 2] : [0, 0, 0, 2]))
        #expect(exchange.boards.allSatisfy { $0.keptBytes == 0 })
    }

    @Test("A call waits for all standbys of a live resize")
    func resize() {
        var exchange = closed()
        exchange.pool.size = PoolSize(shards: 6, buckets: 1, source: .setting)
        exchange.pool.resize = ResizeProgress(formerShards: 3, movedShards: 0, missingBots: 0)
        let id = exchange.send(from: 2)
        exchange.run(seconds: 1)
        // Shard 0 has answered, so its successors must not.
        for shard in [0, 3, 5, 2] {
            exchange.start(.init(node: 0), on: [shard])
            exchange.run(seconds: 1)
        }
        #expect(exchange.bots[2].answers[id]?.contains(complete) == true)
        #expect(exchange.bots.map(\.runs.count) == [1, 1, 0, 0, 0, 1, 1])
    }

    @Test("A call that reaches both sides of a switch has one value for the shard")
    func both() {
        var exchange = closed()
        exchange.serve([2], as: 2)
        exchange.start(.init(node: 0), on: [2], isListed: false)
        #expect(exchange.call(from: 0).ranges(of: #""shards":[2]"#).count == 1)
    }

    @Test("A call ends at its timeout, and at once if a shard is down")
    func down() {
        var exchange = closed()
        #expect(exchange.call(from: 1, #""timeout":2"#, seconds: 2).contains(#""missing":[2]"#))
        exchange.kill(0)
        #expect(exchange.call(from: 1).contains(#""missing":[0,2]"#))
        exchange.pool.holders[2].shardState = .starting
        #expect(exchange.call(from: 1, #""shard":2"#).contains(#""missing":[2]"#))
    }

    @Test(
        "Waiting and nested calls leave room for others",
        arguments: [#""shard":2"#, #""shard":1,"within":1"#])
    func lanes(fields: String) {
        var exchange = closed()
        exchange.bots[1].answer = nil
        for _ in 0..<CallLimits.invocationsMax { #expect(exchange.call(from: 0, fields) == "none") }
        #expect(exchange.call(from: 0, fields) == "none")
        exchange.bots[1].answer = #""value":1"#
        #expect(exchange.call(from: 0, #""shard":1"#).contains(complete))
    }

    @Test("More calls than their lane takes wait for the standby")
    func flood() {
        var exchange = closed()
        for _ in 0..<700 { exchange.send(from: 0, #""shard":2"#) }
        exchange.run(seconds: 1)
        let standby = exchange.start(.init(node: 1), on: [2])
        exchange.run(seconds: 1)
        #expect(exchange.bots[0].answers.values.count { $0.contains(complete) } == 700)
        #expect(exchange.bots[standby].runs.count == 700)
    }

    @Test("Messages of 0.5.0 are read")
    func older() {
        let call = Call(
            application: Exchange.application, target: .all, name: "a", arguments: [0x31],
            timeout: .seconds(1))
        #expect(PeerMessage(PeerMessage.call(1, call).encoded.dropLast(2)) == .call(1, call))
        #expect(PeerMessage([2, 1, 0]) == .taken(1, [], hasIdle: nil))
    }

    @Test("Only the session of a shard begins a restart, and guessing is slow")
    func restart() {
        var exchange = closed()
        let (right, wrong) = (
            "\(SessionID(high: 1 << 16 | 7, low: 0))", "\(SessionID(high: 1 << 16 | 8, low: 0))"
        )
        exchange.pool.holders[0].report.process = Shards.tag(String(Shards.hash(right), radix: 36))
        let tries = [("", "failed", 0), (wrong, "invalid", 0), (right, "busy", 1), (right, complete, 0)]
        for (id, (session, answer, seconds)) in tries.enumerated() {
            exchange.say(#"{"type":"restart","id":\#(id),"session":"\#(session)"}"#, as: 0)
            exchange.run(seconds: seconds)
            #expect(exchange.bots[0].answers[UInt64(id)]?.contains(answer) == true)
        }
        #expect(exchange.restarts == ["default"])
    }
}
