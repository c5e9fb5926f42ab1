import GossipCore
import Membership

/// INV-16 under a ban from Discord's REST API: shards leave a banned host for one that is not, unless most hosts are banned.
enum BansRun {
    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        var world = ProductWorld(seed: seed, hosts: 3, shards: 2)
        world.sink = sink
        world.run(seconds: 20)
        let first = world.random.below(3)
        // All shards begin at one host. Its spares have the best record, since the others ask as a reserve does.
        for _ in 0..<4 { world.addProcess(at: first, isNamed: seed % 2 == 0) }
        world.settle(within: 80)
        world.bannedHosts = [first]
        world.expectNoMove("with spares only at the banned host")
        for host in [1, 2, 1, 2] {
            world.addProcess(at: (first + host) % 3, isNamed: seed % 2 == 0)
            world.bots[world.bots.count - 1].hasFailed = true
        }
        world.run(seconds: 30)
        if !world.checker.isAllServed {
            world.checker.fail("INV-16: a shard has not left the banned host", world.now)
        }
        world.bannedHosts.formUnion(world.bots.filter { $0.serves != nil }.prefix(1).map(\.host))
        world.expectNoMove("though most hosts are banned")
        return world.outcome(seed: seed)
    }
}

extension ProductWorld {
    fileprivate mutating func expectNoMove(_ reason: String) {
        let lives = bots.map(\.life)
        checker.bound = .infinity
        run(seconds: 200)
        if bots.map(\.life) != lives { checker.fail("INV-16: a shard was moved \(reason)", now) }
    }
}
