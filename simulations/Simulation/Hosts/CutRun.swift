import GossipCore
import Membership
import ShardRunner

/// The four hosts of a bot with 160 shards are cut off from each other for 25 s, eight times.
enum CutRun {
    private static let (hosts, shards, cuts) = (4, 160, 8)
    /// Datagrams a second, over any two seconds.
    private static let peakMax = 200

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        var world = ProductWorld(
            seed: seed, hosts: hosts, shards: shards, buckets: 16, identifies: shards * 5)
        world.hosted.execs = (0..<hosts).map { SimulatedExec(name: "host-\($0)", shards: 16) }
        (world.sink, world.checker.identifiesMax) = (sink, shards * 5)
        world.run(seconds: 30)
        for host in 0..<hosts { world.startExec(host) }
        world.run(seconds: 120, until: \.hosted.isCalm)
        world.run(seconds: 20)
        let calm = world.traffic(seconds: 10)
        var (changes, refutations, peak, later) = (0, 0, 0, 0)
        for _ in 0..<cuts {
            let coordinator = world.coordinator
            world.partition(sides: (0..<hosts).map { UInt8($0) })
            world.run(seconds: 25 + Double(world.random.below(20)) / 10)
            world.heal()
            let incarnations = incarnations(world)
            let windows = (0..<5).map { _ in world.traffic(seconds: 2) }
            (peak, later) = (max(peak, windows.max() ?? 0), later + windows.suffix(3).reduce(0, +))
            if world.coordinator != coordinator { changes += 1 }
            refutations += Self.incarnations(world) - incarnations
            world.run(seconds: 20)
        }
        later /= 3 * cuts
        world.facts.count("datagrams a second, at most", peak)
        world.facts.count("refutations", refutations)
        let fault: String? =
            if peak > peakMax {
                "a cut causes \(peak) datagrams a second"
            } else if later * 100 > calm * 150 {
                "4 to 10 s after a cut there are \(later) datagrams a second, and \(calm) when calm"
            } else if changes > cuts / 4 {
                "\(changes) of \(cuts) cuts have changed the coordinator"
            } else if refutations > hosts * cuts {
                "the nodes have refuted \(refutations) times after \(cuts) cuts"
            } else {
                nil
            }
        if let fault { world.checker.fail("INV-16: \(fault)", world.now) }
        return world.outcome(seed: seed)
    }

    private static func incarnations(_ world: ProductWorld) -> Int {
        world.mesh.hosts.compactMap { $0.process?.roster.node }.reduce(0) {
            $0 + Int($1.member($1.configuration.id)?.record.incarnation.number ?? 0)
        }
    }
}

extension ProductWorld {
    /// Runs for this time.
    /// - Returns: the datagrams a second that all nodes have sent.
    mutating func traffic(seconds: Int) -> Int {
        func sent() -> Int {
            mesh.hosts.reduce(0) { $0 + Int($1.process?.roster.node.traffic.sentDatagrams ?? 0) }
        }
        let before = sent()
        run(seconds: Double(seconds))
        return (sent() - before) / seconds
    }
}
