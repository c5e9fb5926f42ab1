import GossipCore
import Membership
import Sharding

/// INV-16 with whole nodes at the default timings: slow disks, long round trips and planned stops cost a healthy bot nothing.
enum HostsRun {
    enum Fault: CaseIterable {
        case slowDisks, hungDisk, longRoundTrips, shrinking
    }

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        SignatureScheme.$current.withValue(.double) {
            let fault = Fault.allCases[Int(seed % 4)]
            var world = LivenessWorld(seed: seed, shards: 2, buckets: 1)
            world.sink = sink
            world.startMesh(seed: seed, hosts: fault == .shrinking ? 5 : [3, 4, 5][Int(seed / 4 % 3)])
            for _ in 0..<2 {
                world.note("\(fault)")
                if fault == .shrinking { world.shrinkAndGrow() } else { world.slowDown(fault) }
            }
            return ShardOutcome(
                seed: seed, violation: world.checker.violation, facts: world.facts, digest: world.digest)
        }
    }
}

extension LivenessWorld {
    private var meshHosts: Range<Int> { mesh?.hosts.indices ?? 0..<0 }

    mutating func startNodes(seed: UInt64, hosts: Int) {
        var options = Options(seed: seed, hosts: hosts)
        (options.voting, options.checks) = (.lan, false)
        options.settings.applications = [ShardApplication(name: Self.applicationName, shards: 2, buckets: 1)]
        mesh = World(options: options)
        mesh?.startAll()
    }

    var meshCoordinator: Int? {
        let application = ApplicationID(name: Self.applicationName)
        return mesh?.hosts.firstIndex { $0.process?.roster.coordinates(application) == true }
    }

    /// The bots run on one host, which stays.
    fileprivate mutating func startMesh(seed: UInt64, hosts: Int) {
        startNodes(seed: seed, hosts: hosts)
        let home = random.below(hosts)
        bots = (0..<3).map { GatewayBot(host: home, instance: seed / 12 % 2 == 0 ? "bot-\($0)" : nil) }
        settle(within: 60)
    }

    fileprivate mutating func slowDown(_ fault: HostsRun.Fault) {
        var conditions = NetworkConditions()
        switch fault {
        case .slowDisks:
            let range = [250...300, 700...1_000, 2_000...2_050, 2_000...2_050][random.below(4)]
            let fast = random.below(3 * meshHosts.count)
            for host in meshHosts where host != fast { mesh?.hosts[host].commitMilliseconds = range }
        case .hungDisk:
            let host = random.below(meshHosts.count)
            mesh?.hosts[host].commitMilliseconds = 150_000...150_000
        case .longRoundTrips:
            (conditions.delayMin, conditions.delayMean, conditions.loss) = (
                .milliseconds(200), .milliseconds(5), 0.01
            )
        case .shrinking: break
        }
        mesh?.perform(.conditions(conditions))
        stayUp(seconds: 90)
        if fault != .hungDisk { restartCoordinator() }
        if let bot = bots.firstIndex(where: { $0.serves != nil }) {
            bots[bot].fault = (.refused, now)
            settle(within: fault == .slowDisks ? 70 : 50)
            (bots[bot].fault, bots[bot].hasFailed) = (nil, false)
        }
        for host in meshHosts { mesh?.hosts[host].commitMilliseconds = nil }
        mesh?.perform(.conditions(NetworkConditions()))
        // A hung write ends meanwhile, and the back-off forgets the refused identifies before the next ones.
        stayUp(seconds: 220)
    }

    private mutating func restartCoordinator() {
        guard let host = meshCoordinator else { return }
        note("coordinator restarts")
        mesh?.crash(host)
        stayUp(seconds: 3)
        mesh?.start(host)
        stayUp(seconds: 80)
    }

    /// From five hosts to one. The last but one is first drained and rebooted.
    fileprivate mutating func shrinkAndGrow() {
        let leaving = meshHosts.filter { $0 != bots[0].host }.shuffled(using: &random)
        for host in leaving {
            if host == leaving.last {
                stop(host, isForGood: false)
                stayUp(seconds: 80)
                mesh?.start(host)
                stayUp(seconds: 5)
            }
            stop(host, isForGood: true)
            stayUp(seconds: Double([1, 3, 20][random.below(3)]))
        }
        stayUp(seconds: 80)
        mesh?.startAll()
        stayUp(seconds: 80)
        if mesh?.hosts.allSatisfy(\.voting.isVoter) != true {
            checker.fail("INV-16: the voters do not grow again", now)
        }
    }

    private mutating func stop(_ host: Int, isForGood: Bool) {
        note(isForGood ? "leaves" : "drains")
        if !isForGood { mesh?.input(.drain, to: host) }
        guard let request = mesh?.request(at: host, { .prepareStop($0, isForGood: isForGood) }) else {
            return
        }
        checker.bound = 0
        run(seconds: 20) { $0.mesh?.answers[request] != nil }
        if mesh?.answers[request] != .mayStop(true) {
            checker.fail("INV-16: host \(host) keeps its vote", now)
        }
        mesh?.perform(.leave(host))
    }

    private mutating func stayUp(seconds: Double) {
        checker.bound = 0
        run(seconds: seconds)
    }
}
