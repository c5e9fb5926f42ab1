import GossipCore
import Testing

@testable import ShardRunner

@Suite("What exec tells a program about its place among the others")
struct TogetherTests {
    private func connected(on shard: Int) -> Stage {
        var stage = Stage()
        stage.free = [shard]
        stage.run { $0.program != nil }
        stage.hand(.messages([.hello()]))
        stage.run(seconds: 1)
        stage.hand(.messages([.state(shard: nil, .connected)]))
        return stage
    }

    @Test("Only the program on shard 0 leads, also while it reconnects", arguments: [0, 1])
    func leader(shard: Int) {
        var stage = connected(on: shard)
        stage.hand(.messages([.state(shard: nil, .disconnected(closeCode: nil))]))
        stage.run(seconds: 10)
        #expect(stage.news == (shard == 0 ? [.leader(true)] : []))
    }

    @Test("The leader is told before its promise ends, however it loses its shard", arguments: 0..<4)
    func resigns(way: Int) throws {
        var stage = connected(on: 0)
        stage.obeysSigterm = false
        switch way {
        case 0: stage.isNodeSilent = true
        case 1: stage.asksToLeave = true
        case 2: stage.hand(.end)
        default: stage.hand(.messages([.restart]))
        }
        stage.run { $0.news.count == 2 }
        #expect(stage.news == [.leader(true), .leader(false)])
        #expect(try #require(stage.program).until - stage.now > .seconds(4))
    }

    @Test("A program that asks for it is started again, and has not crashed")
    func restart() {
        var stage = connected(on: 1)
        stage.hand(.messages([.restart]))
        stage.run { $0.starts.count == 2 }
        #expect(stage.requestsAfterCrash.isEmpty)
    }

    @Test(
        "A share is told once, and beats are sent each second while it is too small",
        arguments: [(5, 2), (20, 10)])
    func share(demand: Int, beats: Int) {
        var stage = connected(on: 1)
        stage.restShare = 12
        stage.hand(.messages([.rest(demand: demand, isBanned: false)]))
        stage.run(seconds: 6)
        let before = stage.count(\.isBeat)
        stage.run(seconds: 10)
        #expect(stage.news == [.restShare(12)] && stage.count(\.isBeat) - before == beats)
    }

    @Test("Under a ban, a connected shard is reported as one that cannot answer")
    func ban() {
        var stage = connected(on: 1)
        for (isBanned, expected) in [
            (true, ProgramHealth.State.disconnected(closeCode: 3_429)), (false, .connected),
        ] {
            stage.hand(.messages([.rest(demand: 0, isBanned: isBanned)]))
            stage.run(seconds: 1)
            guard case .beat(_, let state, _, _)? = stage.requests.last?.request else {
                Issue.record("it did not beat")
                return
            }
            #expect(state == expected)
        }
    }
}
