import GossipCore
import Sharding
import TestTraits
import Testing

@testable import Membership
@testable import Operations
@testable import Simulation

/// `simulate --shards --story actions` tries random actions.
@Suite("Actions check before they act", .slow)
struct StepCheckStoryTests {
    private static let name = OperationsStage.application
    private let all = Rollout.Goal.restart(application: name, shard: nil)

    /// - Parameter processes: their hosts, and how many shards each can run. They have no instance names.
    private func stage(hosts: Int = 3, identifies: Int? = nil, _ processes: (host: Int, shards: Int)...)
        -> OperationsStage
    {
        var stage = OperationsStage(hosts: hosts, bots: [], identifies: identifies)
        for (host, shards) in processes {
            stage.world.addProcess(at: host, shards: shards, isNamed: false, program: .exec)
            stage.run(seconds: 16)
        }
        stage.darkAtOnce = 0
        return stage
    }

    private func objection(to goal: Rollout.Goal, at host: Int, _ stage: inout OperationsStage) throws
        -> String?
    {
        stage.world.mesh.look(host)
        let assessment = try #require(stage.mesh.assessment(host))
        do { _ = try Rollout.preview(goal, Rollout.Options(), assessment) } catch { return error.reason }
        return nil
    }

    private func isDrained(_ host: Int, _ stage: OperationsStage) -> Bool {
        stage.mesh.picture(host)?.status.isDrained == true
    }

