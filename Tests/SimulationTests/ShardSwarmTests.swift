import GossipCore
import Membership
import Sharding
import TestTraits
import Testing

@testable import Simulation

/// Runs a few seeds. `simulate --shards --seeds 10000` runs more.
@Suite("Simulated shards", .slow)
struct ShardSwarmTests {
    @Test("Twelve seeds include every fault, and none leads to two bots on one shard or to early identifies")
    func holds() {
        var facts = ShardFacts()
        for seed in 1...12 as ClosedRange<UInt64> {
            let outcome = ShardSwarm.run(seed: seed)
            #expect(outcome.violation == nil, "seed \(seed)")
            facts.add(outcome.facts)
        }
        #expect(facts.missing == [])
    }

    @Test("Equal seeds give equal traces, and different seeds different ones")
    func trace() {
        let digests = ([4, 4, 5] as [UInt64]).map { ShardSwarm.run(seed: $0).digest }
        #expect(digests[0] == digests[1])
        #expect(digests[0] != digests[2])
    }
}

/// `scripts/mutants` shows that each story fails without its rule.
@Suite("Stories of shards", .slow)
struct ShardStoryTests {
    private static let seeds: ClosedRange<UInt64> = 1...5

    @Test("A healthy spare whose grant came too late still goes before a broken one", arguments: seeds)
    func lateSpare(seed: UInt64) {
        #expect(ProductStory.lateSpare.perform(seed: seed).violation == nil)
    }

    @Test("The bots that a shrinking pool has stopped go before a broken spare")
    func brokenSpare() { #expect(ProductStory.brokenSpare.perform(seed: 1).violation == nil) }

    @Test("No story violates an invariant", arguments: ShardStory.allCases)
    func sound(story: ShardStory) {
        for seed in Self.seeds.prefix(2) {
            #expect(story.perform(seed: seed).violation == nil, "seed \(seed)")
        }
    }

    /// A pool with one shard, and one bot that has not started yet.
    private func worldWithOneBot(at home: Int, seed: UInt64) -> ProductWorld {
        var world = ShardScene(ShardOptions(seed: seed, bots: 1)).world
        (world.shardBots[0].host, world.shardBots[0].instance) = (home, nil)
        return world
    }

    @Test(
        "A shard is free soon if its grant came too late for the bot, and the last answers were lost",
        arguments: seeds)
    func lateGrant(seed: UInt64) {
        let home = 4
        var world = worldWithOneBot(at: home, seed: seed)
        world.delay(to: home, seconds: 1.15)
        world.shardBots[0].start()
        // The sidecar gives up after 3 s.
        world.run(seconds: 2.5)
        world.isolate(home, only: .inward)
        world.run(seconds: 3)
        world.heal()
        world.delay(to: home, seconds: 0)
        world.run(seconds: 15) { $0.runningShardBots == 1 }
        #expect(world.runningShardBots == 1)
    }

    @Test(
        "A shard whose grant came too late is free soon, even if the coordinator dies before the shard is given back",
        arguments: seeds)
    func lateGrantOfFormerCoordinator(seed: UInt64) throws {
        let home = 4
        var world = worldWithOneBot(at: home, seed: seed)
        world.delay(to: home, seconds: 5)
        world.shardBots[0].start()
        world.run(seconds: 2)
        world.killNode(try #require(world.coordinator))
        world.delay(to: home, seconds: 0)
        world.run(seconds: 20) { $0.runningShardBots == 1 }
        #expect(world.runningShardBots == 1)
    }

    @Test(
        "A mesh that yields gives out no shards, also not to bots of a node that does not know of the other mesh",
        arguments: seeds)
    func yields(seed: UInt64) {
        // Hosts 0 and 1 are one mesh, and the others a larger one. A numbered cluster puts each of them in use.
        var world = ProductWorld(ShardOptions(seed: seed, bots: 1, voters: 1)) { mesh in
            for (host, seeds) in [[], [0], [], [2], [2]].enumerated() { mesh.hosts[host].seeds = seeds }
            (mesh.hosts[2].expects, mesh.hosts[2].mayVote) = (1, true)
        }
        for host in [0, 2] { world.mesh.addBot(identity: "bot-\(host)", fleet: "fleet-\(host)", home: host) }
        world.shardBots[0].host = 1
        world.run(seconds: 15)
        world.mesh.perform(.partition(sides: [0, 1, 2, 2, 2], blocked: [.init(from: 2, to: 1)]))
        world.mesh.command(.seeds([world.mesh.hosts[2].address]), at: 0)
        world.run(seconds: 30) { $0.mesh.hosts[0].voting.isYielding }
        world.shardBots[0].start()
        world.run(seconds: 30) { $0.runningShardBots == 1 }
        #expect(world.runningShardBots == 0)
        #expect(!world.mesh.hosts[1].voting.isYielding)
        world.isolate(0, 1)
        world.run(seconds: 60) { !$0.mesh.hosts[0].voting.isYielding }
        world.run(seconds: 15) { $0.runningShardBots == 1 }
        #expect(world.runningShardBots == 1)
    }
}

@Suite("At most one leader")
struct LeaderCheckTests {
    @Test("Two bots on shard 0 are a violation, whatever their counts", arguments: [1, 2, 3, 16], [1, 4, 6])
    func twoLeaders(first: Int, second: Int) {
        var checker = ShardChecker(buckets: 1)
        checker.starts(0, ShardChecker.Shard(number: 0, count: first), at: 0)
        checker.starts(1, ShardChecker.Shard(number: 0, count: second), at: 1)
        #expect(checker.violation?.hasPrefix("INV-3") == true)
    }
}
