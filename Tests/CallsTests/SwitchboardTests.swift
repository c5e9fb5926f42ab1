import Foundation
import GossipCore
import Membership
import Sharding
import TestTraits
import Testing

@testable import Calls

@Suite("Calls between the processes of a bot")
struct SwitchboardTests {
    /// Bot N runs shard N at node N.
    private func three() -> Exchange {
        var exchange = Exchange(nodes: 3, shards: 3)
        for node in 0..<3 { exchange.start(.init(node: node, answer: #""value":\#(node + 10)"#), on: [node]) }
        return exchange
    }

    @Test("All processes answer, in the order of their shards")
    func all() {
        var exchange = three()
        let results = (0..<3).map {
            #"{"process":"p\#($0)","node":"n\#($0)","shards":[\#($0)],"value":\#($0 + 10)}"#
        }
        #expect(
            exchange.call(from: 2)
                == #"{"type":"answer","id":1,"complete":true,"shard_count":3,"missing":[],"results":[\#(results.joined(separator: ","))]}"#
                + "\n")
    }

    @Test(
        "A shard and a guild have one target",
        arguments: [(#""shard":1"#, 1), (#""guild":"\#(5 << 22)""#, 2), (#""guild":\#(3 << 22)"#, 0)])
    func single(fields: String, target: Int) {
        var exchange = three()
        #expect(exchange.call(from: 0, fields).contains(#""complete":true"#))
        #expect(exchange.bots.map(\.runs.count) == (0..<3).map { $0 == target ? 1 : 0 })
    }

    @Test(
        "A wrong call is refused at once, and runs nowhere",
        arguments: [
            (#""shard":3"#, "no_such_shard"), (#""shard":-1"#, "invalid"),
            (#""shard":0,"guild":1"#, "invalid"),
            (#""timeout":0"#, "invalid"), (#""timeout":101"#, "invalid"), (#""name":"""#, "invalid"),
            (#""guild":"1e3""#, "invalid"),
        ])
    func refusals(fields: String, code: String) {
        var exchange = three()
        #expect(exchange.call(from: 0, fields).contains(#""complete":false,"error":"\#(code)""#))
        #expect(exchange.bots.allSatisfy { $0.runs.isEmpty })
    }

    @Test("Exactly 1 MiB passes each way", arguments: [(0, #""complete":true"#), (1, "too_large")])
    func sizes(excess: Int, expected: String) {
        var exchange = three()
        let text = "\"" + String(repeating: "x", count: CallLimits.valueBytesMax - 2 + excess) + "\""
        #expect(exchange.call(from: 0, #""shard":1,"args":\#(text)"#).prefix(200).contains(expected))
        exchange.bots[1].answer = #""value":\#(text)"#
        #expect(exchange.call(from: 0, #""shard":1"#).prefix(200).contains(expected))
    }

    @Test("Each way to fail has its name, and the other values are there")
    func failures() {
        var exchange = Exchange(nodes: 3, shards: 6)
        exchange.start(.init(node: 0), on: [0])
        exchange.start(
            .init(node: 1, answer: #""error":"failed","name":"TypeError","message":"a\nb""#), on: [1])
        exchange.start(.init(node: 1, answer: nil), on: [2])
        let dying = exchange.start(.init(node: 1, answer: nil), on: [3])
        exchange.start(.init(node: 2), on: [4])
        exchange.closed = [2]
        let id = exchange.send(from: 0, #""timeout":3"#)
        exchange.run(seconds: 1)
        exchange.kill(dying)
        exchange.run(seconds: 1)
        #expect(exchange.bots[0].answers.isEmpty)
        exchange.run(seconds: 1)
        for part in [
            #""complete":false"#, #""missing":[5]"#, #"[0],"value":1"#,
            #"[1],"error":"failed","message":"a\nb","name":"TypeError""#,
            #"[2],"error":"timeout""#, #"[3],"error":"lost""#, #"[4],"error":"unreachable""#,
        ] {
            #expect(exchange.bots[0].answers[id]?.contains(part) == true, "\(part)")
        }
    }

    @Test("One application cannot call another")
    func applications() {
        var exchange = three()
        let stranger = exchange.start(
            .init(node: 1, application: ApplicationID(name: "other")), on: [1], isListed: false)
        _ = exchange.call(from: stranger)
        _ = exchange.call(from: stranger, #""shard":0"#)
        #expect(exchange.bots.map(\.runs.count) == [0, 0, 0, 1])
        #expect(exchange.call(from: 0).contains(#""complete":true"#))
        #expect(exchange.bots.map(\.runs.count) == [1, 1, 1, 1])
    }

    @Test("A new coordinator, which knows no bot's node yet, does not keep calls from arriving")
    func unknownHomes() {
        var exchange = three()
        for shard in 0..<3 { exchange.list(shard, at: NodeID(high: 0, low: 0)) }
        for fields in ["", #""shard":2"#] {
            #expect(exchange.call(from: 0, fields).contains(#""complete":true"#))
        }
        #expect(exchange.bots.map(\.runs.count) == [1, 1, 2])
    }

    @Test("In a resize, shards of both sizes make a whole, and a guild is found under either")
    func resize() {
        var exchange = Exchange(nodes: 3, shards: 4)
        exchange.pool.resize = ResizeProgress(formerShards: 2, movedShards: 2, missingBots: 0, unableBots: 0)
        exchange.start(.init(node: 0), on: [0], of: 4)
        exchange.start(.init(node: 1), on: [1], of: 2)
        #expect(exchange.call(from: 0).contains(#""missing":[2]"#))
        exchange.start(.init(node: 2), on: [2], of: 4)
        // A standby is listed, and serves nothing yet.
        exchange.list(3, at: Exchange.id(2))
        #expect(exchange.call(from: 0).contains(#""complete":true"#))
        #expect(exchange.call(from: 0, #""guild":\#(3 << 22)"#).contains(#""process":"p1""#))
        #expect(exchange.call(from: 0, #""guild":\#(2 << 22)"#).contains(#""process":"p2""#))
    }

    @Test("A closed port and an old node are reported after 10 s, and the port is found open again")
    func reports() {
        var exchange = three()
        (exchange.closed, exchange.old) = ([1], [2])
        let answer = exchange.call(from: 0)
        #expect(answer.contains("by TCP") && answer.contains("too old"))
        exchange.run(seconds: 9)
        #expect(exchange.reports.isEmpty)
        exchange.run(seconds: 2)
        #expect(exchange.reports == [0: [Exchange.id(1), Exchange.id(2)]])
        (exchange.closed, exchange.old) = ([], [])
        exchange.run(seconds: 3)
        #expect(exchange.reports == [0: []] && exchange.call(from: 0).contains(#""complete":true"#))
    }

    @Test("A call to a node that has fallen silent ends at its timeout")
    func silence() {
        var exchange = three()
        _ = exchange.call(from: 0)
        exchange.frozen = [1]
        #expect(
            exchange.call(from: 0, #""timeout":2"#, seconds: 2).contains(
                #""process":null,"node":"n1","shards":[1],"error":"timeout""#))
    }

    @Test("A process that never reads takes bounded memory, and loses only its own connection", .slow)
    func deaf() {
        var exchange = three()
        exchange.bots[1].reads = false
        let arguments = #""shard":1,"timeout":1,"args":"\#(String(repeating: "x", count: 500_000))""#
        let answers = (0..<25).map { _ in exchange.call(from: 0, arguments, seconds: 1) }
        #expect(answers.allSatisfy { $0.contains(#""error":"timeout""#) })
        #expect(exchange.peakBytes < CallLimits.backlogBytesBusy + 1_000_000)
        exchange.run(seconds: 10)
        #expect(
            exchange.bots.map(\.isConnected) == [true, false, true]
                && exchange.boards.allSatisfy { $0.keptBytes == 0 })
    }

    private struct Answer: Decodable {
        struct Entry: Decodable {
            var process: String?
            var shards: [Int]
            var error: String?
        }
        var complete: Bool
        var missing: [Int]
        var results: [Entry]
    }

    @Test(
        "While shards move and connections break, each call ends, runs at most once, and is whole only if it is",
        .slow,
        arguments: 1...30)
    func faults(seed: UInt64) throws {
        var (random, exchange) = (SeededGenerator(seed: seed), Exchange(nodes: 4, shards: 6))
        let caller = exchange.start(.init(node: 0), on: [])
        var holders = (0..<6).map { exchange.start(.init(node: $0 % 4), on: [$0]) }
        var targets: [UInt64: Int?] = [:]
        for _ in 0..<100 {
            let shard = random.below(6)
            switch random.below(8) {
            case 0:
                exchange.kill(holders[shard])
                holders[shard] = exchange.start(
                    .init(node: random.below(4)), on: [shard], isListed: random.below(2) == 0)
            case 1: exchange.list(shard, at: Exchange.id(exchange.bots[holders[shard]].node))
            case 2: exchange.cut(0, 1 + random.below(3))
            case 3: exchange.run(seconds: 1)
            case 4, 5: targets[exchange.send(from: caller)] = .some(nil)
            default: targets[exchange.send(from: caller, #""guild":\#(shard << 22)"#)] = shard
            }
            exchange.deliver(atMost: random.below(30))
        }
        exchange.run(seconds: 10)
        #expect(exchange.boards.allSatisfy { $0.keptBytes == 0 })
        for (id, target) in targets {
            let answer = try JSONDecoder().decode(
                Answer.self, from: Data(try #require(exchange.bots[caller].answers[id]).utf8))
            let runs = exchange.bots.map { $0.runs.count { $0 == "\(id)" } }
            #expect(runs.allSatisfy { $0 <= 1 } && (target == nil || runs.reduce(0, +) <= 1))
            let wanted = Set(target.map { [$0] } ?? Array(0..<6))
            let values = answer.results.filter { $0.error == nil }
            #expect(values.allSatisfy { runs[Int($0.process?.dropFirst() ?? "") ?? 0] == 1 })
            #expect(Set(answer.results.flatMap(\.shards) + answer.missing) == wanted)
            #expect(!answer.complete || Set(values.flatMap(\.shards)) == wanted)
        }
    }

    @Test("Totals are complete only while all shards run and are counted")
    func totals() {
        var exchange = three()
        func totals() -> String {
            String(decoding: CallAnswer(totalsOf: exchange.pool).document, as: UTF8.self)
        }
        exchange.pool.health.guilds = GuildTotal(guilds: 30, isComplete: true)
        #expect(totals() == #"{"complete":true,"guilds":30,"shards":3,"running_shards":3}"# + "\n")
        #expect(CallAnswer(totalsOf: nil).status == 503)
        exchange.list(1, at: nil)
        #expect(totals() == #"{"complete":false,"guilds":30,"shards":3,"running_shards":2}"# + "\n")
    }
}
