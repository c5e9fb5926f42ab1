import GossipCore
import Membership
import Sharding

/// INV-16: slow disks, long round trips and planned stops cost a healthy bot nothing.
enum HostsRun {
    enum Fault: CaseIterable {
        case slowDisks, hungDisk, longRoundTrips, shrinking
    }

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let fault = Fault.allCases[Int(seed % 4)]
        var world = ProductWorld(seed: seed, hosts: fault == .shrinking ? 5 : [3, 4, 5][Int(seed / 4 % 3)])
        world.sink = sink
        // The bots run on one host, which stays.
        let home = world.random.below(world.hosts.count)
        for _ in 0..<3 { world.addProcess(at: home, isNamed: seed / 12 % 2 == 0) }
        world.settle(within: 60)
        for _ in 0..<2 {
            world.note("\(fault)")
            if fault == .shrinking { world.shrinkAndGrow() } else { world.slowDown(fault) }
        }
        return world.outcome(seed: seed)
    }
}

extension ProductWorld {
    fileprivate mutating func slowDown(_ fault: HostsRun.Fault) {
        var conditions = NetworkConditions()
        switch fault {
        case .slowDisks:
            let range = [250...300, 700...1_000, 2_000...2_050, 2_000...2_050][random.below(4)]
            let fast = random.below(3 * hosts.count)
            for host in hosts.indices where host != fast { mesh.hosts[host].commitMilliseconds = range }
        case .hungDisk:
            let host = random.below(hosts.count)
            mesh.hosts[host].commitMilliseconds = 150_000...150_000
        case .longRoundTrips:
            (conditions.delayMin, conditions.delayMean, conditions.loss) = (
                .milliseconds(200), .milliseconds(5), 0.01
            )
        case .shrinking: break
        }
        mesh.perform(.conditions(conditions))
        stayUp(seconds: 90)
        if fault != .hungDisk { restartCoordinator() }
        if let bot = bots.firstIndex(where: { $0.serves != nil }) {
            breakProcess(of: bot, .refused)
            settle(within: fault == .slowDisks ? 70 : 50)
            repairProcess(of: bot)
        }
        for host in hosts.indices { mesh.hosts[host].commitMilliseconds = nil }
        mesh.perform(.conditions(NetworkConditions()))
        // A hung write ends meanwhile, and the back-off forgets the refused identifies before the next ones.
        stayUp(seconds: 220)
    }

    private mutating func restartCoordinator() {
        guard let host = coordinator else { return }
        note("coordinator restarts")
        killNode(host)
        stayUp(seconds: 3)
        startNode(host)
        stayUp(seconds: 80)
    }

    /// From five hosts to one. The last but one is first drained and rebooted.
    fileprivate mutating func shrinkAndGrow() {
        let leaving = hosts.indices.filter { $0 != bots[0].host }.shuffled(using: &random)
        for host in leaving {
            if host == leaving.last {
                stop(host, isForGood: false)
                stayUp(seconds: 80)
                startNode(host)
                stayUp(seconds: 5)
            }
            stop(host, isForGood: true)
            stayUp(seconds: Double([1, 3, 20][random.below(3)]))
        }
        stayUp(seconds: 80)
        for host in leaving { startNode(host) }
        stayUp(seconds: 80)
        if !hosts.allSatisfy(\.votes) {
            checker.fail("INV-16: the voters do not grow again", now)
        }
    }

    private mutating func stop(_ host: Int, isForGood: Bool) {
        note(isForGood ? "leaves" : "drains")
        if !isForGood { mesh.input(.drain, to: host) }
        let request = mesh.request(at: host) { .prepareStop($0, isForGood: isForGood) }
        checker.bound = 0
        run(seconds: 20) { $0.mesh.answers[request] != nil }
        if mesh.answers[request] != .mayStop(true) {
            checker.fail("INV-16: host \(host) keeps its vote", now)
        }
        stopNode(host)
    }

    private mutating func stayUp(seconds: Double) {
        checker.bound = 0
        run(seconds: seconds)
    }
}
