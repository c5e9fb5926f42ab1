import Membership
import Sharding
import Testing

@testable import Simulation

/// Runs a few seeds. `simulate --shards --seeds 10000` runs more.
@Suite("Simulated shards")
struct ShardSwarmTests {
    @Test(
        "Random faults never lead to two bots on one shard or to early identifies",
        arguments: 1...12 as ClosedRange<UInt64>)
    func holds(seed: UInt64) { #expect(ShardSwarm.run(seed: seed).violation == nil) }

    @Test("Sixty seeds include every fault")
    func faults() {
        var facts = ShardFacts()
        for seed in 1...60 as ClosedRange<UInt64> { facts.add(ShardSwarm.run(seed: seed).facts) }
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
@Suite("Stories of shards")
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
        for seed in Self.seeds {
            #expect(story.perform(seed: seed).violation == nil, "seed \(seed)")
        }
    }

    /// A pool with one shard, and one bot that has not started yet.
    private func worldWithOneBot(at home: Int, seed: UInt64) -> ShardWorld {
        var options = ShardOptions(seed: seed)
        (options.shards, options.bots, options.botsStay) = (1, 1, true)
        var world = ShardWorld(options: options)
        (world.bots[0].host, world.bots[0].instance) = (home, nil)
        for host in world.hosts.indices { world.start(host) }
        world.run(seconds: 10) { $0.coordinator != nil }
        return world
    }

    @Test(
        "A shard is free soon if its grant came too late for the bot, and the last answers were lost",
        arguments: seeds)
    func lateGrant(seed: UInt64) {
        let home = 4
        var world = worldWithOneBot(at: home, seed: seed)
        world.slow[home] = 1_100..<1_200
        world.startBot(0)
        // The sidecar gives up after 3 s.
        world.run(seconds: 2.5)
        for other in 0..<home { world.cuts[other * world.hosts.count + home] = true }
        world.run(seconds: 3)
        for other in 0..<home { world.cuts[other * world.hosts.count + home] = false }
        world.slow[home] = nil
        world.run(seconds: 15) { $0.running == 1 }
        #expect(world.running == 1)
    }

    @Test(
        "A shard whose grant came too late is free soon, even if the coordinator dies before the shard is given back",
        arguments: seeds)
    func lateGrantOfFormerCoordinator(seed: UInt64) throws {
        let home = 4
        var world = worldWithOneBot(at: home, seed: seed)
        world.slow[home] = 5_000..<5_100
        world.startBot(0)
        world.run(seconds: 2)
        world.crash(try #require(world.coordinator))
        world.slow[home] = nil
        world.run(seconds: 20) { $0.running == 1 }
        #expect(world.running == 1)
    }

    @Test(
        "A mesh that yields gives out no shards, also not to bots of a node that does not know of the other mesh",
        arguments: seeds)
    func yields(seed: UInt64) {
        var world = worldWithOneBot(at: 4, seed: seed)
        for voter in 0..<world.options.voters { world.handle(.yields(true), at: voter) }
        world.run(seconds: 1)
        world.startBot(0)
        world.run(seconds: 30) { $0.running == 1 }
        #expect(world.running == 0)
        for voter in 0..<world.options.voters { world.handle(.yields(false), at: voter) }
        world.run(seconds: 15) { $0.running == 1 }
        #expect(world.running == 1)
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