    @Test("Random actions do no harm", arguments: 1...4 as ClosedRange<UInt64>)
    func random(seed: UInt64) { #expect(ProductStory.actions.perform(seed: seed).violation == nil) }

    @Test("A process moves only when all its shards have a spare, and a dry run says so")
    func severalShards() throws {
        var stage = stage((0, 2), (1, 1))
        #expect(
            try objection(to: .evacuate, at: 0, &stage)
                == "shards 0 and 1 of simulated at host-0 need 2 spares, and 1 waits at another node that is not drained"
        )
        try stage.begin(.evacuate, at: 0)
        #expect(stage.finish() == .failed && stage.darkAtOnce == 0 && !isDrained(0, stage))
        #expect(
            stage.rollout?.message.hasPrefix(
                "Nothing was changed: gave up waiting for a spare on another host") == true)
        stage.world.addProcess(at: 1, isNamed: false, program: .exec)
        stage.run(seconds: 5)
        #expect(try objection(to: .evacuate, at: 0, &stage) == nil)
        try stage.begin(.evacuate, at: 0)
        #expect(stage.finish() == .done && Set([0, 1].map(stage.holder)) == [2, 3])
    }

    @Test("Of two evacuations at once, one gets the only spare, and the other changes nothing")
    func twoAtOnce() throws {
        var stage = stage((0, 1), (1, 1), (2, 1))
        for host in 0...1 { try stage.begin(.evacuate, at: host) }
        stage.run(seconds: 6)
        let messages = (0...1).compactMap { stage.world.operations[$0].rollout?.message }
        #expect(messages.count { $0.hasPrefix("Waiting for the evacuation at host-") } == 1)
        stage.run(seconds: 120)
        #expect(Set((0...1).map { stage.world.operations[$0].rollout?.state }) == [.done, .failed])
        #expect((0...1).count { isDrained($0, stage) } == 1 && stage.world.checker.isAllServed)
    }

    @Test("Two of three voters are evacuated and switched off, and the bots run on", arguments: [3, 4])
    func twoVoters(hosts: Int) throws {
        var stage = stage(hosts: hosts)
        let voters = stage.world.voters
        stage.world.addProcess(at: voters[2], shards: 2, isNamed: false, program: .exec)
        stage.run(seconds: 16)
        stage.darkAtOnce = 0
        for host in voters.prefix(2) {
            try stage.begin(.evacuate, at: host)
            #expect(stage.finish() == .done)
        }
        for host in voters.prefix(2) { stage.crash(host) }
        stage.run(seconds: 80)
        #expect(stage.world.hasMajority && stage.darkAtOnce == 0)
    }

    @Test("A vote is not handed to a node whose disk has failed")
    func failedSuccessor() throws {
        var stage = stage(hosts: 2)
        let voter = try #require(stage.world.voters.first)
        stage.world.mesh.input(.diskError("database or disk is full"), to: 1 - voter)
        stage.run(seconds: 2)
        try stage.begin(.drain, at: voter)
        #expect(stage.finish() == .failed && stage.world.voters == [voter] && !isDrained(voter, stage))
        #expect(stage.rollout?.message.hasSuffix("host-\(1 - voter) has a failed disk") == true)
    }

    @Test("At a drained node, a restart needs a spare, a resize is refused, and leave waits for the shards")
    func drainedNode() throws {
        var stage = stage((0, 1), (1, 1))
        try stage.begin(.drain, at: 0)
        #expect(stage.finish() == .done && isDrained(0, stage))
        stage.run(seconds: 6)
        let one = Rollout.Goal.restart(application: Self.name, shard: 0)
        for goal in [one, all] {
            #expect(
                try objection(to: goal, at: 2, &stage)?.hasPrefix(
                    "shard 0 of simulated at the drained node host-0 needs a spare") == true)
        }
        let resize = Rollout.Goal.resize(application: Self.name, shards: 4, .stepwise)
        #expect(try objection(to: resize, at: 2, &stage)?.contains("because host-0 is drained") == true)
        #expect(
            try objection(to: .leave, at: 0, &stage)?.hasPrefix("shard 0 of simulated would be without a bot")
                == true)
        #expect(throws: Rollout.Refusal.self) { try stage.begin(one, at: 2) }
        #expect(stage.darkAtOnce == 0)
        try stage.begin(one, at: 2, isForced: true)
        #expect(stage.finish() == .failed && stage.holder(of: 0) == nil)
    }

    @Test("A forced evacuation empties the host without spares, and says which shards have no bot")
    func forced() throws {
        var stage = stage((0, 1), (1, 1))
        try stage.begin(.evacuate, at: 0, isForced: true)
        #expect(stage.finish() == .done && stage.rollout?.steps == ["Shard 0 of simulated has no bot"])
    }

    @Test("No shard is restarted with the reserve of the day's identifies")
    func spentBudget() throws {
        var stage = stage(hosts: 1, identifies: 31, (0, 2))
        for goal in [all, .restart(application: Self.name, shard: 1)] {
            let refusal = #expect(throws: Rollout.Refusal.self) { try stage.begin(goal, at: 0) }
            #expect(
                refusal?.reason.hasPrefix("that may take 2 identifies, and the day's budget has 1") == true)
        }
    }

    @Test(
        "Code that crashes after some seconds reaches one shard, and its host is named",
        arguments: [2.0, 7, 12])
    func lateCrash(seconds: Double) throws {
        var stage = stage((1, 1), (2, 1))
        stage.world.newCodeCrashesAfter = seconds
        try stage.begin(all, at: 0)
        #expect(stage.finish() == .failed && stage.world.bots[1].program?.crashesAfter == nil)
        #expect(stage.rollout?.message.hasSuffix("last bot, at host-1") == true)
    }

    @Test("A shard that fails after its soak still fails the restart")
    func crashAfterSoak() throws {
        var stage = stage((1, 1), (2, 1))
        stage.world.newCodeCrashesAfter = 19
        try stage.begin(all, at: 0)
        #expect(stage.finish() == .failed && stage.rollout?.done == 1)
        #expect(
            stage.rollout?.message.contains("The new process of shard 0 of simulated has ended") == true)
    }

    @Test("A restarted bot takes its own shard back, though a lower one has no bot")
    func ownShard() throws {
        var stage = stage((0, 1), (1, 1))
        stage.world.breakProcess(of: 0, .killed)
        stage.run(seconds: 80)
        try stage.begin(.restart(application: Self.name, shard: 1), at: 2)
        #expect(stage.finish() == .done && [0, 1].map(stage.holder) == [nil, 1])
    }

    @Test("A resize waits for a restart, and one that does not ask ends it with a failure")
    func resizeDuringRestart() throws {
        var stage = stage((0, 2), (1, 2))
        try stage.begin(all, at: 0)
        stage.run(seconds: 5)
        let resize = Rollout.Goal.resize(application: Self.name, shards: 4, .stepwise)
        #expect(try objection(to: resize, at: 2, &stage) == "the restart at host-0 is under way")
        stage.world.resize(to: 4, .stepwise)
        #expect(stage.finish() == .failed && stage.rollout?.message.contains("A resize has begun") == true)
    }

    @Test("No node is drained while a resize may need its bots")
    func drainDuringResize() throws {
        var stage = stage((0, 1), (1, 1))
        #expect(try objection(to: .drain, at: 2, &stage) == nil)
        stage.world.resize(to: 4, .stepwise)
        stage.run(seconds: 3)
        #expect(try objection(to: .drain, at: 2, &stage)?.contains("may need the bots at this node") == true)
    }

    @Test("A resize whose answer is lost does not claim that nothing was changed")
    func unansweredResize() throws {
        var stage = stage(hosts: 4, (0, 2))
        let far = try #require((0..<4).first { !stage.world.voters.contains($0) })
        try stage.begin(.resize(application: Self.name, shards: 4, .stepwise), at: far, isForced: true)
        stage.world.mesh.perform(.lose(far, out: 0, into: 1))
        #expect(stage.finish() == .failed && stage.world.record?.size?.shards == 4)
        #expect(stage.rollout?.message.contains("may or may not have begun") == true)
    }

    @Test("A shard that was connected is not restarted by a bot that only beats")
    func silentSuccessor() throws {
        var stage = stage((1, 1), (2, 1))
        try stage.begin(all, at: 0)
        stage.run(seconds: 30) { $0.holder(of: 0) == nil }
        stage.world.bots[0].reports = false
        #expect(stage.finish() == .failed && stage.world.bots[1].heldAt < 0)
    }

    @Test("Every node names a drain as the cause of an outage")
    func drainAsCause() throws {
        var stage = stage((0, 2))
        try stage.begin(.evacuate, at: 0, isForced: true)
        #expect(stage.finish() == .done && stage.rollout?.message.hasSuffix("2 shards have no bot") == true)
        stage.run(seconds: 15)
        let problems = try #require(stage.mesh.assessment(1)?.judgement.problems)
        #expect(problems.map(\.kind) == [.botDown, .drained])
        #expect(problems[0].remedy.plain.hasPrefix("Bots get no shard at host-0, because of a drain"))
    }

    @Test("A voter that leaves says who votes now")
    func leaving() throws {
        var stage = stage()
        try stage.begin(.leave, at: 0)
        #expect(
            stage.finish() == .done
                && stage.rollout?.steps == ["The only voter is host-\(stage.world.voters[0]) now"])
    }

    @Test("A node without a majority forgets nobody, and as a voter does not leave")
    func forgetting() throws {
        var stage = stage()
        stage.crash(1)
        stage.run(seconds: 15)
        #expect(StepCheck(try #require(stage.mesh.assessment(0))).objectionToForgetting == nil)
        stage.crash(2)
        stage.run(seconds: 15)
        #expect(StepCheck(try #require(stage.mesh.assessment(0))).objectionToForgetting != nil)
        #expect(try objection(to: .leave, at: 0, &stage)?.hasPrefix("the voters have no majority") == true)
    }
}
