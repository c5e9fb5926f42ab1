import GossipCore
import ShardRunner

/// A scheduler replaces the containers of three hosts, each when the former one is ready (docs/operating/containers.md, Rollouts).
enum RolloutScene: CaseIterable {
    case healthy
    case slowStart
    case crashAtStart
    case crashWhenReady
    case hangsAtStart
    /// The program's database is down for a minute.
    case passingFault
    /// The coordinator changes during each trial.
    case newCoordinator
    /// A cluster crashes during each trial.
    case failover

    private var code: GatedProgram.Code {
        switch self {
        case .healthy: GatedProgram.Code()
        case .slowStart, .failover: GatedProgram.Code(startSpan: 40_000)
        case .newCoordinator: GatedProgram.Code(startSpan: 58_000)
        case .crashAtStart, .passingFault: GatedProgram.Code(life: 500)
        case .crashWhenReady: GatedProgram.Code(life: 4_000)
        case .hangsAtStart: GatedProgram.Code(startSpan: nil)
        }
    }

    private var isBroken: Bool { [.crashAtStart, .crashWhenReady, .hangsAtStart].contains(self) }

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let scene = allCases[Int(seed) % allCases.count]
        let (size, clusters) = [(2, 3), (16, 2), (1, 1)][Int(seed % 3)]
        var world = ProductWorld(seed: seed, hosts: 3, shards: size * clusters, buckets: 16)
        (world.sink, world.hosted.hasShortLeases, world.hosted.discord.hasReactions) = (sink, true, true)
        world.hosted.execs = (0..<3).map { host in
            var exec = SimulatedExec(name: "host-\(host)", shards: size)
            (exec.settings.isProbed, exec.settings.runner.stopTimeout) = (true, .seconds(120))
            return exec
        }
        world.note("\(scene)", "with \(clusters) clusters of \(size) shards")
        world.run(seconds: 20)
        for host in 0..<3 { world.startExec(host) }
        var fault = (0..<3).allSatisfy { world.awaitReadiness(of: $0) } ? nil : "the first start is not ready"
        let first = world.hosted.discord.events.count
        for _ in 0..<2 { fault = fault ?? scene.rollOut(&world) }
        if let fault { world.checker.fail("INV-16: \(fault)", world.now) }
        let dark = world.hosted.discord.darkSeconds(from: first, at: world.milliseconds).max() ?? 0
        if dark > 0, scene != .failover, scene != .newCoordinator {
            world.checker.fail("INV-19: a guild was dark for \(dark) s", world.now)
        }
        if scene.isBroken, let fault = stopBesideBrokenHost(&world) {
            world.checker.fail("INV-16: \(fault)", world.now)
        }
        return world.outcome(seed: seed)
    }

    /// Host 0 has failed its trial, and runs the fewest shards. The clusters of a host that stops must still go to the third.
    private static func stopBesideBrokenHost(_ world: inout ProductWorld) -> String? {
        guard let host = world.hosted.programs.first(where: { !$1.isStandby })?.at.host else {
            return "nothing runs"
        }
        world.hand(.end, to: host)
        func isAtBrokenHost(_ world: ProductWorld) -> Bool {
            world.hosted.programs.contains { $0.host == 0 && !$1.isStandby }
        }
        world.run(seconds: 60, until: isAtBrokenHost)
        if isAtBrokenHost(world) { return "a host that has failed its trial has got a cluster" }
        let served = world.hosted.programs.reduce(0) { $0 + $1.program.served.count }
        return served == world.shards ? nil : "\(served) shards run after a host has stopped"
    }

    private func rollOut(_ world: inout ProductWorld) -> String? {
        for host in 0..<3 {
            world.hand(.leave, to: host)
            world.run(seconds: 250) { $0.hosted.execs[host].host == nil }
            world.hosted.execs[host].code = code
            let (starts, identifies) = (world.facts.counts["starts"] ?? 0, world.checker.identifies.count)
            world.startExec(host)
            if let fault = disturb(&world, host) { return fault }
            let isReady = world.awaitReadiness(of: host)
            if isBroken {
                let attempts = (world.facts.counts["starts"] ?? 0) - starts
                return !isReady && world.hosted.execs[host].host?.readiness == .failing
                    && attempts <= (self == .hangsAtStart ? 1 : 6)
                    ? nil : "a broken image is \(isReady ? "ready" : "not ready") after \(attempts) starts"
            }
            guard isReady, world.hosted.isCalm else { return "host \(host) does not get ready" }
            if self != .failover, world.checker.identifies.count != identifies + 1 {
                return "the trial has taken \(world.checker.identifies.count - identifies) identifies"
            }
        }
        return ViewChecker.checkRest(world, size: nil)
    }

    private func disturb(_ world: inout ProductWorld, _ host: Int) -> String? {
        guard [.passingFault, .newCoordinator, .failover].contains(self) else { return nil }
        world.run(seconds: self == .passingFault ? 60 : 15)
        guard self != .passingFault else {
            world.hosted.execs[host].code = nil
            return nil
        }
        guard let trial = world.hosted.programs.first(where: { $0.at.host == host }), trial.program.isStandby,
            let holder = world.hosted.programs.first(where: { $1.served.contains(trial.program.numbers[0]) })
        else { return "no trial has started" }
        if self == .failover {
            world.endProgram(holder.at)
            world.run(seconds: 120, until: \.hosted.isCalm)
            return world.hosted[trial.at] == nil ? nil : "a trial has taken over"
        }
        guard let coordinator = world.coordinator else { return "there is no coordinator" }
        world.killNode(coordinator)
        world.run(seconds: 3)
        world.startNode(coordinator)
        // A standby that no action asks for ends after 30 s.
        world.run(seconds: 42)
        return world.hosted[trial.at] == nil ? "a new coordinator has ended the trial" : nil
    }
}

extension ProductWorld {
    /// - Returns: whether the host has been ready for 15 s, as the shipped files require, within 400 s.
    fileprivate mutating func awaitReadiness(of host: Int) -> Bool {
        var unreadyAt = now
        run(seconds: 400) { world in
            if world.hosted.execs[host].host?.readiness != .ready { unreadyAt = world.now }
            return world.now - unreadyAt >= 15
        }
        return now - unreadyAt >= 15
    }
}
