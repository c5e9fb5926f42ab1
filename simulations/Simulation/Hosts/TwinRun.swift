import GossipCore

/// INV-21: under overlapping faults, no guild is much worse off than at the bot's twin with fixed shards.
struct TwinRun {
    private var world: ProductWorld
    private let plan: TwinPlan
    private let code: GatedProgram.Code
    private var active: [(fault: TwinPlan.Fault, host: Int)] = []

    static func run(_ plan: TwinPlan, seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        var run = TwinRun(plan, seed: seed, sink: sink)
        for round in 0..<plan.rounds where run.world.checker.violation == nil {
            // A minute of being up ends a row of failures.
            run.world.rest(for: round == 0 ? 10 : 55, within: 400)
            run.playRound()
        }
        return run.world.outcome(seed: seed)
    }

    private init(_ plan: TwinPlan, seed: UInt64, sink: ((String) -> Void)?) {
        self.plan = plan
        world = ProductWorld(
            seed: seed, hosts: plan.hosts, shards: plan.shards, buckets: plan.buckets,
            asksWitness: plan.asksWitness)
        world.hosted.execs = (0..<plan.hosts).map {
            SimulatedExec(name: "host-\($0)", shards: plan.shardsEach)
        }
        (world.hosted.hasShortLeases, world.sink) = (plan.hasShortLeases, sink)
        var code = GatedProgram.Code(
            loadSpan: 2_000, stopSpan: UInt64(plan.stopSeconds) * 1_000, resumeSpan: 120_000)
        code.answers = plan.answers
        // The first start is quick, since it is not compared.
        world.hosted.code = code
        code.startSpan = UInt64(plan.startSeconds) * 1_000
        self.code = code
        world.note("seeds with \(plan.faults.count) faults", "\(plan)")
        world.run(seconds: 15)
        world.checker.identifiesMax = plan.identifiesMax
        if plan.isCrowded {
            world.hosted.execs[0] = SimulatedExec(name: "host-0", shards: plan.shardsEach, processesMax: 1)
            world.hosted.execs[1] = SimulatedExec(name: "host-1", shards: 1)
            world.startExec(0)
            world.run(seconds: 10)
        }
        for host in 0..<plan.hosts { world.startExec(host) }
    }

    private mutating func playRound() {
        let (voters, first) = (world.voters, world.hosted.discord.events.count)
        (world.twin, world.hosted.code) = (FixedShards(of: world), code)
        world.hosted.discord.allow(
            doubled: plan.asksWitness ? world.hosted.code.doubledInTakeover * plan.faults.count : 0)
        for second in 0...(plan.faults.map { $0.delay + $0.seconds }.max() ?? 0) {
            for fault in plan.faults where fault.delay == second { strike(fault) }
            while let place = active.firstIndex(where: { $0.fault.delay + $0.fault.seconds == second }) {
                let kind = active.remove(at: place).fault.kind
                world.sink?("\(world.now) repair of \(kind)")
                applyFaults()
            }
            let stopped = active.isEmpty || plan.asksWitness ? [] : world.hostsInDoubt(voters: voters)
            world.twin?.stoppedHosts = stopped
            world.run(seconds: 1)
        }
        world.rest(for: 6, within: 900)
        compare(from: first)
    }

    private mutating func strike(_ fault: TwinPlan.Fault) {
        let (programs, now) = (world.hosted.programs, world.milliseconds)
        let victims = programs.filter { $1.numbers.contains(fault.shard) }
        let victim =
            victims.first { $1.isOpen(at: world.mesh.monotonic(at: $0.host)) && !$1.isStandby }
            ?? victims.first
        let host = victim?.at.host ?? fault.shard % plan.hosts
        world.note("\(fault.kind)", "at host \(host), shard \(fault.shard), for \(fault.seconds) s")
        world.twin?.follow(programs)
        if fault.kind == .crash, let victim {
            world.endProgram(victim.at, code: 1)
            world.twin?.crash(fault.shard, at: now)
        } else if fault.kind == .block, let victim {
            let end = now + UInt64(fault.seconds) * 1_000
            world.hosted[victim.at]?.block(until: end)
            world.twin?.block(fault.shard, until: end)
        }
        active.append((fault, host))
        applyFaults()
    }

    /// Puts the world into the state that the active faults add up to.
    private mutating func applyFaults() {
        let active = active
        func has(_ kind: TwinPlan.Fault.Kind, at host: Int? = nil) -> Bool {
            active.contains { $0.fault.kind == kind && $0.host == host ?? $0.host }
        }
        world.hosted.code = has(.brokenCode) ? GatedProgram.Code(startSpan: nil, life: 1_000) : code
        world.hosted.refusedShards = active.filter { $0.fault.kind == .refusedShard }.map(\.fault.shard)
        let sides = world.hosts.indices.map { has(.networkDown) || has(.hostCut, at: $0) ? UInt8($0 + 1) : 0 }
        if sides != world.hosts.map(\.side) {
            if sides.contains(where: { $0 > 0 }) { world.partition(sides: sides) } else { world.heal() }
        }
        for host in world.hosts.indices {
            world.hosted.execs[host].isUplinkSilent = has(.silentUplink, at: host)
            if has(.diskFull, at: host) { world.fillDisk(host) } else { world.freeDisk(host) }
            if has(.hostOff, at: host) {
                if !world.hosted.execs[host].isPoweredOff { world.cutPower(of: host) }
            } else if has(.nodeKilled, at: host), !world.hosted.execs[host].isPoweredOff {
                if world.mesh.hosts[host].isUp { world.killNode(host) }
            } else {
                world.powerOn(host)
            }
        }
    }

    private mutating func compare(from first: Int) {
        let results = world.twin.take()?.compare(with: world.hosted, at: world.milliseconds) ?? []
        for (shard, (own, fixed, hadHandicap)) in results.enumerated() {
            world.facts.count("dark seconds", own)
            world.facts.count("dark seconds of the twin", fixed)
            let margin = FixedShards.margin * (plan.faults.count + (hadHandicap ? 1 : 0))
            guard own > min(fixed + margin, plan.darkMax) else {
                continue
            }
            world.checker.fail(
                "INV-21: shard \(shard) was dark for \(own) s, and its twin for \(fixed) s, after \(plan.faults.map { "\($0.kind)" })",
                world.now)
        }
        let lost = world.hosted.discord.events[first...].filter {
            $1 == nil && world.milliseconds - $0.at > SimulatedDiscord.deadline
        }
        let most = Dictionary(grouping: lost, by: \.event.guild).values.map(\.count).max() ?? 0
        if most > plan.lostMax ?? .max {
            world.checker.fail("INV-21: a guild has lost \(most) messages", world.now)
        }
    }
}
