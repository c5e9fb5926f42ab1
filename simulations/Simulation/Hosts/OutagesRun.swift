import GossipCore
import Operations
import ShardRunner

/// INV-21: the same fault strikes twice, and no guild is much worse off than with fixed shards (docs/invariants.md, Fail open).
struct OutagesRun {
    enum Fault: CaseIterable {
        case nodeStopped, nodeKilled, diskFull, reboot, hostOff, networkDown, hostCut
        /// A program crashes while its node is away.
        case crashWithoutNode
    }

    /// The mode, and for `witness` how Discord's count behaves.
    enum Mode: CaseIterable {
        case prompt, stop, limited, lagsLittle, lags, stuck, noToken, sticksLater, resetsEarly, resetsLate

        var runsOn: Bool { [.prompt, .limited, .lagsLittle, .sticksLater, .resetsLate].contains(self) }
    }

    static let doubledMax = 15
    private static let margin = 15.0

    private var world: ProductWorld
    private let fault: Fault
    private let mode: Mode

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        var run = OutagesRun(seed: seed, sink: sink)
        run.settle()
        for _ in 0..<2 where run.world.checker.violation == nil { run.playRound() }
        return run.world.outcome(seed: seed)
    }

    private init(seed: UInt64, sink: ((String) -> Void)?) {
        var random = SeededGenerator(seed: ~seed)
        func draw(_ choices: Int...) -> Int { choices[random.below(choices.count)] }
        (fault, mode) = (Fault.allCases[Int(seed % 8)], Mode.allCases[Int(seed / 8 % 12) % 10])
        let (hosts, size) = (draw(1, 2, 2, 3, 3, 3, 4), draw(1, 1, 2, 4, 16))
        let shards = min(size * hosts * draw(1, 1, 2), 32)
        world = ProductWorld(
            seed: seed, hosts: hosts, shards: shards, buckets: shards > 6 ? 16 : draw(1, 16),
            asksWitness: mode != .stop)
        world.hosted.execs = (0..<hosts).map { SimulatedExec(name: "host-\($0)", shards: size) }
        (world.hosted.hasShortLeases, world.hosted.isLoopbackOnly, world.sink) = (
            draw(0, 1, 1) == 1, draw(0, 0, 0, 1) == 1, sink
        )
        world.hosted.code = GatedProgram.Code(
            startSpan: UInt64(draw(1_500, 8_000, 25_000)), stopSpan: UInt64(draw(0, 60_000)))
        world.hosted.discord.count.lag = UInt64(
            mode == .lags ? draw(5_000, 13_000, 60_000) : mode == .lagsLittle ? 2_500 : 0)
        (world.hosted.discord.count.isLimited, world.hosted.discord.count.stuckAt) = (
            mode == .limited, mode == .stuck ? 0 : .max
        )
        world.note(
            "seeds with \(mode)",
            "\(hosts) hosts, \(shards) shards in \(world.buckets) buckets, \(size) each, short \(world.hosted.hasShortLeases), loopback \(world.hosted.isLoopbackOnly), \(world.hosted.code)"
        )
        world.run(seconds: 20)
        for host in 0..<hosts {
            world.hosted.execs[host].settings.hasToken = mode != .noToken
            world.startExec(host)
        }
    }

    private mutating func settle() {
        var restlessAt = world.now
        world.run(seconds: 400) {
            if !$0.hosted.isCalm || $0.reachableGuilds.count < SimulatedDiscord.guilds
                || $0.coordinator == nil
            {
                restlessAt = $0.now
            }
            return $0.now - restlessAt >= 20
        }
        if world.now - restlessAt < 20 {
            world.checker.fail("INV-16: the programs do not come to rest", world.now)
        }
    }

    private mutating func playRound() {
        let (programs, first) = (world.hosted.programs, world.hosted.discord.events.count)
        guard let victim = programs.randomElement(using: &world.random)?.at else { return }
        let seconds = Double(
            fault == .reboot
                ? 2 + world.random.below(25) : mode == .resetsLate ? 260 : 15 + world.random.below(100))
        let isWarned =
            world.mesh.assessment(world.coordinator ?? 0)?.judgement.problems.contains { $0.kind == .witness }
            == true
        checkWarning(isWarned)
        if mode == .sticksLater {
            world.hosted.discord.count.stuckAt = min(world.milliseconds, world.hosted.discord.count.stuckAt)
        }
        if mode == .resetsEarly || mode == .resetsLate {
            world.hosted.discord.count.resetAt =
                world.milliseconds
                + UInt64(mode == .resetsLate ? 245_000 : 12_000 + world.random.below(6_000))
        }
        world.note("\(fault)", "at host \(victim.host), for \(seconds) s")
        let voters = world.voters
        strike(victim)
        world.hosted.discord.allow(
            doubled: mode == .stop || isWarned ? 0 : mode == .sticksLater ? .max : Self.doubledMax)
        let bounds = programs.map {
            bound(for: $0.at, victim, seconds, runsOn: mode.runsOn && !isWarned, voters: voters)
        }
        world.run(seconds: seconds)
        world.sink?("\(world.now) repair")
        world.heal()
        world.freeDisk(victim.host)
        world.powerOn(victim.host)
        settle()
        let dark = world.hosted.discord.darkSeconds(from: first, at: world.milliseconds)
        for ((address, program), bound) in zip(programs, bounds) {
            let worst =
                SimulatedDiscord.guilds(of: program.numbers, count: program.count).map { dark[$0] }.max() ?? 0
            world.facts.count(bound == 0 ? "clusters that had to run on" : "clusters that could go dark")
            if Double(worst) > bound {
                world.checker.fail(
                    "INV-21: \(program.identity) of host \(address.host) was dark for \(worst) s after \(fault), not \(bound) s",
                    world.now)
            } else if bound == 0, world.hosted[address] == nil {
                world.checker.fail(
                    "INV-21: \(program.identity) of host \(address.host) has lost its process after \(fault)",
                    world.now)
            }
        }
    }

    /// `doctor` has to say whether the witness applies. A rate limit or a reset can spoil a host's test.
    private mutating func checkWarning(_ isWarned: Bool) {
        let expected: [Mode: Bool] = [
            .prompt: false, .lagsLittle: false, .stop: false, .lags: true, .stuck: true, .noToken: true,
        ]
        guard world.hosts.count > 1, expected[mode] ?? isWarned != isWarned else { return }
        world.checker.fail("INV-17: the witness is \(isWarned ? "not " : "")trusted with \(mode)", world.now)
    }

    private mutating func strike(_ victim: HostedBot.Address) {
        switch fault {
        case .nodeStopped:
            world.stopNode(victim.host)
            world.run(seconds: 10) { !$0.mesh.hosts[victim.host].isUp }
        case .nodeKilled, .crashWithoutNode: world.killNode(victim.host)
        case .diskFull: world.fillDisk(victim.host)
        case .reboot, .hostOff: world.cutPower(of: victim.host)
        case .networkDown: world.partition(sides: world.hosts.indices.map { UInt8($0) })
        case .hostCut: world.partition(sides: world.hosts.indices.map { $0 == victim.host ? 1 : 0 })
        }
        if fault == .crashWithoutNode { world.endProgram(victim, code: 1) }
    }

    /// For how long the guilds of a program may be dark.
    private func bound(
        for program: HostedBot.Address, _ victim: HostedBot.Address, _ seconds: Double, runsOn: Bool,
        voters: [Int]
    ) -> Double {
        let turns = (world.shards + world.buckets - 1) / world.buckets - 1
        let restart = Double(world.hosted.code.startSpan ?? 0) / 1_000 + 6.5 * Double(turns) + Self.margin
        let (host, hasCrashed) = (program.host, fault == .crashWithoutNode && program == victim)
        if world.hosted.execs[host].isPoweredOff { return seconds + restart }
        let isServed = world.hosts.indices.contains {
            ($0 == host || !world.hosted.isLoopbackOnly) && world.hosts[$0].side == world.hosts[host].side
                && world.hosts[$0].reachesMajority
        }
        if isServed { return hasCrashed ? restart : 0 }
        // The rest are the exceptions that the manual lists.
        let untilRepair = seconds + restart + Self.margin
        if voters == [host] {
            return !hasCrashed ? 0 : mode == .stop || world.hosts.count == 1 ? restart : untilRepair
        }
        guard runsOn, !hasCrashed else { return untilRepair }
        if world.hasMajority { return restart }
        return mode == .limited && world.hosts.count > 2 ? untilRepair : 0
    }
}
