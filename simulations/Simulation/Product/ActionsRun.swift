import GossipCore
import Membership
import Operations
import Sharding

/// Draws an installation from a seed, and twice an accident and two commands of operators that overlap (INV-18).
enum ActionsRun {
    enum Accident: CaseIterable {
        case hostCrash, fullDisk, restoredDisk, lostDisk, brokenCode
    }

    static func run(seed: UInt64, in geography: Geography? = nil, sink: ((String) -> Void)?) -> ShardOutcome {
        var world = install(seed: seed, in: geography, sink: sink)
        if geography != nil {
            _ = world.beginRegionalFault(
                among: [.regionCrash, .regionCutOff, .regionOneWay, .link], isHarmless: true)
            world.run(seconds: TruthRecord.tolerance + Double(world.random.below(40)))
        }
        for _ in 0..<2 where world.checker.violation == nil && world.newCodeCrashesAfter == nil {
            if geography == nil, world.random.below(2) == 0 { world.meetAccident() }
            world.operate()
        }
        world.facts.count("seconds", Int(world.now))
        return world.outcome(seed: seed)
    }

    private static func install(seed: UInt64, in geography: Geography?, sink: ((String) -> Void)?)
        -> ProductWorld
    {
        var random = SeededGenerator(seed: ~seed)
        func draw(_ choices: Int...) -> Int { choices[random.below(choices.count)] }
        let hosts = geography?.sites.count ?? draw(1, 2, 2, 3, 3, 3, 3, 4, 4, 5, 5, draw(6, 7))
        let shards = draw(1, 2, 2, 3, 4)
        let identifies = draw(0, 0, 0, 1) == 1 ? 20 + 2 * shards + random.below(16) : nil
        var world = ProductWorld(
            seed: seed, hosts: hosts, shards: shards, buckets: draw(1, 2, shards), identifies: identifies,
            geography: geography)
        world.sink = sink
        let program = [nil, .exec, .exec, .package][random.below(4)] as GatewayBot.Program.Kind?
        let (size, spares) = (program == nil ? 1 : draw(1, 1, 2, 3), draw(0, 1, 1, 2, shards + 1))
        let isNamed = draw(0, 1) == 1
        world.note(
            "seeds with \(hosts) hosts",
            "and \(shards) shards in \(world.buckets) buckets, \(spares) spares, names \(isNamed)")
        world.note("seeds with \(program.map { "\($0)" } ?? "plain") bots", "of \(size) shards")
        if let identifies { world.note("seeds with few identifies", "\(identifies)") }
        if let geography { world.note("seeds with regions", "\(geography)") }
        world.run(seconds: geography == nil ? 8 : 30)
        var host = random.below(hosts)
        while world.bots.count < shards + spares {
            let places = min(draw(size, size, 1), shards + spares - world.bots.count)
            world.addProcess(at: host, shards: places, isNamed: isNamed, program: program)
            host = (host + draw(0, 1, 1, 1)) % hosts
        }
        world.run(seconds: 120) { $0.checker.isAllServed }
        for host in 0..<hosts { world.backUp(host) }
        world.run(seconds: 3)
        return world
    }
}

extension ProductWorld {
    private var runningHosts: [Int] { hosts.indices.filter { hosts[$0].state == .up } }

    /// An accident that the mesh survives. The nodes get the time of INV-17 to learn of it.
    fileprivate mutating func meetAccident() {
        let accident = ActionsRun.Accident.allCases[random.below(ActionsRun.Accident.allCases.count)]
        guard let host = runningHosts.randomElement(using: &random) else { return }
        if accident == .brokenCode {
            newCodeCrashesAfter = Double(1 + random.below(40))
            return note("\(accident)", "after \(newCodeCrashesAfter ?? 0) s")
        }
        let staying = voters.filter {
            $0 != host && hosts[$0].votes && mesh.picture($0)?.status.isDrained == false
        }
        guard staying.count * 2 > mesh.hosts[host].voting.voters.count else { return }
        note("\(accident)", "host \(host)")
        switch accident {
        case .hostCrash: crashHost(host)
        case .fullDisk:
            fillDisk(host)
            // The agent probes an idle disk.
            mesh.input(.diskError("database or disk is full"), to: host)
        case .restoredDisk: restore(host)
        case .lostDisk:
            killNode(host)
            mesh.perform(.loseIdentity(host))
            operations[host] = NodeOperations()
            startNode(host)
            backUp(host)
        case .brokenCode: break
        }
        run(seconds: TruthRecord.tolerance + Double(random.below(20)))
    }

