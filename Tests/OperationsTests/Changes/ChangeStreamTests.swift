import GossipCore
import Sharding
import TestTraits
import Testing

@testable import Membership
@testable import Operations
@testable import Simulation

@Suite("The stream of changes tells only what a node has watched", .slow)
struct ChangeStreamTests {
    /// One host's stream, with a look each second.
    private struct Reader {
        let host: Int
        var stream: ChangeStream?

        /// - Parameter isLooking: whether somebody reads at the host, so that it follows the pool.
        @discardableResult
        mutating func run(_ stage: inout OperationsStage, seconds: Int, isLooking: Bool = false)
            -> [ChangeStream.Batch]
        {
            var batches: [ChangeStream.Batch] = []
            for _ in 0..<seconds {
                if let assessment = stage.mesh.assessment(host) {
                    stream = stream ?? ChangeStream(assessment)
                    if let batch = stream?.batch(upTo: assessment) { batches.append(batch) }
                }
                if isLooking { stage.world.mesh.request(at: host) { .look($0, nil) } }
                stage.run(seconds: 1)
            }
            return batches
        }
    }

    private func shardChanges(_ batches: [ChangeStream.Batch]) -> [String] {
        batches.flatMap(\.events).compactMap { event in
            if case .shard(let shard, let change) = event.news {
                "\(shard.shard) \(change.label)"
            } else {
                nil
            }
        }
    }

    @Test("A node that follows a pool only now and then reports no change of its shards")
    func occasionalLooks() throws {
        var stage = OperationsStage(bots: [0, 1])
        var reader = Reader(host: (try #require(stage.world.coordinator) + 1) % 4)
        for _ in 0..<2 {
            let batches = reader.run(&stage, seconds: 3, isLooking: true) + reader.run(&stage, seconds: 100)
            #expect(shardChanges(batches).isEmpty)
            #expect(batches.contains { $0.assessment.picture.pools[0].holders.count == 2 })
        }
    }

    @Test("A change of coordinator hides no change of a shard, and invents none")
    func handover() throws {
        var stage = OperationsStage(bots: [])
        let coordinator = try #require(stage.world.coordinator)
        var reader = Reader(host: (coordinator + 1) % 4)
        for home in [coordinator, reader.host] {
            stage.world.bots.append(GatewayBot(host: home, instance: nil))
            stage.run(seconds: 15)
        }
        reader.run(&stage, seconds: 3, isLooking: true)
        stage.crash(coordinator)
        let changes = shardChanges(reader.run(&stage, seconds: 100, isLooking: true))
        #expect(changes.last == "0 free" && changes.allSatisfy { $0.hasPrefix("0 ") })
    }

    @Test("A row's state is not dated from the node's first look")
    func firstLook() throws {
        var stage = OperationsStage(bots: [0, 1])
        var reader = Reader(host: (try #require(stage.world.coordinator) + 1) % 4)
        let since = stage.wall
        for bot in 0..<2 { stage.world.breakProcess(of: bot, .killed) }
        reader.run(&stage, seconds: 200)
        reader.run(&stage, seconds: 3, isLooking: true)
        let times = try #require(reader.stream?.observation.pools.first?.stateSince)
        #expect(times.count == 2 && times.allSatisfy { $0.age(of: since) < 90_000 })
    }

    @Test("A node that comes back does not report what happened while it was off")
    func comeback() {
        var stage = OperationsStage(bots: [])
        stage.crash(3)
        stage.crash(2)
        stage.start(2)
        stage.run(seconds: 60)
        stage.start(3)
        var reader = Reader(host: 3)
        let events = reader.run(&stage, seconds: 20).flatMap(\.events)
        let starts = events.count { event in
            guard case .member(let member, let previous) = event.news else { return false }
            return member.name == "host-2" && member.bootTag != previous?.bootTag
        }
        #expect(starts == 0)
        #expect(events.count { if case .meshSeen = $0.news { true } else { false } } == 1)
    }

    @Test(
        "The webhook's deprecated changes have new and lost bots, and neither a quick restart nor a first look"
    )
    func deprecatedChanges() {
        var stage = OperationsStage(hosts: 1, bots: [])
        var (reader, changes) = (Reader(host: 0), DeprecatedChanges())
        func told(seconds: Int) -> [String] {
            let batches = reader.run(&stage, seconds: seconds)
            return batches.flatMap { changes.look(at: $0, now: $0.assessment.picture.now) }
                .map { "\($0.shard ?? -1) \($0.change)" }
        }
        #expect(told(seconds: 15) == [])
        stage.world.bots = (0..<2).map { GatewayBot(host: 0, instance: "bot-\($0)") }
        #expect(told(seconds: 30).sorted() == ["0 held", "1 held"])
        stage.world.bots[0].restart(at: stage.world.now)
        #expect(told(seconds: 30) == [])
        stage.world.killNode(0)
        stage.world.startNode(0)
        (reader, changes) = (Reader(host: 0), DeprecatedChanges())
        #expect(told(seconds: 40) == [])
        let shard = stage.world.bots[1].serves?.number ?? -1
        stage.world.breakProcess(of: 1, .killed)
        #expect(told(seconds: 100) == ["\(shard) free"])
    }
}
