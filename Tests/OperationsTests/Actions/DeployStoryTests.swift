import GossipCore
import Sharding
import TestTraits
import Testing

@testable import Membership
@testable import Operations
@testable import Simulation

@Suite("Deploys raise no alarm")
struct DeployStoryTests {
    @Test(
        "A cluster that stops without a shard is retired and keeps its number, and one that crashes is down",
        arguments: [0, 1])
    func retired(shardNode: Int) {
        var world = World(3)
        world.run(for: .seconds(5))
        for identity in ["old", "crashed"] { world.register(0, identity) }
        world.run(for: .seconds(5))
        world.input(.clusterIdle(identity: "old", true), to: shardNode)
        world.run(for: .seconds(1))
        world.beat(0, "old")
        #expect(world.cluster(2, "old")?.isRetired == false)
        world.run(for: .seconds(60))
        #expect(world.cluster(2, "old")?.isRetired == true && world.cluster(2, "old")?.number != nil)
        #expect(
            world.assessment(2)?.judgement.problems.map(\.remedy.plain).map {
                $0.hasSuffix("forget-cluster crashed")
            } == [true])
        world.register(0, "old")
        world.run(for: .seconds(60))
        #expect(world.cluster(2, "old")?.down == .missedBeats && world.cluster(2, "old")?.isRetired == false)
    }

    @Test(
        "A spare whose node restarts is retired only if it stays silent, and is never a problem", .slow,
        arguments: [true, false], [true, false])
    func restart(leaves: Bool, runsOn: Bool) {
        var world = World(4)
        world.run(for: .seconds(5))
        world.register(3, "spare")
        world.run(for: .seconds(5))
        world.input(.clusterIdle(identity: "spare", true), to: 3)
        world.run(for: .seconds(1))
        if leaves { world.perform(.leave(3)) } else { world.crash(3) }
        for second in 0..<60 {
            if second == 25 { world.start(3) }
            if runsOn, second == 55 { world.beat(3, "spare") }
            world.run(for: .seconds(1))
            let spare = world.cluster(0, "spare")
            #expect(spare?.isRetired == false && spare?.down == nil, "after \(second) s")
        }
        world.run(for: .seconds(15))
        #expect(world.cluster(0, "spare")?.isUp == runsOn && world.cluster(0, "spare")?.isRetired == !runsOn)
    }

    @Test("The history tells each time that a cluster retires with its host, and comes back", .slow)
    func returns() {
        var stage = OperationsStage(bots: [])
        stage.world.mesh.register(3, "spare")
        for _ in 0..<2 {
            stage.run(seconds: 5)
            stage.world.mesh.input(.clusterIdle(identity: "spare", true), to: 3)
            stage.run(seconds: 3)
            stage.crash(3)
            stage.run(seconds: 60)
            stage.start(3)
            stage.run(seconds: 5)
            stage.world.mesh.register(3, "spare")
        }
        stage.run(seconds: 5)
        let records = stage.read(at: 0).entries().map(\.record).filter { $0.kind == .cluster }
        #expect(
            records.sorted { $0.start < $1.start }.map(\.what) == ["up", "retired", "up", "retired", "up"])
    }

    @Test("A host that stalls during a decision loses no majority, and voters whose disks hang do", .slow)
    func stall() throws {
        var settings = Settings()
        settings.applications = [ShardApplication(shards: 4, buckets: 4)]
        var world = World(5, settings: settings)
        for round in 0..<3 {
            world.run(for: .seconds(15))
            let host = try #require(world.coordinator(of: ShardApplication().id))
            world.changes = []
            world.ask(host, .connect(ShardApplication().id, instance: nil))
            for other in 0..<5 where other != host {
                if round < 2 {
                    world.perform(.pause(other, for: .milliseconds(1_200)))
                } else {
                    world.hosts[other].commitMilliseconds = 600_000...600_000
                }
            }
            world.run(for: .seconds(30))
            let hasLost = world.changes.contains {
                if case .votersChanged(let voting) = $0.change { !voting.hasMajority } else { false }
            }
            #expect(hasLost == (round == 2))
        }
    }
}