    /// Two operators give a command each, within some seconds.
    fileprivate mutating func operate() {
        guard let size = record?.size?.shards else { return }
        // A second restart would bring broken code to a further shard, as its operator asks.
        var commands = (0..<(newCodeCrashesAfter == nil ? 2 : 1)).compactMap { index in
            runningHosts.randomElement(using: &random).map { host in
                let delay = index == 0 ? 0 : [0, 0, 0.5, 2, 4, 12, 20][random.below(7)]
                return OperatorCommand(drawGoal(size: size), at: host, startsAt: now + delay)
            }
        }
        forgetTheDead()
        var harm = HarmChecker(self, shardsMax: 2 * size)
        var spread = CrashSpread()
        var busyAt = now
        while checker.violation == nil, !runningHosts.isEmpty, now - busyAt < 12 {
            run(seconds: Self.step)
            var violation = harm.observe(self) ?? spread.observe(self)
            for index in commands.indices { violation = violation ?? commands[index].step(&self) }
            if !commands.allSatisfy(\.isOver) || !harm.isCalm(self) { busyAt = now }
            if now - commands[0].startsAt > 900 { violation = "the actions do not end" }
            if let violation { checker.fail("INV-18: \(violation)", now) }
        }
    }

    private mutating func drawGoal(size: Int) -> Rollout.Goal {
        let name = Self.applicationName
        if newCodeCrashesAfter != nil { return .restart(application: name, shard: nil) }
        switch random.below(12) {
        case 0...3: return .evacuate
        case 4, 5: return .drain
        case 6: return .leave
        case 7, 8: return .restart(application: name, shard: nil)
        case 9, 10: return .restart(application: name, shard: random.below(size))
        default:
            let shrinks = size > 4 || size.isMultiple(of: 2) && random.below(2) == 0
            return .resize(application: name, shards: shrinks ? size / 2 : size * 2, .stepwise)
        }
    }

    private mutating func forgetTheDead() {
        guard random.below(3) == 0, let host = runningHosts.randomElement(using: &random),
            let assessment = mesh.assessment(host), StepCheck(assessment).objectionToForgetting == nil,
            let dead = assessment.picture.members.first(where: { [.dead, .left].contains($0.record.state) })
        else { return }
        note("nodes forgotten", "\(dead.record.name) at host \(host)")
        mesh.request(at: host) { .forget($0, name: dead.record.id.description) }
    }
}

/// Checks that a rolling restart takes no further shard once its new code has crashed.
private struct CrashSpread {
    private var crash: (at: Double, shards: Set<Int>)?
    private var held: Set<Int> = []
    private var formerMessages: [String] = []
    private var crashes = 0
    private var restarts = 0

    mutating func observe(_ world: ProductWorld) -> String? {
        let former = exchange(&held, with: Set(world.bots.compactMap(\.run?.shard.number)))
        let count = world.facts.counts["crashes of new code"] ?? 0
        if count > exchange(&crashes, with: count), crash == nil {
            crash = (world.now, former.subtracting(held))
        }
        // The leader may see the crash within this step.
        let present = world.operations.compactMap(\.rollout?.message)
        let messages = exchange(&formerMessages, with: present) + present
        guard let (crashedAt, shards) = crash else { return nil }
        // A move that has asked a process to stop takes the end of its session for obedience, whatever ended it. So
        // this one crash is excused (docs/internals/invariants.md, "No harm"), and the next one counts again.
        let isAsked = shards.contains { shard in
            messages.contains { $0.hasPrefix("Waiting for the bot of shard \(shard) ") }
        }
        if isAsked, world.now - crashedAt <= 2 { crash = nil }
        let told = world.facts.counts["processes told to restart"] ?? 0
        // A bot hears of an order with its next beat.
        if world.now - crashedAt <= 8 { restarts = told }
        return told > restarts ? "a restart goes on after its new code has crashed" : nil
    }
}
