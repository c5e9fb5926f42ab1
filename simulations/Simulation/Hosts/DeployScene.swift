import GossipCore
import Membership
import Operations
import ShardRunner
import Sharding

/// Actions on ten clusters, of which each needs a whole identify turn (docs/reference/actions.md, Several at once).
enum DeployScene: CaseIterable {
    /// Within twice Discord's limit.
    case usual
    case twoAtOnce
    case withoutStandbys
    case threeWithoutStandbys
    /// The version crashes during the first cluster's soak.
    case brokenVersion
    /// One standby crashes while others switch.
    case brokenStandby
    /// A restarted cluster crashes while standbys load. The repair follows at once.
    case lateCrash
    case stuckStandby
    /// With one bucket, a standby waits longer for its turns than the timeout.
    case longQueue
    /// An evacuation, and then a rebalance.
    case hostWork
    /// A stepwise resize would stop the bots of a drained host for good.
    case resizeBesideDrain
    /// The last cluster is ready long before the one before it.
    case lastShard

    private static let clusters = 10
    private static let size = SimulatedDiscord.guilds / clusters
    private static let restart = Rollout.Goal.restart(application: ProductWorld.applicationName, shard: nil)

    /// What the hosts and Discord have seen of one action.
    private struct Sight {
        var state: Rollout.State?
        var seconds = 0.0
        var standbysMax = 0
        var darkClustersMax = 0
        var starts = 0
    }

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let scene = allCases[Int(seed % UInt64(allCases.count))]
        let hosts = scene == .hostWork ? 2 : 3
        var world = ProductWorld(
            seed: seed, hosts: 3, shards: clusters * size, buckets: scene == .longQueue ? 1 : size)
        world.hosted.execs = (0..<3).map { SimulatedExec(name: "host-\($0)", shards: size) }
        (world.sink, world.hosted.hasShortLeases, world.hosted.discord.hasReactions) = (sink, true, true)
        world.note("\(scene)")
        world.run(seconds: 20)
        for host in 0..<hosts { world.startExec(host) }
        world.run(seconds: 600, until: \.hosted.isCalm)
        world.run(seconds: 10)
        (world.hosted.code.version, world.hosted.code.loadSpan) = ("new", 3_000)
        let first = world.hosted.discord.events.count
        if let fault = scene.play(&world) { world.checker.fail("INV-18: \(fault)", world.now) }
        let dark = world.hosted.discord.darkSeconds(from: first, at: world.milliseconds).max() ?? 0
        if dark > 0, ![.withoutStandbys, .threeWithoutStandbys, .brokenVersion, .lateCrash].contains(scene) {
            world.checker.fail("INV-19: a guild was dark for \(dark) s", world.now)
        }
        return world.outcome(seed: seed)
    }

    private var options: Rollout.Options {
        var options = Rollout.Options()
        options.allowsStandbys = self != .withoutStandbys && self != .threeWithoutStandbys
        options.parallel = [.twoAtOnce: 2, .threeWithoutStandbys: 3, .stuckStandby: 2][self]
        if self == .longQueue || self == .stuckStandby { options.timeout = .seconds(15) }
        return options
    }

    private func play(_ world: inout ProductWorld) -> String? {
        switch self {
        case .usual, .twoAtOnce, .longQueue:
            let (loads, seen) = (Self.loads(world), perform(Self.restart, &world))
            guard seen.state == .done, seen.starts == Self.clusters, Self.loads(world) == loads else {
                return "the clusters have not restarted once each, at their hosts: \(seen)"
            }
            if seen.standbysMax != options.parallel ?? 5 { return "\(seen.standbysMax) standbys ran at once" }
            return self == .usual && seen.seconds > Double(2 * 5 * Self.clusters)
                ? "the deploy took \(seen.seconds) s" : nil
        case .withoutStandbys, .threeWithoutStandbys:
            let seen = perform(Self.restart, &world)
            let allowed = self == .withoutStandbys ? 1...1 : 2...3
            return seen.state == .done && allowed.contains(seen.darkClustersMax)
                ? nil : "the bound is not kept: \(seen)"
        case .brokenVersion:
            world.hosted.code.life = 18_000
            let seen = perform(Self.restart, &world)
            let touched = Set(
                world.hosted.programs.filter { $1.code.version == "new" }.map(\.program.identity))
            return seen.state == .failed && touched.count <= 1 && seen.standbysMax == 1
                ? nil : "a broken version has spread: \(seen)"
        case .brokenStandby, .lateCrash: return failHalfway(&world)
        case .stuckStandby:
            world.hosted.flaw = (Self.size, GatedProgram.Code(startSpan: nil), 1)
            let seen = perform(Self.restart, &world)
            return seen.state == .failed && seen.starts <= 5
                ? nil : "the deploy has passed a stuck standby: \(seen)"
        case .resizeBesideDrain:
            world.mesh.input(.drain, to: 1)
            world.run(seconds: 10)
            let goal = Rollout.Goal.resize(
                application: ProductWorld.applicationName, shards: world.shards / 2, .stepwise)
            return perform(goal, &world).state == nil ? nil : "the resize is not refused"
        case .lastShard:
            world.hosted.flaw = (
                world.shards - 2 * Self.size, GatedProgram.Code(loadSpan: 40_000, version: "new"), 1
            )
            var isEarly = false
            let seen = perform(Self.restart, &world) { world in
                let old = Self.serving("", world).flatMap(\.numbers)
                isEarly = isEarly || !old.isEmpty && !old.contains(world.shards - 1)
            }
            return seen.state == .done && !isEarly ? nil : "the last shard has not switched last: \(seen)"
        case .hostWork:
            world.startExec(2)
            world.run(seconds: 5)
            let out = perform(.evacuate, &world)
            guard out.state == .done, out.standbysMax > 1, Self.loads(world) == [0, 5, 5] else {
                return "the evacuation leaves \(Self.loads(world)): \(out)"
            }
            world.mesh.input(.undrain, to: 0)
            world.run(seconds: 10)
            let back = perform(.rebalance(application: ProductWorld.applicationName), &world)
            return back.state == .done && back.standbysMax > 1 && back.starts == 3
                && Self.loads(world).sorted() == [3, 3, 4]
                ? nil : "the rebalance leaves \(Self.loads(world)): \(back)"
        }
    }

    private func failHalfway(_ world: inout ProductWorld) -> String? {
        var isArmed = true
        // The third cluster is in its switch at the failure, and has to complete it.
        if self == .brokenStandby { world.hosted.code.hookSpan = 1_200 }
        let seen = perform(Self.restart, &world) { world in
            guard isArmed, Self.serving("new", world).count == 2 else { return }
            isArmed = false
            world.hosted.ambush = (
                self == .brokenStandby ? .restoring : .switched,
                { world, _ in
                    let new = world.hosted.programs.filter { $1.code.version == "new" }.sorted {
                        $0.program.startedAt < $1.program.startedAt
                    }
                    if let victim = self == .lateCrash ? new.first : new.last { world.endProgram(victim.at) }
                }
            )
        }
        world.run(seconds: 10)
        guard seen.state == .failed, Self.serving("", world).count == Self.clusters - 3 else {
            return "a switch has begun after a failure, or was broken off: \(seen)"
        }
        if world.hosted.programs.contains(where: \.program.isStandby) {
            return "a standby has outlived its action"
        }
        world.hosted.code.version = "repaired"
        return perform(Self.restart, &world).state == .done
            && Self.serving("repaired", world).count == Self.clusters
            ? nil : "the repair has not reached all clusters"
    }

    private static func serving(_ version: String, _ world: ProductWorld) -> [GatedProgram] {
        world.hosted.programs.map(\.program).filter { $0.code.version == version && !$0.served.isEmpty }
    }

    private static func loads(_ world: ProductWorld) -> [Int] {
        world.hosted.execs.map { $0.programs.count { !$0.program.served.isEmpty } }
    }

    private func perform(
        _ goal: Rollout.Goal, _ world: inout ProductWorld, eachStep: (inout ProductWorld) -> Void = { _ in }
    ) -> Sight {
        world.mesh.request(at: 0) { .look($0, nil) }
        world.run(seconds: 2)
        var seen = Sight()
        guard let assessment = world.mesh.assessment(0),
            let rollout = try? Rollout(goal, options, assessment, at: world.mesh.monotonic(at: 0))
        else { return seen }
        world.operations[0].begin(rollout)
        let starts = world.facts.counts["starts"] ?? 0
        repeat {
            world.run(seconds: ProductWorld.step)
            eachStep(&world)
            let dark = Set(0..<SimulatedDiscord.guilds).subtracting(world.reachableGuilds)
            seen.darkClustersMax = max(seen.darkClustersMax, Set(dark.map { $0 / Self.size }).count)
            seen.standbysMax = max(seen.standbysMax, world.hosted.programs.count { $1.isStandby })
            (seen.state, seen.seconds) = (
                world.operations[0].rollout?.state, seen.seconds + ProductWorld.step
            )
        } while seen.state == .running && seen.seconds < 1_000
        seen.starts = (world.facts.counts["starts"] ?? 0) - starts
        world.note("actions", "\(seen) \(world.operations[0].rollout?.message ?? "")")
        return seen
    }
}
