import GossipCore
import Membership

/// INV-16 with `--failover fast`: a dead host costs seconds, and a hiccup costs a healthy bot no identify.
enum FailoverRun {
    enum Fault: CaseIterable {
        case deadHost, deadCoordinator, noMajority, loss, cutOffWithoutSpare
    }

    static let hosts = 3

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let fault = Fault.allCases[Int(seed % UInt64(Fault.allCases.count))]
        var world = ProductWorld(seed: seed, hosts: hosts)
        world.sink = sink
        world.run(seconds: 20)
        for host in 0..<(fault == .cutOffWithoutSpare ? 2 : 3) {
            world.addProcess(at: host, isNamed: false, wantsShortLease: true)
        }
        world.settle(within: 80)
        for _ in 0..<2 {
            world.note("\(fault)")
            if fault == .deadHost { world.killHost() } else { world.hiccup(fault) }
        }
        return world.outcome(seed: seed)
    }
}

extension ProductWorld {
    fileprivate mutating func killHost() {
        guard let bot = bots.indices.filter({ bots[$0].serves != nil }).randomElement(using: &random) else {
            return
        }
        let host = bots[bot].host
        let bound: Double = host == coordinator ? 20 : 15
        crashHost(host)
        settle(within: bound)
        startHost(host)
        run(seconds: 20)
    }

    fileprivate mutating func hiccup(_ fault: FailoverRun.Fault) {
        let lives = bots.map(\.life)
        checker.bound = 35
        switch fault {
        case .deadHost: break
        case .deadCoordinator:
            guard let host = coordinator else { return checker.fail("INV-16: no coordinator", now) }
            killNode(host)
            run(seconds: 5)
            startNode(host)
        case .noMajority: partition(sides: [0, 1, 2])
        case .loss:
            var conditions = NetworkConditions()
            conditions.loss = 0.3
            mesh.perform(.conditions(conditions))
            run(seconds: 60)
        case .cutOffWithoutSpare: partition(sides: [1, 0, 0])
        }
        run(seconds: 30)
        heal()
        mesh.perform(.conditions(NetworkConditions()))
        run(seconds: 30)
        if bots.map(\.life) != lives { checker.fail("INV-16: a healthy bot lost its shard", now) }
    }
}
