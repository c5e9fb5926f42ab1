import GossipCore
import TestTraits
import Testing

@testable import Membership
@testable import Operations
@testable import Simulation

@Suite("Restarts and evacuations take one shard at a time", .slow)
struct RolloutStoryTests {
    private let all = Rollout.Goal.restart(application: OperationsStage.application, shard: nil)

    @Test(
        "All shards restart in turn, twice in a row, with or without a spare",
        arguments: [[0, 1], [0, 1, 2]])
    func rolling(bots: [Int]) throws {
        var stage = OperationsStage(bots: bots)
        let since = stage.wall
        for _ in 0..<2 {
            try stage.begin(all, at: 3)
            #expect(stage.finish() == .done)
        }
        #expect(stage.darkAtOnce == 1 && stage.dark.map(\.count) == [2, 2])
        #expect(
            stage.outages(at: 3, since: since).map(\.record.what) == Array(repeating: "restart", count: 4))
    }

    @Test(
        "A broken version gets one shard", arguments: [GatewayBot.Fault.refused, .neverStarts, .crashLoops])
    func broken(fault: GatewayBot.Fault) throws {
        var stage = OperationsStage(bots: [0, 1])
        try stage.begin(all, at: 3)
        stage.run(seconds: 30) { $0.holder(of: 0) == nil }
        stage.world.bots[0].fault = (fault, stage.world.now)
        #expect(stage.finish() == .failed && stage.rollout?.done == 0)
        #expect(stage.dark[1].isEmpty)
        #expect(stage.rollout?.message.hasSuffix("last bot, at host-0") == true)
        stage.run(seconds: 30) { $0.holder(of: 0) == nil }
        stage.world.bots[0].fault = (.killed, stage.world.now)
        stage.run(seconds: 20)
        try stage.begin(all, at: 2)
        #expect(stage.finish() == .failed && stage.dark[1].isEmpty)
        #expect(stage.rollout?.message.contains("--force goes on without it") == true)
    }

    @Test(
        "If the restarted spares do not come back, no shard is touched, nor by a second try at another node")
    func lostSpares() throws {
        var stage = OperationsStage(bots: [0, 1, 2])
        try stage.begin(all, at: 3)
        stage.world.bots[2].fault = (.killed, stage.world.now)
        #expect(stage.finish() == .failed && stage.darkAtOnce == 0)
        stage.run(seconds: 2)
        let refusal = #expect(throws: Rollout.Refusal.self) { try stage.begin(all, at: 1) }
        #expect(refusal?.reason.hasPrefix("the spares have not come back") == true)
        stage.world.bots.append(GatewayBot(host: 2, instance: "repaired"))
        stage.run(seconds: 10)
        try stage.begin(all, at: 1)
        #expect(stage.finish() == .done)
        let records = stage.read(at: 0).entries().map(\.record).filter { $0.what.hasPrefix("restart ") }
        #expect(
            records.sorted { $0.start < $1.start }.map(\.what) == [
                "restart began", "restart failed", "restart began", "restart ended",
            ])
    }

    @Test("It goes on when the coordinator dies")
    func coordinatorDies() throws {
        var stage = OperationsStage(bots: [])
        let coordinator = try #require(stage.world.coordinator)
        stage.world.bots = (1...3).map { GatewayBot(host: (coordinator + $0) % 4, instance: nil) }
        stage.run(seconds: 30)
        try stage.begin(all, at: (coordinator + 1) % 4)
        stage.run(seconds: 30) { $0.rollout?.done == 1 }
        stage.crash(coordinator)
        #expect(stage.finish() == .done && stage.rollout?.done == 2)
    }

    @Test("An evacuation waits for spares on other hosts, and a drain can be undone")
    func evacuation() throws {
        var stage = OperationsStage(bots: [0, 0, 0])
        try stage.begin(.evacuate, at: 0)
        #expect(stage.finish() == .failed && stage.darkAtOnce == 0)
        stage.world.bots += [1, 2].map { GatewayBot(host: $0, instance: nil) }
        try stage.begin(.evacuate, at: 0)
        #expect(stage.finish() == .done && stage.darkAtOnce == 1)
        #expect(Set([0, 1].map(stage.holder)) == [3, 4])
        stage.world.mesh.input(.undrain, to: 0)
        try stage.begin(.evacuate, at: 1)
        #expect(stage.finish() == .done && [0, 1].compactMap(stage.holder).contains { $0 < 3 })
        // A drained node hands its vote over only when another is ready for it.
        stage.run(seconds: 120) { !$0.world.voters.contains(1) }
        stage.crash(1)
        stage.run(seconds: 20)
        let judgement = try #require(stage.mesh.assessment(0)?.judgement)
        #expect(judgement.problems.map(\.what.plain) == ["Node host-1 was drained and switched off"])
    }

    @Test("A bot that does not know the order is stopped by a 404")
    func plainBot() throws {
        var stage = OperationsStage(bots: [0, 1])
        stage.world.bots[0].obeysLeave = false
        try stage.begin(.restart(application: OperationsStage.application, shard: 0), at: 3)
        #expect(stage.finish() == .done && stage.dark.map(\.count) == [1, 0])
    }
}
