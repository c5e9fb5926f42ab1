import GossipCore
import Membership
import Operations
import Sharding

/// INV-19: an operator restarts, evacuates, rebalances and doubles, twice in a row, and something dies halfway.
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

        /// Whether a program dies that has the right to events. Then those are lost, as in any crash.
        var costsEvents: Bool {
            [.holderDiesEarly, .holderDiesAtSwitch, .standbyDiesAtSwitch, .holderHostDies].contains(self)
        }
    }

    enum Move: CaseIterable { case restart, evacuation, doubling }

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let (fault, move) = (Fault.allCases[Int(seed % 10)], Move.allCases[Int(seed / 10 % 3)])
        var random = SeededGenerator(seed: ~seed)
        var world = ExecWorld(
            seed: seed, hosts: 3, shards: [3, 6][random.below(2)], shardsEach: [1, 2, 4][random.below(3)],
            isShort: random.below(2) == 0)
        world.product.sink = sink
        world.note("\(fault)", "\(move)")
        world.product.run(seconds: 20)
        world.settle()
        for _ in 0..<2 where world.violation == nil {
            let first = world.events.count
            world.perform(move, with: fault)
            world.settle()
            if !fault.costsEvents {
                world.checkEvents(from: first, arePrompt: !"\(fault)".hasPrefix("coordinator"))
            }
        }
        return world.product.outcome(seed: seed)
    }
}

extension ExecWorld {
    fileprivate mutating func settle() {
        if !run(seconds: 900, until: \.isCalm) { fail("INV-19: the programs do not come to rest") }
        run(seconds: 15)
    }

    fileprivate mutating func checkEvents(from first: Int, arePrompt: Bool) {
        for (event, handledAt) in events[first...] where now - event.at > 3_000 {
            guard let handledAt else {
                return fail("INV-19: an event of guild \(event.guild) from \(event.at) ms has no handler")
            }
            if arePrompt, handledAt - event.at > 3_000 {
                return fail("INV-19: an event from \(event.at) ms has waited for over 3 s")
            }
        }
        product.facts.count("events", events.count - first)
    }

    fileprivate mutating func perform(_ move: StandbysRun.Move, with fault: StandbysRun.Fault) {
        let busy = places.filter { $0.program != nil }.map(\.host)
        let leader =
            busy.first { $0 != product.coordinator } ?? (move == .evacuation ? busy[0] : (busy[0] + 1) % 3)
        let (name, began, shards) = (ProductWorld.applicationName, now, (programs.first?.count ?? 0) * 2)
        code = (fault == .slowVersion ? 250_000 : UInt64(product.random.below(8_000)), nil)
        if fault == .brokenVersion { code = (20_000, UInt64(product.random.below(15_000))) }
        let goal: Rollout.Goal =
            switch move {
            case .restart: .restart(application: name, shard: nil)
            case .evacuation: .evacuate
            case .doubling: .resize(application: name, shards: shards, .live)
            }
        begin(goal, at: leader)
        if fault == .brokenVersion, move == .restart {
            // Across the moment at which the first process is chosen.
            run(seconds: 4)
            reconnectsUntil = now + 10_000
        }
        inject(fault)
        var rollout = result(at: leader)
        let mayFail = fault.costsEvents || rollout == nil || [.brokenVersion, .standbyDies].contains(fault)
        if rollout?.state != .done, !mayFail {
            fail("INV-19: the \(move) ends with \"\(rollout?.message ?? "")\"")
        }
        if fault == .brokenVersion, move != .doubling, rollout?.message.contains("standby") != true {
            fail("INV-19: a broken version is not reported: \"\(rollout?.message ?? "")\"")
        }
        if fault == .brokenVersion { run(seconds: 60) }
        code.life = nil
        for host in darkHosts { product.startNode(host) }
        darkHosts = []
        if move == .doubling, rollout?.state == .done {
            let isDone = run(seconds: 3_000) { world in
                world.isCalm && world.programs.allSatisfy { $0.count == shards }
                    && world.product.record?.formerShards == nil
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
            let isEmpty = !places.contains { $0.host == leader && $0.program?.served.isEmpty == false }
            if rollout?.state == .done, !isEmpty { fail("INV-19: a shard still runs at the evacuated host") }
            product.mesh.input(.undrain, to: leader)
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
            places.filter { $0.host == host }.reduce(0) { $0 + ($1.program?.served.count ?? 0) }
        }
    }

    private var isBalanced: Bool {
        (loads.max() ?? 0) - (loads.min() ?? 0) <= programs.map(\.served.count).max() ?? 0
    }

    private mutating func begin(_ goal: Rollout.Goal, at host: Int) {
        for _ in 0..<3 {
            product.mesh.request(at: host) { .look($0, nil) }
            run(seconds: 1)
        }
        guard let assessment = product.mesh.assessment(host) else { return }
        do {
            let clock = product.mesh.monotonic(at: host)
            product.operations[host].begin(try Rollout(goal, Rollout.Options(), assessment, at: clock))
        } catch {
            fail("INV-19: the \(goal.kind) is refused: \(error.reason)")
        }
    }

    /// - Returns: nil if the node has restarted, which ends its action.
    private mutating func result(at host: Int) -> Rollout? {
        run(seconds: 6_000) { $0.product.operations[host].rollout?.state != .running }
        let rollout = product.operations[host].rollout
        if let rollout {
            note("\(rollout.goal.kind) \(rollout.state)", "\(rollout.steps) \(rollout.message)")
        }
        return rollout
    }

    private mutating func inject(_ fault: StandbysRun.Fault) {
        let standby = { (world: ExecWorld) in world.places.firstIndex { $0.program?.isStandby == true } }
        guard run(seconds: 60, until: { standby($0) != nil }), let place = standby(self) else {
            return fail("INV-19: no standby starts")
        }
        let holder = places.firstIndex { $0.program?.served.isEmpty == false } ?? place
        run(seconds: UInt64(product.random.below(3)))
        switch fault {
        case .none, .slowVersion, .brokenVersion: return
        case .standbyDies: return kill(place)
        case .holderDiesEarly: return kill(holder)
        case .holderHostDies:
            cutPower(of: places[holder].host)
            run(seconds: 100)
            for host in darkHosts { product.startNode(host) }
            return darkHosts = []
        case .coordinatorDiesEarly: product.coordinator.map { product.killNode($0) }
        case .holderDiesAtSwitch: onSwitch = { world, place in world.kill(place) }
        case .standbyDiesAtSwitch: onSwitch = { world, _ in standby(world).map { world.kill($0) } }
        case .coordinatorDiesAtSwitch:
            onSwitch = { world, _ in
                world.product.mesh.run(for: .milliseconds(world.product.random.below(30)))
                world.product.coordinator.map { world.product.killNode($0) }
            }
        }
        run(seconds: 300) { $0.onSwitch == nil }
        run(seconds: 2)
        for host in 0..<3 where !product.mesh.hosts[host].isUp { product.startNode(host) }
    }
}
