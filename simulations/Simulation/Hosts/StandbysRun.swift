import GossipCore
import Membership
import Operations
import Sharding

/// INV-19: an operator restarts, evacuates, rebalances and grows, twice in a row, and something dies halfway.
enum StandbysRun {
    enum Fault: CaseIterable {
        case none
        /// Its members take longer than the action's timeout.
        case slowVersion
        case brokenVersion
        case standbyDies
        case coordinatorDiesEarly
        case coordinatorDiesAtSwitch
        case holderDiesEarly
        case holderDiesAtSwitch
        case standbyDiesAtSwitch
        case holderHostDies
        case holderDiesWhenAsked
        case standbyDiesAsItBegins
        case standbyDiesWhileRestoring
        case standbyHangsWhileRestoring
        case coordinatorDiesWhileRestoring

        /// Whether a program dies that has the right to events. Then those are lost, as in any crash.
        var costsEvents: Bool {
            [
                .holderDiesEarly, .holderDiesAtSwitch, .standbyDiesAtSwitch, .holderHostDies,
                .holderDiesWhenAsked, .standbyDiesAsItBegins,
            ].contains(self)
        }
    }

    enum Move: CaseIterable {
        case restart, evacuation, doubling
        /// To a number that is no multiple.
        case growth

        var resizes: Bool { self == .doubling || self == .growth }
    }

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let (fault, move) = (Fault.allCases[Int(seed % 15)], Move.allCases[Int(seed / 15 % 4)])
        var random = SeededGenerator(seed: ~seed)
        var world = ProductWorld(seed: seed, hosts: 3, shards: [3, 6][random.below(2)], buckets: 2)
        let size = [1, 2, 4][random.below(3)]
        world.hosted.execs = (0..<3).map { SimulatedExec(name: "host-\($0)", shards: size) }
        (world.hosted.hasShortLeases, world.sink) = (random.below(2) == 0, sink)
        (world.hosted.code.hookSpan, world.hosted.code.workSpan, world.hosted.discord.hasReactions) = (
            300, 20_000, true
        )
        world.note("\(fault)", "\(move)")
        world.run(seconds: 20)
        for host in 0..<3 { world.startExec(host) }
        world.settle()
        for _ in 0..<2 where world.checker.violation == nil {
            let first = world.hosted.discord.events.count
            world.perform(move, with: fault)
            world.settle()
            if !fault.costsEvents {
                world.checkEvents(
                    from: first,
                    arePrompt: !"\(fault)".hasPrefix("coordinator") && fault != .standbyHangsWhileRestoring)
            }
        }
        return world.outcome(seed: seed)
    }
}

extension ProductWorld {
    private var programs: [GatedProgram] { hosted.programs.map(\.program) }

    private mutating func fail(_ text: String) { checker.fail(text, now) }

    /// - Returns: whether the condition came true.
    private mutating func reaches(within seconds: Double, _ isReached: (ProductWorld) -> Bool) -> Bool {
        run(seconds: seconds, until: isReached)
        return isReached(self)
    }

    fileprivate mutating func settle() {
        if !reaches(within: 900, \.hosted.isCalm) { fail("INV-19: the programs do not come to rest") }
        run(seconds: 15)
    }

    mutating func checkEvents(from first: Int, arePrompt: Bool) {
        for (event, handledAt) in hosted.discord.events[first...] where milliseconds - event.at > 3_000 {
            guard let handledAt else {
                return fail("INV-19: an event of guild \(event.guild) from \(event.at) ms has no handler")
            }
            if arePrompt, handledAt - event.at > 3_000 {
                return fail("INV-19: an event from \(event.at) ms has waited for over 3 s")
            }
        }
        if facts.counts["handlers cut short"] != nil { fail("INV-19: a handler could not finish") }
        facts.count("events", hosted.discord.events.count - first)
    }

