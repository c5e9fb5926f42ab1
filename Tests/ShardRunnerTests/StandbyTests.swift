import GossipCore
import Testing

@testable import ShardRunner

@Suite("A program that is started as a standby")
struct StandbyTests {
    private func started() -> Stage {
        var stage = Stage()
        stage.grantsStandbys = true
        stage.run { $0.program != nil }
        return stage
    }

    @Test(
        "It is stopped if it has no gate, since it would answer everything a second time",
        arguments: [(Runner.Input.messages([.hello()]), 1.0), (.notification("WATCHDOG=1"), 1)])
    func withoutGate(input: Runner.Input, seconds: Double) {
        var stage = started()
        stage.hand(input)
        stage.run(seconds: seconds)
        #expect(stage.program == nil && stage.lines.contains { $0.contains("--no-standby") })
    }

    @Test("With a gate it runs on, and is neither told to begin nor to lead")
    func withGate() {
        var stage = started()
        stage.hand(.messages([.hello(hasGate: true)]))
        stage.run(seconds: 120)
        #expect(stage.starts.count == 1 && stage.program != nil && stage.runner.idle == [0])
        #expect(stage.news.allSatisfy { if case .lease = $0 { true } else { false } })
    }

    @Test("Its end is no crash, and does not end exec", arguments: [0, 1, 127] as [Int32])
    func end(code: Int32) {
        var stage = started()
        stage.life = (.seconds(1), code)
        stage.run(seconds: 60)
        #expect(stage.starts.count > 10 && stage.exitCode == nil && stage.requestsAfterCrash.isEmpty)
    }
}
