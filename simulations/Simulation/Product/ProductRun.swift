import GossipCore
import Membership
import Sharding

/// Draws an installation and two or three faults from a seed. Each fault lasts long enough to be judged, and is repaired
/// before the next.
enum ProductRun {
    enum Fault: CaseIterable {
        case bot, spareEnds, hostCrash, nodeStop, nodeRestart, minority, noMajority, fullDisk, restoredDisk,
            clockStep
    }

    /// One seed in this many has an hour without faults.
    private static let quietEvery: UInt64 = 100

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        var world = install(seed: seed, sink: sink)
        let faults = 2 + world.random.below(2)
        let quietBefore = world.random.below(faults)
        for round in 0..<faults {
            if round == quietBefore, seed % quietEvery == 0 {
                world.note("quiet hours")
                // The next reader comes during the fault.
                world.reader?.dueAt = world.now + 3_620
                world.run(seconds: 3_600)
            }
            world.suffer()
            world.recover()
        }
        world.mesh.checkMaps()
        world.run(seconds: ProductWorld.step)
        world.facts.count("seconds", Int(world.now))
        return world.outcome(seed: seed)
    }

    /// A world in which every shard has a bot, and every host a backup.
    static func install(seed: UInt64, in geography: Geography? = nil, sink: ((String) -> Void)?)
        -> ProductWorld
    {
        var random = SeededGenerator(seed: ~seed)
        func draw(_ choices: Int...) -> Int { choices[random.below(choices.count)] }
        let hosts =
            geography?.sites.count ?? draw(1, 1, 1, 2, 2, 3, 3, 3, 3, 3, 3, 4, 4, 5, 5, draw(6, 7, 8, 9))
        let shards = draw(1, 2, 2, 3, 4, 4, 6)
        var world = ProductWorld(
            seed: seed, hosts: hosts, shards: shards, buckets: draw(1, 2, shards), geography: geography)
        world.sink = sink
        let (size, spares) = (min(shards, draw(1, 1, 2, 3)), draw(0, 1, 1, 2, shards + 1))
        let (isNamed, isShort, isCluster) = (draw(0, 1) == 1, draw(0, 0, 1) == 1, draw(0, 1) == 1)
        world.note("seeds with \(hosts) hosts", "and \(shards) shards in \(world.buckets) buckets")
        world.note("seeds with \(spares == 0 ? "no" : spares > shards ? "many" : "few") spares")
        if size > 1 { world.note("seeds with several shards in a process") }
        if isShort { world.note("seeds with short leases") }
        if isCluster { world.note("seeds with clusters") }
        world.reader = Reader(seed: random.next())
        if let geography { world.note("seeds with regions", "\(geography)") }
        world.run(seconds: geography == nil ? 10 : 20)
        var host = random.below(hosts)
        while world.bots.count < shards + spares {
            world.addProcess(
                at: host, shards: min(size, shards + spares - world.bots.count), isNamed: isNamed,
                wantsShortLease: isShort, isCluster: isCluster)
            host = (host + draw(0, 1, 1, 1)) % hosts
        }
        world.bounds = LivenessBounds()
        world.recover()
        for host in 0..<hosts { world.backUp(host) }
        world.run(seconds: 2)
        world.reader?.dueAt = world.now
        return world
    }
}

extension ProductWorld {
    /// Waits until all shards have had a bot for a while. Everything is repaired, so there is no excuse.
    mutating func recover() {
        var darkAt = now
        run(seconds: 300) {
            if !$0.checker.isAllServed || !$0.hasMajority { darkAt = $0.now }
            return $0.now - darkAt >= 18
        }
        if !checker.isAllServed { checker.fail("INV-16: the bots do not return after the repair", now) }
        if !hasMajority { checker.fail("INV-16: the majority does not return after the repair", now) }
    }

    /// Draws a fault that this installation can have, holds it, and repairs it.
    fileprivate mutating func suffer() {
        while checker.violation == nil {
            // Bots have five kinds of faults.
            let faults = ProductRun.Fault.allCases + [.bot, .bot, .hostCrash]
            let fault = faults[random.below(faults.count)]
            guard let repair = begin(fault, at: random.below(hosts.count)) else { continue }
            run(seconds: Double(40 + random.below(161)) * Self.step)
            let failed = random.below(3) == 0 ? testPromise() : []
            sink?("\(now) repair")
            for host in failed { startHost(host) }
            return repair(&self)
        }
    }

    /// - Returns: the repair, or nil if the fault is impossible here.
    private mutating func begin(_ fault: ProductRun.Fault, at host: Int) -> ((inout Self) -> Void)? {
        switch fault {
        case .bot: return breakHolder()
        case .spareEnds:
            let idle = spares.filter { process(of: $0.bot).allSatisfy { bots[$0].run == nil } }
            guard let spare = idle.randomElement(using: &random) else { return nil }
            note("spares ended", "bot \(spare.bot)")
            breakProcess(of: spare.bot, .killed)
            return { $0.repairProcess(of: spare.bot) }
        case .hostCrash:
            note("hosts crashed", "host \(host)")
            crashHost(host)
            return { $0.startHost(host) }
        case .nodeStop:
            note("nodes stopped", "host \(host)")
            stopNode(host)
            return { $0.startNode(host) }
        case .nodeRestart:
            note("nodes restarted", "host \(host)")
            if random.below(2) == 0 { killNode(host) } else { stopNode(host) }
            run(seconds: 10) { $0.hosts[host].state != .up }
            run(seconds: Double(random.below(4)))
            startNode(host)
            return { _ in }
        case .minority, .noMajority:
            guard let sides = drawSides(leavesMajority: fault == .minority) else { return nil }
            note(fault == .minority ? "minorities cut off" : "majorities cut apart", "\(sides)")
            partition(sides: sides)
            return { $0.heal() }
        case .fullDisk:
            note("full disks", "host \(host)")
            fillDisk(host)
            return { $0.freeDisk(host) }
        case .restoredDisk:
            // Only the other voters can make up for lost votes (docs/internals/voting.md, Assumptions).
            let voters = voters
            guard voters != [host], voters.allSatisfy({ hosts[$0].votes }) else { return nil }
            note("restored disks", "host \(host)")
            restore(host)
            return { _ in }
        case .clockStep:
            let hours = [1, 3, 26, 2_400][random.below(4)] * (random.below(2) == 0 ? 1 : -1)
            note("clock steps", "host \(host) by \(hours) h")
            setWallClock(of: host, ahead: hours * 3_600)
            return { $0.setWallClock(of: host, ahead: 0) }
        }
    }

    /// Gives a fault to a bot that serves a shard.
    private mutating func breakHolder() -> ((inout Self) -> Void)? {
        guard let (bot, fault) = drawBotFault() else { return nil }
        note("bot \(fault)", "bot \(bot)")
        breakProcess(of: bot, fault)
        return { $0.repairProcess(of: bot) }
    }

    private mutating func drawSides(leavesMajority: Bool) -> [UInt8]? {
        let voters = voters.shuffled(using: &random)
        guard leavesMajority ? hosts.count > 1 : voters.count > 1 else { return nil }
        var sides = hosts.indices.map { _ in UInt8(random.below(leavesMajority ? 2 : 3)) }
        let cutOff = voters.count == 1 ? 0 : 1 + random.below(voters.count / 2)
        for (rank, voter) in voters.enumerated() {
            sides[voter] = UInt8(leavesMajority ? (rank < cutOff ? 1 : 0) : rank % 3)
        }
        return sides.contains(1) ? sides : nil
    }
}
