import GossipCore
import Membership
import Operations
import ShardRunner

/// The node that leads an action restarts halfway, twice (docs/reference/actions.md).
enum ResumeScene: CaseIterable {
    case restart
    case onlyHost
    /// The leader's whole host reboots.
    case reboot
    case evacuation
    /// The first cluster has switched, and crashes while the node is away. Its next process stays up for longer than the soak.
    case brokenVersion
    /// The node is away for longer than the timeout.
    case longAbsence
    /// The node restarts after the last move of an evacuation, and a cluster crashes meanwhile.
    case darkAfterEvacuation
    /// It restarts after the last move of a rebalance.
    case endedRebalance

    private static let clusters = 6

    /// A switch waits for the next coordinator. On a single host, that also takes the node's absence of up to 20 s.
    private var delayMillisecondsMax: UInt64 { self == .onlyHost ? 35_000 : 15_000 }

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let scene = allCases[Int(seed) % allCases.count]
        let hosts = scene == .onlyHost ? 1 : 3
        var world = ProductWorld(seed: seed, hosts: hosts, shards: 2 * clusters, buckets: 4)
        world.hosted.execs = (0..<hosts).map { SimulatedExec(name: "host-\($0)", shards: 2) }
        (world.sink, world.hosted.hasShortLeases, world.hosted.discord.hasReactions) = (sink, true, true)
        world.note("\(scene)")
        // Without a reserve, only the report of the failure tells of the crash.
        world.hosted.code.canReturn = scene != .brokenVersion
        world.run(seconds: 20)
        for host in 0..<hosts where scene != .endedRebalance || host > 0 { world.startExec(host) }
        world.run(seconds: 200, until: \.hosted.isCalm)
        world.run(seconds: 10)
        world.hosted.code.version = "new"
        let first = world.hosted.discord.events.count
        if let fault = scene.play(&world) { world.checker.fail("INV-18: \(fault)", world.now) }
        // docs/internals/invariants.md, Switches
        let mayBeLate = world.facts.counts["coordinators interrupted"] != nil
        let delayMax = mayBeLate ? scene.delayMillisecondsMax : SimulatedDiscord.deadline
        let missed = world.hosted.discord.events[first...].count { event, handledAt in
            let limit: UInt64 = handledAt == nil ? SimulatedDiscord.deadline : delayMax
            return (handledAt ?? world.milliseconds) - event.at > limit
        }
        if missed > 0, ![.reboot, .brokenVersion, .darkAfterEvacuation].contains(scene) {
            world.checker.fail("INV-19: \(missed) events are lost or late", world.now)
        }
        return world.outcome(seed: seed)
    }

    private func play(_ world: inout ProductWorld) -> String? {
        if self == .brokenVersion { world.hosted.code.life = 40_000 }
        let starts = world.facts.counts["starts"] ?? 0
        if self == .endedRebalance {
            world.startExec(0)
            world.run(seconds: 15)
        }
        guard begin(&world) else { return "the action is refused" }
        let isAtEnd = self == .darkAfterEvacuation || self == .endedRebalance
        if isAtEnd { interruptAtEnd(&world) }
        for round in 0..<([.brokenVersion, .longAbsence].contains(self) ? 1 : 2) where !isAtEnd {
            if round > 0 { world.run(seconds: 100) { $0.facts.counts["switches in steps"] != nil } }
            world.run(seconds: 100) { $0.hosted.programs.contains { $1.isStandby } }
            world.run(seconds: self == .brokenVersion ? 30 : Double(world.random.below(12)) / 2) {
                self == .brokenVersion && $0.facts.counts["switches in steps"] != nil
            }
            guard world.operations[0].hasAction else { break }
            if world.coordinator == 0 { world.note("coordinators interrupted") }
            if self == .reboot { world.cutPower(of: 0) } else { world.killNode(0) }
            world.run(
                seconds: [.longAbsence: 200, .brokenVersion: 45][self] ?? Double(1 + world.random.below(20)))
            world.powerOn(0)
            world.note("interruptions")
        }
        world.run(seconds: 600) { !$0.operations[0].hasAction }
        guard let rollout = world.operations[0].rollout else { return "the action is lost" }
        world.note("\(rollout.state)", "\(rollout.steps) \(rollout.message)")
        let serving = world.hosted.programs.filter { !$1.served.isEmpty }
        let old = serving.count { $1.code.version != "new" }
        switch self {
        case .restart, .onlyHost, .reboot:
            guard rollout.state == .done, old == 0 else {
                return "\(old) clusters are left: \(rollout.message)"
            }
            let switches = world.facts.counts["switches in steps"] ?? 0
            return switches <= Self.clusters && (world.facts.counts["starts"] ?? 0) > starts
                ? nil : "\(Self.clusters) clusters have switched \(switches) times"
        case .darkAfterEvacuation:
            return rollout.state == .done && world.reachableGuilds.count == SimulatedDiscord.guilds
                ? nil : "the evacuation has ended beside a dark shard: \(rollout.message)"
        case .endedRebalance:
            return rollout.state == .done && rollout.message.hasPrefix("Moved") ? nil : rollout.message
        case .evacuation:
            return rollout.state == .done && !serving.contains { $0.at.host == 0 }
                && world.mesh.picture(0)?.status.isDrained == true
                ? nil : "the host is not empty: \(rollout.message)"
        case .brokenVersion, .longAbsence:
            return rollout.state == .failed && old >= Self.clusters - 1
                ? nil : "the restart has gone on: \(rollout.message)"
        }
    }

    private func interruptAtEnd(_ world: inout ProductWorld) {
        world.run(seconds: 200) { $0.facts.counts["switches in steps"] == Self.clusters / 3 }
        world.run(seconds: 2)
        world.note("coordinators interrupted")
        world.killNode(0)
        if self == .darkAfterEvacuation, let victim = world.hosted.programs.last?.at {
            world.hosted.code.startSpan = 70_000
            world.endProgram(victim)
        }
        world.run(seconds: 3)
        world.powerOn(0)
    }

    private func begin(_ world: inout ProductWorld) -> Bool {
        world.mesh.request(at: 0) { .look($0, nil) }
        world.run(seconds: 2)
        let goal: Rollout.Goal =
            switch self {
            case .evacuation, .darkAfterEvacuation: .evacuate
            case .endedRebalance: .rebalance(application: ProductWorld.applicationName)
            default: .restart(application: ProductWorld.applicationName, shard: nil)
            }
        guard let assessment = world.mesh.assessment(0),
            let rollout = try? Rollout(goal, Rollout.Options(), assessment, at: world.mesh.monotonic(at: 0))
        else { return false }
        world.operations[0].begin(rollout)
        return true
    }
}
