import GossipCore
import Membership
import Sharding

/// Draws an installation in two or three regions, and three faults of a region, a link or a host's network. They follow each
/// other closely, so the voters must be spread again soon after each (docs/operating/regions.md).
enum RegionsRun {
    enum Fault: CaseIterable {
        case regionCrash, regionCutOff, regionOneWay, hostOneWay, link, linkOneWay, plannedRestart
    }

    /// How long after a repair the voters may still depend on a region that they need not depend on.
    static let window = 15.0

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let geography = Geography(seed: seed)
        guard !seed.isMultiple(of: 4) else { return ActionsRun.run(seed: seed, in: geography, sink: sink) }
        var world = ProductRun.install(seed: seed, in: geography, sink: sink)
        world.checkSpread()
        for _ in 0..<3 where world.checker.violation == nil {
            let repair = world.beginRegionalFault(among: Fault.allCases)
            world.run(seconds: Double(40 + world.random.below(121)) * ProductWorld.step)
            sink?("\(world.now) repair")
            repair(&world)
            world.run(seconds: window)
            world.checkSpread()
            // Half of the regions that fail do so at once, before the bots are back.
            if world.random.below(2) == 0 { world.testRegionalPromise() }
            world.recover()
        }
        world.facts.count("seconds", Int(world.now))
        return world.outcome(seed: seed)
    }
}

extension ProductWorld {
    /// The regions without which the voters that really vote have no majority.
    var criticalRegions: [String] {
        let voters = voters
        return RegionSpread.critical(
            voters.filter { hosts[$0].votes }.map { mesh.hosts[$0].region }, of: voters.count)
    }

    /// With three regions none is critical, and with two only the main one. A change of voters may be under way.
    fileprivate mutating func checkSpread() {
        let expected = geography?.main.map { [$0] } ?? []
        let regions = voters.map { mesh.hosts[$0].region }
        if RegionSpread.critical(regions, of: regions.count) != expected {
            checker.fail("INV-16: the voters are in \(regions)", now)
        }
    }

    /// Fails a region that the last answer said may fail.
    fileprivate mutating func testRegionalPromise() {
        reader?.dueAt = now
        run(seconds: 20) { $0.reader?.promise?.at == $0.now }
        guard let promise = reader?.promise, promise.at == now,
            let region = promise.regions.randomElement(using: &random),
            let failing = geography?.hosts(in: region)
        else { return }
        note("regional promises tested", region)
        for host in failing { crashHost(host) }
        if !findsCoordinator() {
            checker.fail("INV-17: \(region) may fail, but then nobody coordinates", now)
        }
        for host in failing { startHost(host) }
    }

    /// Draws a fault that this installation can have.
    /// - Parameter isHarmless: whether the majority must outlive it.
    /// - Returns: its repair.
    mutating func beginRegionalFault(among faults: [RegionsRun.Fault], isHarmless: Bool = false) -> (
        inout Self
    ) -> Void {
        let regions = (geography?.names ?? []).shuffled(using: &random)
        let region = regions.first { !isHarmless || !criticalRegions.contains($0) } ?? ""
        let (inside, host) = (geography?.hosts(in: region) ?? [], random.below(hosts.count))
        let possible = faults.filter { regions.count == 3 || $0 != .link && $0 != .linkOneWay }
        let fault = possible[random.below(possible.count)]
        let direction: Direction = random.below(2) == 0 ? .inward : .outward
        switch fault {
        case .regionCrash:
            note("regions crashed", region)
            for host in inside { crashHost(host) }
            return { world in
                for host in inside { world.startHost(host) }
            }
        case .regionCutOff:
            note("regions cut off", region)
            partition(sides: hosts.indices.map { inside.contains($0) ? 1 : 0 })
        case .regionOneWay:
            note("regions cut off one way", "\(region), \(direction)")
            partition(sides: hosts.indices.map { inside.contains($0) ? 1 : 0 }, only: direction)
        case .hostOneWay:
            note("hosts cut off one way", "host \(host), \(direction)")
            partition(sides: hosts.indices.map { $0 == host ? 1 : 0 }, only: direction)
        case .link, .linkOneWay:
            note(fault == .link ? "links cut" : "links cut one way", "\(regions[0]), \(regions[1])")
            cutLink(from: regions[0], to: regions[1], isOneWay: fault == .linkOneWay)
        case .plannedRestart: return killBotAndRestartCoordinator()
        }
        return { $0.heal() }
    }

    /// A planned change of coordinator must not begin the time of a dead bot anew.
    private mutating func killBotAndRestartCoordinator() -> (inout Self) -> Void {
        guard let host = coordinator, let bot = bots.indices.first(where: { bots[$0].serves != nil }),
            let shard = bots[bot].serves?.number
        else { return { _ in } }
        note("coordinators restarted beside a dead bot", "host \(host), bot \(bot)")
        let (killedAt, session) = (now, bots[bot].run?.session)
        breakProcess(of: bot, .killed)
        run(seconds: Double(20 + random.below(30)))
        stopNode(host)
        run(seconds: 10) { $0.hosts[host].state != .up }
        startNode(host)
        run(seconds: killedAt + 75 - now)
        let holders = coordinator.flatMap { mesh.picture($0)?.pools.first?.holders } ?? []
        if bots[bot].wantsShortLease == false,
            holders.contains(where: { $0.shard == shard && $0.since == session?.madeAt })
        {
            checker.fail("INV-16: a planned restart has prolonged the lease of a dead bot", now)
        }
        return { $0.repairProcess(of: bot) }
    }
}
