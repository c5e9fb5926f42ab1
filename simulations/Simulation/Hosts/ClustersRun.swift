import GossipCore
import Membership
import Operations
import Sharding

/// Draws an installation under `exec --processes auto`, and two rounds of a fault, an action, or both at once.
struct ClustersRun {
    private var world: ProductWorld
    private var view = ViewChecker()
    /// nil if the hosts differ in `--shards`, or the mesh grants only single shards.
    private var size: Int?
    private let grantsClusters: Bool
    private var faults: [HostFault] = []
    /// The guilds of each.
    private var victims: [Set<Int>] = []
    /// The guilds that a fault of this round has touched, and when a healthy program must have started for them.
    private var deadlines: [Int: Double] = [:]
    /// Whether an action of this round stops programs without standbys.
    private var stopsPrograms = false

    private static let turn = 6.5
    private static let guilds = 0..<SimulatedDiscord.guilds

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        var run = ClustersRun(seed: seed, sink: sink)
        // Until an adapter is known, the programs start one after the other.
        run.settle(by: run.world.now + 150)
        for _ in 0..<2 where run.world.checker.violation == nil { run.playRound() }
        run.world.facts.count("seconds", Int(run.world.now))
        return run.world.outcome(seed: seed)
    }

    private init(seed: UInt64, sink: ((String) -> Void)?) {
        var random = SeededGenerator(seed: ~seed)
        func draw(_ choices: Int...) -> Int { choices[random.below(choices.count)] }
        let (hosts, size, variety) = (
            draw(1, 2, 3, 3, 3, 4), draw(1, 1, 2, 4, 4, draw(3, 16)), random.below(12)
        )
        let shards = size == 16 ? draw(16, 32) : size * draw(1, 2, 3, 3) + draw(0, 0, size / 2)
        world = ProductWorld(
            seed: seed, hosts: hosts, shards: shards, buckets: size == 16 ? 16 : draw(1, 2, 16),
            level: variety == 0 ? FeatureLevel(3) : .current, asksWitness: variety > 6)
        (self.size, world.sink) = (variety < 2 && size > 1 ? nil : size, sink)
        grantsClusters = variety > 0
        let (isNamed, fleet) = (draw(0, 1) == 1, draw(0, 1) == 1 ? "asia" : nil)
        world.hosted.execs = (0..<hosts).map {
            SimulatedExec(
                name: "host-\($0)", shards: variety == 1 && $0 == 0 ? (size + 1) / 2 : size, isNamed: isNamed,
                fleet: fleet)
        }
        (world.hosted.hasShortLeases, world.hosted.usesArgus) = (
            variety > 0 && draw(0, 1) == 1, fleet != nil && draw(0, 1) == 1
        )
        world.hosted.code = GatedProgram.Code(
            startSpan: UInt64(draw(1_500, 1_500, 8_000, 25_000)), loadSpan: UInt64(draw(0, 2_000, 10_000)),
            stopSpan: UInt64(draw(0, 2_000, 60_000)), lagMax: draw(200, 500, 2_000), hasSteps: variety != 2,
            hookSpan: UInt64(draw(0, 300)), workSpan: UInt64(draw(0, 0, 20_000)))
        world.hosted.discord.hasReactions = world.hosted.code.hasSteps
        world.note(
            "seeds with \(hosts) hosts",
            "\(shards) shards in \(world.buckets) buckets, \(size) each, short \(world.hosted.hasShortLeases), named \(isNamed), Argus \(world.hosted.usesArgus), \(world.hosted.code)"
        )
        if variety > 6 { world.note("seeds with a witness") }
        if variety < 2 { world.note(variety == 0 ? "seeds with single shards" : "seeds with mixed sizes") }
        world.run(seconds: 20)
        for host in 0..<hosts { world.startExec(host) }
    }

    private var shards: Int {
        world.record?.size?.shards ?? world.hosted.programs.map(\.program.count).max() ?? world.shards
    }

    private func darkness(_ guild: Int) -> Double {
        world.hosted.discord.darkness(of: guild, at: world.milliseconds)
    }

    /// How long programs need from their start until these guilds get answers.
    private func startSpan(for guilds: some Sequence<Int>) -> Double {
        let count = shards
        let queues = Dictionary(grouping: Set(guilds.map { $0 % count })) { $0 % world.buckets }
        // docs/internals/identifies.md, Crash loops
        let starts = queues.values.joined().map { world.hosted.starts[$0] ?? 0 }.max() ?? 0
        let backOff = starts < 5 ? 0 : (5..<starts).reduce(10.0) { pause, _ in pause * 1.2 }
        return backOff + Double((world.hosted.code.startSpan ?? 0) + SimulatedDiscord.deadline) / 1_000 + Self
            .turn
            * Double(queues.values.map(\.count).max() ?? 0)
    }

    private mutating func fail(_ text: String) { world.checker.fail(text, world.now) }

    // MARK: Rounds

    private mutating func playRound() {
        // A minute of being up ends a row of failures.
        if !deadlines.isEmpty { pass(seconds: 45) }
        (faults, victims, deadlines, stopsPrograms) = ([], [], [:], false)
        let (first, kinds) = (world.hosted.discord.events.count, HostFault.Kind.allCases)
        let fault = kinds[world.random.below(kinds.count)]
        world.hosted.discord.allow(
            doubled: fault == .partition && world.mesh.options.settings.shardTerms.asksWitness
                ? world.hosted.code.doubledInTakeover + world.hosted.code.lagMax / 1_000 : 0)
        switch world.random.below(8) {
        case 0..<4:
            strike(fault)
            awaitRepairs(holdsDeadlines: grantsClusters)
        case 4:
            strike(.brokenCluster)
            pass(seconds: 45)
            strike([.crash, .execKilled][world.random.below(2)])
            awaitRepairs(holdsDeadlines: grantsClusters)
        case 5: operate(meeting: nil)
        default: operate(meeting: fault)
        }
        settle(by: max(deadlines.values.max() ?? 0, world.now) + 85)
        checkMessages(from: first)
    }

    private mutating func strike(_ kind: HostFault.Kind) {
        let programs = world.hosted.programs
        guard let fault = HostFault(kind, in: &world) else { return }
        faults.append(fault)
        victims.append([])
        noteVictims(among: programs)
    }

    private mutating func noteVictims(among programs: [(at: HostedBot.Address, program: GatedProgram)]) {
        for (index, fault) in faults.enumerated() where !fault.isRepaired {
            victims[index].formUnion(fault.victims(among: programs, world))
            let deadline = fault.deadline(in: world)
            for guild in victims[index] {
                deadlines[guild] = max(deadlines[guild] ?? 0, deadline)
            }
        }
    }

    private mutating func step() {
        if Int(world.now * 2).isMultiple(of: 20) {
            for host in world.hosts.indices where world.mesh.hosts[host].isUp {
                world.mesh.request(at: host) { .look($0, nil) }
            }
        }
        world.run(seconds: ProductWorld.step)
        noteVictims(among: world.hosted.programs)
        for index in faults.indices { faults[index].repairIfDue(&world) }
        // After a fault, a live resize may have to go stepwise.
        if !faults.isEmpty, world.record?.isResizingStepwise == true { stopsPrograms = true }
        let mustAlarm = stopsPrograms || !grantsClusters ? [] : Set(deadlines.keys)
        if let lie = view.observe(
            world, mustAlarm: mustAlarm,
            hasFault: faults.contains { world.now <= $0.endsAt + ProductWorld.step }
                || stopsPrograms && world.record?.formerShards != nil
        ) {
            fail(lie)
        }
    }

    private mutating func pass(seconds: Double, until isReached: (inout ClustersRun) -> Bool = { _ in false })
    {
        let end = world.now + seconds
        while world.now < end, world.checker.violation == nil {
            step()
            if isReached(&self) { return }
        }
    }

    private mutating func awaitRepairs(holdsDeadlines: Bool) {
        pass(seconds: 900) { run in
            let (span, now) = (run.startSpan(for: run.deadlines.keys), run.world.now)
            if holdsDeadlines,
                let late = Self.guilds.first(where: {
                    run.darkness($0) > 0 && now > (run.deadlines[$0] ?? .infinity) + span
                })
            {
                run.fail(
                    "INV-16: guild \(late) has been dark for \(run.darkness(late)) s after \(run.faults.map(\.kind).map { "\($0)" })"
                )
            }
            return run.faults.allSatisfy(\.isRepaired) && (run.world.hosted.isCalm || !holdsDeadlines)
        }
    }

    private var isAtRest: Bool {
        world.hosted.isCalm && world.reachableGuilds.count == Self.guilds.count
            && world.record?.formerShards == nil && world.coordinator != nil
    }

    private mutating func settle(by deadline: Double) {
        var restlessAt = world.now
        let end = deadline + startSpan(for: Self.guilds) + Double(world.hosted.code.loadSpan) / 1_000
        pass(seconds: 2_000) { run in
            if !run.isAtRest { restlessAt = run.world.now }
            if restlessAt > end { run.fail("INV-16: the programs do not come to rest") }
            return run.world.now - restlessAt > TruthRecord.tolerance + 3
        }
        if let lie = ViewChecker.checkRest(world, size: size) { fail(lie) }
    }

    /// A guild that no fault has touched loses no message. Its answers are late only while its lease cannot be renewed.
    private mutating func checkMessages(from first: Int) {
        let mayBeLate = faults.contains { $0.disturbsNodes || $0.kind == .execPaused }
        for (event, handledAt) in world.hosted.discord.events[first...]
        where !stopsPrograms && deadlines[event.guild] == nil
            && world.milliseconds - event.at > SimulatedDiscord.deadline
        {
            guard handledAt.map({ !mayBeLate && $0 - event.at > SimulatedDiscord.deadline }) ?? true else {
                continue
            }
            return fail(
                "INV-18: guild \(event.guild) was not touched, and its message from \(event.at) ms is \(handledAt == nil ? "lost" : "late")"
            )
        }
    }
}

