import GossipCore
import Testing

@testable import ShardRunner

@Suite("The channel between a program and exec")
struct ChannelTests {
    @Test(
        "A line becomes a message only if it has what its type needs",
        arguments: [
            (#"{"type":"hello","library":"x"}"#, .hello()),
            (#"{"type":"identify","shard":2}"#, .identify(shard: 2)),
            (#"{"type":"state","state":"connected"}"#, .state(shard: nil, .connected)),
            (
                #"{"type":"state","shard":1,"state":"disconnected","close_code":4004}"#,
                .state(shard: 1, .disconnected(closeCode: 4_004))
            ),
            (#"{"type":"call"}"#, .unknown), (#"{"type":"identify"}"#, nil),
            (#"{"type":"state","state":"up"}"#, nil),
            (#"{"type":"figures","durations":[-1]}"#, nil), (#"{"type":"figures","commands":-1}"#, nil),
            ("[]", nil), ("READY=1", nil),
        ] as [(String, ChannelMessage?)])
    func lines(line: String, message: ChannelMessage?) { #expect(ChannelMessage(line: line.utf8) == message) }

    @Test("A flood is read at 20 lines a tick, and none is lost")
    func flood() {
        var reader = ChannelReader()
        var counts = [reader.take(String(repeating: "{\"type\":\"alive\"}\n", count: 50).utf8).count]
        while !reader.wantsBytes { counts.append(reader.take([]).count) }
        #expect(counts == [20, 20, 10])
    }

    @Test("An endless line is refused once and not kept, and the next one counts")
    func longLine() {
        var reader = ChannelReader()
        let items = (0..<100).flatMap { _ in reader.take(repeatElement(32, count: ChannelReader.readBytesMax))
        }
        #expect(items == [.tooLong] && reader.keptBytes <= ChannelReader.lineBytesMax)
        #expect(reader.take("x\n{\"type\":\"alive\"}\n".utf8) == [.message(.alive)])
    }

    private func turnRequests(_ stage: Stage) -> [Bool] {
        stage.requests.compactMap { if case .turn(_, let isFirst) = $0.request { isFirst } else { nil } }
    }

    @Test("Each shard gets one turn for its question, and a shard of another program none")
    func turns() {
        var stage = Stage(shardsMax: 2)
        stage.free = [0, 1]
        stage.run { $0.program != nil }
        stage.hand(.messages([.hello()] + [1, 0, 1, 3].map { .identify(shard: $0) }))
        stage.run(seconds: 5)
        #expect(stage.turns.map(\.shard) == [0, 1] && turnRequests(stage) == [true, false])
    }

    @Test("A refused turn is no permit")
    func refusal() {
        var stage = Stage()
        stage.run { $0.program != nil }
        stage.firstTurnAt = stage.now + .seconds(65)
        stage.hand(.messages([.hello(), .identify(shard: 0)]))
        stage.run(seconds: 70)
        #expect(stage.turns.count == 1 && stage.turns[0].at >= stage.firstTurnAt)
    }

    @Test("A turn that has waited during a pause of exec is asked for again")
    func pause() {
        var stage = Stage()
        stage.run { $0.program != nil }
        stage.hand(.messages([.hello(), .identify(shard: 0)]))
        stage.pause(seconds: 8)
        stage.run(seconds: 0.05)
        #expect(stage.turns.isEmpty)
        stage.run(seconds: 3)
        #expect(stage.turns.count == 1 && turnRequests(stage).count > 1)
    }

    @Test(
        "Only a program with an adapter starts before its turn, and it asks after the turn of its start",
        arguments: [false, true])
    func earlyStart(hasAdapter: Bool) {
        var stage = Stage()
        stage.firstTurnAt = stage.now + .seconds(20)
        stage.run(seconds: 0.5)
        stage.runner.mayStartEarly = hasAdapter
        stage.run(seconds: 0.5)
        stage.hand(.messages([.hello(), .identify(shard: 0)]))
        stage.run(seconds: 18)
        #expect((stage.program != nil) == hasAdapter && turnRequests(stage).isEmpty)
        stage.run(seconds: 5)
        #expect(stage.program != nil && stage.turns.count == (hasAdapter ? 1 : 0))
    }

    @Test("A program that is known to have an adapter asks only for the turns of its shards")
    func startWithoutTurn() {
        var stage = Stage()
        stage.runner.mayStartEarly = true
        stage.run(seconds: 0.2)
        stage.hand(.messages([.hello(), .identify(shard: 0)]))
        stage.run(seconds: 0.2)
        #expect(stage.turns.count == 1 && stage.count(\.isIdentify) == 0)
    }

    @Test("A program that closes its channel is disconnected after a second, and then hangs")
    func closedChannel() {
        var stage = Stage()
        stage.run { $0.program != nil }
        stage.hand(.messages([.hello(), .alive, .state(shard: 0, .connected)]))
        stage.hand(.channelEnded)
        stage.run(seconds: 0.9)
        #expect(stage.runner.connected == [0])
        stage.run(seconds: 13)
        #expect(stage.lines.suffix(2).map { $0.prefix(13) } == ["Shard 0 is di", "Shard 0 hangs"])
    }
}
