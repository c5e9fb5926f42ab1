import GossipCore
import Membership
import Operations
import ShardRunner
import Sharding

/// INV-24: from the moment at which any node calls a stop confirmed, no program runs until the resume. Each scene stops twice.
enum StopScene: CaseIterable {
    case plain, duringDeploy, hostIsCutOff, hostIsOff, execIsPaused, nodeRestarts
    /// After the stop, all hosts lose power, and some come back without a majority, or without their nodes.
    case reboots
    /// The bot is resumed without a majority.
    case resumeAlone

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let scene = allCases[Int(seed) % allCases.count]
        let hosts =
            [.plain, .duringDeploy, .reboots].contains(scene) ? 3 - Int(seed) / allCases.count % 3 : 3
        var world = ProductWorld(seed: seed, hosts: hosts, shards: 3, buckets: 16, asksWitness: true)
        world.hosted.execs = (0..<hosts).map { SimulatedExec(name: "host-\($0)", shards: 1) }
        (world.sink, world.hosted.hasShortLeases, world.hosted.code.stopSpan) = (
            sink, true, UInt64(6_000 + world.random.below(20_000))
        )
        world.note("\(scene)", "on \(hosts) hosts")
        world.run(seconds: 20)
        for host in 0..<hosts { world.startExec(host) }
        for _ in 0..<2 where world.checker.violation == nil {
            world.run(seconds: 45)
            if let text = scene.play(&world) { world.checker.fail("INV-24: \(text)", world.now) }
        }
        return world.outcome(seed: seed)
    }

    private func play(_ world: inout ProductWorld) -> String? {
        let hosts = world.hosted.execs.indices
        let victim = world.hosted.programs.map(\.at.host).last { $0 != 0 } ?? hosts.count - 1
        prepare(&world, victim)
        let starts = world.facts.counts["starts"]
        world.mesh.input(.stop(ProductWorld.application, isStopped: true), to: 0)
        if self == .nodeRestarts {
            world.run(seconds: Double(world.random.below(5)))
            world.killNode(victim)
            world.startNode(victim)
        } else if self == .hostIsCutOff || self == .hostIsOff {
            world.run(seconds: 60, until: Self.isConfirmed)
            guard
                Self.progress(at: 0, world)?.unconfirmed.map(\.name).contains(world.mesh.hosts[victim].name)
                    == true
            else {
                return "the missing host is not named"
            }
            world.heal()
            world.powerOn(victim)
        }
        world.run(seconds: 115, until: Self.isConfirmed)
        guard Self.isConfirmed(world) else {
            return "the stop is not confirmed: \(Self.progress(at: 0, world)?.unconfirmed ?? [])"
        }
        guard Self.staysStopped(&world, seconds: self == .reboots ? 0 : 40) else {
            return "a program runs after the stop was confirmed"
        }
        if self == .plain {
            if world.facts.counts["starts"] != starts || world.facts.counts["stops cut short"] != nil {
                return "the stop is not clean"
            }
            if world.operations[0].assessment?.judgement.isHealthy != true {
                return "the stop raises an alarm"
            }
        }
        if world.operations[0].hasAction { return "the deploy outlasts the stop" }
        if self == .reboots, !Self.reboot(&world) { return "a program starts after a reboot" }
        if self == .resumeAlone { world.partition(sides: [0, 1, 2]) }
        for host in self == .resumeAlone ? hosts : hosts.suffix(1) {
            world.mesh.input(.stop(ProductWorld.application, isStopped: false), to: host)
        }
        var hasAlarm = false
        world.run(seconds: self == .resumeAlone ? 120 : 30) { world in
            hasAlarm = hasAlarm || world.operations[0].assessment?.judgement.isHealthy == false
            return world.reachableGuilds.count == SimulatedDiscord.guilds
        }
        defer { world.heal() }
        if self == .plain, hasAlarm { return "the resume raises an alarm" }
        return world.reachableGuilds.count == SimulatedDiscord.guilds ? nil : "the bot does not resume"
    }

    private func prepare(_ world: inout ProductWorld, _ victim: Int) {
        switch self {
        case .duringDeploy: world.push(at: 0)
        case .hostIsCutOff: world.partition(sides: (0..<3).map { $0 == victim ? 1 : 0 })
        case .hostIsOff: world.cutPower(of: victim)
        case .execIsPaused: world.hosted.execs[victim].pausedUntil = world.milliseconds + 60_000
        case .plain, .nodeRestarts, .reboots, .resumeAlone: break
        }
        // Before any takeover, which the stories of outages judge.
        world.run(seconds: Double(world.random.below(self == .duringDeploy ? 30 : 3)))
    }

    private static func reboot(_ world: inout ProductWorld) -> Bool {
        let hosts = world.hosted.execs.indices
        for host in hosts { world.cutPower(of: host) }
        for host in hosts.reversed() {
            world.powerOn(host)
            world.killNode(host)
            guard staysStopped(&world, seconds: 30) else { return false }
            world.startNode(host)
            guard staysStopped(&world, seconds: 30) else { return false }
        }
        return true
    }

    private static func staysStopped(_ world: inout ProductWorld, seconds: Double) -> Bool {
        guard world.hosted.programs.isEmpty else { return false }
        world.run(seconds: seconds) { !$0.hosted.programs.isEmpty }
        return world.hosted.programs.isEmpty
    }

    private static func progress(at host: Int, _ world: ProductWorld) -> StopProgress? {
        guard let picture = world.operations[host].assessment?.picture, let pool = picture.pools.first,
            pool.stop.isStopped
        else { return nil }
        return StopProgress(pool, picture)
    }

    private static func isConfirmed(_ world: ProductWorld) -> Bool {
        world.hosted.execs.indices.contains { progress(at: $0, world)?.unconfirmed.isEmpty == true }
    }
}