// The commands of an operator.
extension ClustersRun {
    private mutating func drawGoal() -> Rollout.Goal {
        let (name, shards) = (ProductWorld.applicationName, shards)
        let canGrow = 2 * shards <= SimulatedDiscord.guilds
        switch world.random.below(8) {
        case 0 where world.hosts.count > 1: return .evacuate
        case 1: return .rebalance(application: name)
        case 2 where canGrow, 3 where canGrow: return .resize(application: name, shards: 2 * shards, .live)
        case 4 where canGrow: return .resize(application: name, shards: 2 * shards, .stepwise)
        case 6 where grantsClusters && world.hosted.code.hasSteps && shards < SimulatedDiscord.guilds:
            let step = 1 + world.random.below(min(shards, SimulatedDiscord.guilds - shards))
            return .resize(application: name, shards: shards + step, .live)
        case 5 where shards.isMultiple(of: 2):
            return .resize(application: name, shards: shards / 2, .stepwise)
        default: return .restart(application: name, shard: nil)
        }
    }

    /// - Parameter fault: strikes just before the command, or while it runs.
    private mutating func operate(meeting fault: HostFault.Kind?) {
        let (goal, host, began) = (drawGoal(), world.random.below(world.hosts.count), world.milliseconds)
        var pending = fault.map { (kind: $0, at: world.now + Double(world.random.below(80)) / 2) }
        func strikeIfDue(_ run: inout ClustersRun) {
            if run.world.now >= pending?.at ?? .infinity, let kind = pending.take()?.kind { run.strike(kind) }
        }
        pass(seconds: 5) {
            strikeIfDue(&$0); return false
        }
        if case .resize(_, _, .stepwise) = goal { stopsPrograms = true }
        if begin(goal, at: host) {
            pass(seconds: 3_000) {
                strikeIfDue(&$0); return !$0.world.operations[host].hasAction
            }
            if let rollout = world.operations[host].rollout { check(rollout, at: host, began: began) }
        }
        if world.mesh.hosts[host].isUp { world.mesh.input(.undrain, to: host) }
        pass(seconds: 3_000) { run in
            strikeIfDue(&run)
            let bound =
                2 * (run.startSpan(for: Self.guilds) + 10)
                + min(Double(run.world.hosted.code.stopSpan) / 1_000, 30)
            if run.faults.isEmpty, let late = Self.guilds.first(where: { run.darkness($0) > bound }) {
                run.fail("INV-18: the \(goal.kind) has left guild \(late) dark for \(bound) s")
            }
            return run.world.coordinator != nil && run.world.record?.formerShards == nil
        }
        awaitRepairs(holdsDeadlines: false)
    }

