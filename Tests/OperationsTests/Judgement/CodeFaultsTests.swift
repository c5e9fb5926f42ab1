import GossipCore
import Sharding
import Testing

@testable import Membership
@testable import Operations

@Suite("Problems of the bot's code")
struct CodeFaultsTests {
    @Test("A failed deploy is one problem, which names the host and the version")
    func failed() throws {
        var stage = DeployStage(.failed, generations: [1, 2])
        stage.labels = ["v1", "v2"]
        stage.fail(at: [20], asStandby: true, version: "v2")
        stage.pool.holders[1].report.deploy?.isFailing = true
        try #require(stage.told == ["The last deploy has failed"])
        let problem = stage.problems[0]
        #expect(problem.why.plain.contains("asia #1 still runs the former code. Version v2"))
        #expect(problem.remedy.plain.contains("restart --all. The standby of asia #1 failed at tokyo"))
        #expect(problem.consequences.map(\.plain) == ["Most commands of asia #2 fail"])
    }

    @Test("An unfinished deploy lasts as long as an old process", arguments: [1, 2])
    func lasting(generation: Int) {
        var stage = DeployStage(.cancelled, generations: [generation, 2])
        #expect(stage.told == ["The last deploy was cancelled"])
        stage.seconds = 700
        #expect(stage.told.isEmpty == (generation == 2))
    }

    @Test("A running deploy needs a leader that works on it or waits in line")
    func interrupted() {
        var stage = DeployStage(.running, generations: [1, 1])
        #expect(stage.told == ["The last deploy was interrupted at tokyo"])
        var notice = NodeNotice(bootTag: 1, version: AgentVersion("0.8.0"), keys: [])
        notice.ticket = ActionTicket(number: 1, kind: .restart, application: stage.pool.application)
        stage.notices.take(notice, of: DeployStage.home, stamp: Stamp(ticks: 1, writer: DeployStage.home))
        #expect(stage.told == [])
    }

    @Test("Only its label excuses a cluster that has missed a deploy", arguments: [true, false])
    func missed(wasAway: Bool) {
        var stage = DeployStage(.done, generations: [2, wasAway ? 2 : 1])
        stage.pool.holders[1].report.deploy?.hasMissedDeploy = wasAway
        #expect(stage.told == ["asia #2 at tokyo may run old code"])
        stage.labels = ["v2", "v2"]
        stage.pool.deploy?.version = "v2"
        #expect(stage.told == [])
    }

    @Test("Failing commands are one urgent problem for all clusters")
    func commands() {
        var stage = DeployStage(.done, generations: [2, 2])
        #expect(stage.told == [])
        for shard in 0..<2 { stage.pool.holders[shard].report.deploy?.isFailing = true }
        #expect(stage.told == ["Most commands of asia #1 and #2 fail"])
        #expect(stage.problems.map(\.action) == [.now])
    }

    @Test("Only three crashes of the present code within an hour are a problem")
    func crashes() {
        var stage = DeployStage(.done, generations: [2, 2])
        stage.fail(at: [-1, 20, 30])
        #expect(stage.told == [])
        stage.fail(at: [10, 20, 30], asStandby: true)
        #expect(stage.told == [])
        stage.fail(at: [10, 20, 30], .rejected)
        #expect(stage.told == [])
        stage.fail(at: [10, 20, 30], version: "former")
        #expect(stage.told == [])
        stage.fail(at: [10, 20, 30])
        #expect(stage.told == ["asia #1 keeps crashing"])
        var judgement = Judgement()
        judgement.problems =
            stage.problems + [Problem(.botDown, "default", .down, shards: [0], "", why: "", remedy: "")]
        judgement.setImpliedAside(Evidence(stage.picture))
        #expect(judgement.problems.map(\.kind) == [.botDown])
        stage.seconds = 3_611
        #expect(stage.told == [])
    }
}
