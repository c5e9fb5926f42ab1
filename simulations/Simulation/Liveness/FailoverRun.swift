import GossipCore
import Membership

/// INV-16 with `--failover fast` and whole nodes: a dead host costs seconds, and a hiccup costs a healthy bot no identify.
enum FailoverRun {
    enum Fault: CaseIterable {
        case deadHost, deadCoordinator, noMajority, loss, cutOffWithoutSpare
    }

    static let hosts = 3

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        SignatureScheme.$current.withValue(.double) {
            let fault = Fault.allCases[Int(seed % UInt64(Fault.allCases.count))]
            var world = LivenessWorld(seed: seed, shards: 2, buckets: 1)
            world.sink = sink
            world.startNodes(seed: seed, hosts: hosts)
            world.run(seconds: 20)
            world.bots = (0..<(fault == .cutOffWithoutSpare ? 2 : 3)).map {
                GatewayBot(host: $0, instance: nil, wantsShortLease: true)
            }
            world.settle(within: 80)
            for _ in 0..<2 {
                world.note("\(fault)")
                if fault == .deadHost { world.killHost() } else { world.hiccup(fault) }
            }
            return ShardOutcome(
                seed: seed, violation: world.checker.violation, facts: world.facts, digest: world.digest)
        }
    }
}

extension LivenessWorld {
    fileprivate mutating func killHost() {
        guard let bot = bots.indices.filter({ bots[$0].serves != nil }).randomElement(using: &random) else {
            return
        }
        let host = bots[bot].host
        let bound: Double = host == meshCoordinator ? 20 : 15
        mesh?.crash(host)
        bots[bot].fault = (.killed, now)
        bots[bot].restart(at: now)
        settle(within: bound)
        mesh?.start(host)
        bots[bot].fault = nil
        run(seconds: 20)
    }

    fileprivate mutating func hiccup(_ fault: FailoverRun.Fault) {
        let lives = bots.map(\.life)
        checker.bound = 35
        switch fault {
        case .deadHost: break
        case .deadCoordinator:
            guard let host = meshCoordinator else { return checker.fail("INV-16: no coordinator", now) }
            mesh?.crash(host)
            run(seconds: 5)
            mesh?.start(host)
        case .noMajority:
            let sides = Array(0..<UInt8(FailoverRun.hosts))
            let links = sides.flatMap { from in
                sides.filter { $0 != from }.map { Action.Link(from: from, to: $0) }
            }
            mesh?.perform(.partition(sides: sides, blocked: links))
        case .loss:
            var conditions = NetworkConditions()
            conditions.loss = 0.3
            mesh?.perform(.conditions(conditions))
            run(seconds: 60)
        case .cutOffWithoutSpare: mesh?.perform(.split(FailoverRun.hosts, first: 1))
        }
        run(seconds: 30)
        mesh?.perform(.heal)
        mesh?.perform(.conditions(NetworkConditions()))
        run(seconds: 30)
        if bots.map(\.life) != lives { checker.fail("INV-16: a healthy bot lost its shard", now) }
    }
}