    private mutating func begin(_ goal: Rollout.Goal, at host: Int) -> Bool {
        guard let assessment = world.mesh.assessment(host) else { return false }
        world.sink?("\(world.now) at host \(host): \(goal)")
        do {
            world.operations[host].begin(
                try Rollout(goal, Rollout.Options(), assessment, at: world.mesh.monotonic(at: host)))
            return true
        } catch {
            world.note("\(goal.kind) refused", error.reason)
            if faults.isEmpty {
                fail("INV-18: the \(goal.kind) is refused without a fault: \(error.reason)")
            }
            return false
        }
    }

    private mutating func check(_ rollout: Rollout, at host: Int, began: UInt64) {
        let (kind, serving) = (
            rollout.goal.kind,
            world.hosted.programs.filter {
                !$1.served.isEmpty && $1.isOpen(at: world.mesh.monotonic(at: $0.host))
                    && world.hosts[$0.host].reachesMajority
            }
        )
        world.note("\(kind) \(rollout.state)", "\(rollout.steps) \(rollout.message)")
        guard rollout.state == .done else {
            if faults.isEmpty || rollout.state == .running {
                fail("INV-18: the \(kind) fails without a fault: \(rollout.message)")
            }
            return
        }
        let reachable = world.reachableGuilds
        if rollout.done > 0,
            let dark = Self.guilds.first(where: {
                darkness($0) > TruthRecord.tolerance && !reachable.contains($0)
            })
        {
            fail("INV-18: the \(kind) succeeds while guild \(dark) is dark")
        } else if kind == .restart, serving.contains(where: { $0.program.startedAt < began }) {
            fail("INV-18: the restart succeeds while a former program answers")
        } else if kind == .evacuation, serving.contains(where: { $0.at.host == host }) {
            fail("INV-18: the evacuation succeeds while a program answers at its host")
        }
    }
}
