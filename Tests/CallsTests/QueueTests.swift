import TestTraits
import Testing

@testable import Calls

@Suite("Calls wait in a bounded queue")
struct QueueTests {
    private let complete = #""complete":true"#
    private let value = #""value":1"#

    /// Bot 0 runs at node 0, and answers nothing. Each of the other bots runs at node 1, and has called it.
    private func flooded(by callers: Int, calls: Int, _ fields: String = "") -> Exchange {
        var exchange = Exchange(nodes: 2, shards: callers + 1)
        exchange.start(.init(node: 0, answer: nil), on: [0])
        for bot in 1...callers {
            exchange.start(.init(node: 1), on: [bot])
            for _ in 0..<calls { _ = exchange.call(from: bot, #""shard":0"# + fields) }
        }
        return exchange
    }

    private func drain(_ exchange: inout Exchange) {
        exchange.bots[0].answer = value
        exchange.answerHeld(value, as: 0)
        exchange.run()
        #expect(exchange.boards.allSatisfy { $0.keptBytes == 0 })
    }

    private func answers(_ exchange: Exchange, with text: String) -> Int {
        exchange.bots.reduce(0) { $0 + $1.answers.values.count { $0.contains(text) } }
    }

    @Test("Each call of a flood runs once, in the order of its caller", .slow, arguments: [1, 10])
    func flood(callers: Int) {
        var exchange = flooded(by: callers, calls: 300)
        #expect(
            exchange.bots[0].runs.count == min(callers * CallLimits.callsEachMax, CallLimits.invocationsMax))
        drain(&exchange)
        #expect(answers(exchange, with: complete) == callers * 300)
        let runs = exchange.bots[0].runs.compactMap { UInt64($0) }
        for bot in exchange.bots {
            #expect(runs.filter { bot.answers[$0] != nil } == bot.answers.keys.sorted())
        }
    }

    @Test("A call that times out in the queue of its caller or its target never runs", arguments: [1, 0])
    func expiry(caller: Int) {
        var exchange = flooded(by: 4, calls: CallLimits.callsEachMax)
        let id = exchange.send(from: caller, #""shard":0,"timeout":2"#)
        exchange.run(seconds: 1)
        #expect(exchange.bots[caller].answers[id] == nil)
        exchange.run(seconds: 1)
        #expect(exchange.bots[caller].answers[id]?.contains(#""shards":[0],"error":"timeout""#) == true)
        drain(&exchange)
        #expect(!exchange.bots[0].runs.contains("\(id)"))
    }

    @Test("Calls of handlers and adapters pass both queues, and other processes are not held up")
    func lanes() {
        var exchange = flooded(by: 5, calls: 130)
        let nested = exchange.send(from: 1, #""shard":0,"within":1"#)
        for (id, name) in [(9_001, "rollcall:inbox"), (9_002, "rollcall:shard")] {
            exchange.say(#"{"type":"call","id":\#(id),"name":"\#(name)","shard":0}"#, as: 1)
        }
        exchange.say(#"{"type":"totals","id":9003}"#, as: 1)
        #expect(exchange.call(from: 0, #""shard":1"#).contains(complete))
        #expect(
            Array(exchange.bots[0].runs.dropFirst(CallLimits.invocationsMax)) == [
                "\(nested)", "rollcall:inbox",
            ])
        #expect(Array(exchange.bots[1].answers.keys) == [9_003])
    }

    @Test("Only a full queue refuses a call", .slow, arguments: ["", #","within":1"#])
    func full(fields: String) {
        var exchange = flooded(by: 1, calls: CallLimits.pendingEachMax + 1, fields)
        #expect(exchange.bots[1].answers.count == 1 && answers(exchange, with: #""error":"busy""#) == 1)
        exchange.run(seconds: 10)
        #expect(answers(exchange, with: #""error":"timeout""#) == CallLimits.pendingEachMax)
        #expect(exchange.call(from: 1, #""shard":1"# + fields).contains(complete))
    }

    @Test("Large arguments wait too, within the queue's memory", .slow)
    func bytes() {
        var exchange = flooded(by: 1, calls: 40, #","args":"\#(String(repeating: "x", count: 1_000_000))""#)
        drain(&exchange)
        // Five are open, and 33 fit the queue.
        #expect(answers(exchange, with: complete) == 38 && answers(exchange, with: #""error":"busy""#) == 2)
        #expect(exchange.peakBytes < CallLimits.memoryBytesMax)
    }

    @Test("A process that leaves its shards gets its queued calls, and those of a dead one are lost")
    func departure() {
        var leaving = flooded(by: 5, calls: 120)
        var dying = leaving
        leaving.serve([], as: 0)
        leaving.run()
        #expect(leaving.bots[0].runs.count == 600)
        dying.kill(0)
        dying.run()
        #expect(
            answers(dying, with: #""error":"lost""#) == 600 && dying.boards.allSatisfy { $0.keptBytes == 0 })
    }
}