    fileprivate mutating func perform(_ move: StandbysRun.Move, with fault: StandbysRun.Fault) {
        let busy = hosted.programs.map(\.at.host)
        let leader =
            busy.first { $0 != coordinator } ?? (move == .evacuation ? busy[0] : (busy[0] + 1) % 3)
        let former = programs.first?.count ?? 0
        let (name, began, shards) = (
            ProductWorld.applicationName, milliseconds,
            move == .growth ? former + 1 + random.below(2) : former * 2
        )
        (hosted.code.loadSpan, hosted.code.life) = (
            fault == .slowVersion ? 250_000 : UInt64(random.below(8_000)), nil
        )
        if fault == .brokenVersion {
            (hosted.code.loadSpan, hosted.code.life) = (20_000, UInt64(600 + random.below(15_000)))
        }
        let goal: Rollout.Goal =
            switch move {
            case .restart: .restart(application: name, shard: nil)
            case .evacuation: .evacuate
            case .doubling, .growth: .resize(application: name, shards: shards, .live)
            }
        begin(goal, at: leader)
        if fault == .brokenVersion, move == .restart {
            // Across the moment at which the first process is chosen.
            run(seconds: 4)
            hosted.reconnectsUntil = milliseconds + 10_000
        }
        inject(fault)
        var rollout = result(at: leader)
        let mayFail =
            fault.costsEvents || rollout == nil
            || [.brokenVersion, .standbyDies, .standbyDiesWhileRestoring, .standbyHangsWhileRestoring]
                .contains(fault)
        if rollout?.state != .done, !mayFail {
            fail("INV-19: the \(move) ends with \"\(rollout?.message ?? "")\"")
        }
        if fault == .brokenVersion, !move.resizes, rollout?.message.contains("standby") != true {
            fail("INV-19: a broken version is not reported: \"\(rollout?.message ?? "")\"")
        }
        if fault == .brokenVersion { run(seconds: 60) }
        hosted.code.life = nil
        if move.resizes, rollout?.state == .done {
            let isDone = reaches(within: 3_000) { world in
                world.hosted.isCalm && world.programs.allSatisfy { $0.count == shards }
                    && world.record?.formerShards == nil
            }
            if !isDone { fail("INV-19: the resize does not end") }
            if fault == .none || fault == .slowVersion, !isBalanced {
                fail("INV-19: the resize leaves \(loads)")
            }
        } else if move == .restart, rollout?.state == .done, !fault.costsEvents,
            programs.contains(where: { $0.startedAt < began && !$0.served.isEmpty })
        {
            fail("INV-19: a program has not restarted")
        } else if move == .evacuation {
            let isEmpty = !hosted.programs.contains { $0.at.host == leader && !$0.program.served.isEmpty }
            if rollout?.state == .done, !isEmpty { fail("INV-19: a shard still runs at the evacuated host") }
            mesh.input(.undrain, to: leader)
            settle()
            begin(.rebalance(application: name), at: leader)
            rollout = result(at: leader)
            if rollout?.state != .done || !isBalanced {
                fail("INV-19: the rebalance leaves \(loads) with \"\(rollout?.message ?? "")\"")
            }
        }
    }

    /// The shards of each host.
    private var loads: [Int] {
        (0..<3).map { host in
            hosted.execs[host].programs.reduce(0) { $0 + $1.program.served.count }
        }
    }

    private var isBalanced: Bool {
        (loads.max() ?? 0) - (loads.min() ?? 0) <= programs.map(\.served.count).max() ?? 0
    }

    private mutating func begin(_ goal: Rollout.Goal, at host: Int) {
        for _ in 0..<3 {
            mesh.request(at: host) { .look($0, nil) }
            run(seconds: 1)
        }
        guard let assessment = mesh.assessment(host) else { return }
        do {
            let clock = mesh.monotonic(at: host)
            operations[host].begin(try Rollout(goal, Rollout.Options(), assessment, at: clock))
        } catch {
            fail("INV-19: the \(goal.kind) is refused: \(error.reason)")
        }
    }

    /// - Returns: nil if the node has restarted, which ends its action.
    private mutating func result(at host: Int) -> Rollout? {
        run(seconds: 6_000) { $0.operations[host].rollout?.state != .running }
        let rollout = operations[host].rollout
        if let rollout {
            note("\(rollout.goal.kind) \(rollout.state)", "\(rollout.steps) \(rollout.message)")
        }
        return rollout
    }

    private mutating func inject(_ fault: StandbysRun.Fault) {
        let standby = { (world: ProductWorld) in world.hosted.programs.first { $0.program.isStandby }?.at }
        guard reaches(within: 60, { standby($0) != nil }), let address = standby(self) else {
            return fail("INV-19: no standby starts")
        }
        let holder = hosted.programs.first { !$0.program.served.isEmpty }?.at ?? address
        run(seconds: Double(random.below(3)))
        switch fault {
        case .none, .slowVersion, .brokenVersion: return
        case .standbyDies: return endProgram(address)
        case .holderDiesEarly: return endProgram(holder)
        case .holderHostDies:
            cutPower(of: holder.host)
            run(seconds: 100)
            return powerOn(holder.host)
        case .coordinatorDiesEarly: if let coordinator { killNode(coordinator) }
        case .standbyDiesWhileRestoring: hosted.ambush = (.restoring, { $0.endProgram($1) })
        case .standbyHangsWhileRestoring: hosted.ambush = (.restoring, { $0.hosted[$1]?.isHung = true })
        case .coordinatorDiesWhileRestoring:
            hosted.ambush = (
                .restoring,
                { world, _ in if let coordinator = world.coordinator { world.killNode(coordinator) } }
            )
        case .holderDiesWhenAsked: hosted.ambush = (.asked, { $0.endProgram($1) })
        case .holderDiesAtSwitch: hosted.ambush = (.switched, { $0.endProgram($1) })
        case .standbyDiesAsItBegins: hosted.ambush = (.begun, { $0.endProgram($1) })
        case .standbyDiesAtSwitch:
            hosted.ambush = (
                .switched, { world, _ in if let address = standby(world) { world.endProgram(address) } }
            )
        case .coordinatorDiesAtSwitch:
            hosted.ambush = (
                .switched,
                { world, _ in
                    world.mesh.run(for: .milliseconds(world.random.below(30)))
                    if let coordinator = world.coordinator { world.killNode(coordinator) }
                }
            )
        }
        run(seconds: 300) { $0.hosted.ambush == nil }
        run(seconds: 2)
        for host in 0..<3 where !mesh.hosts[host].isUp { startNode(host) }
    }
}
