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
        /// Whether `doctor` has to say that the witness does not apply.
        var needsWarning: Bool { [.lags, .stuck, .noToken].contains(self) }
    }

    static let doubledMax = 15

    private var world: ProductWorld
    private let fault: Fault
    private let mode: Mode

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        var run = OutagesRun(seed: seed, sink: sink)
        run.world.rest(for: 20, within: 400)
        for _ in 0..<2 where run.world.checker.violation == nil {
            run.playRound()
            // A test of the count that meets this fault has an open result, so it strikes once.
            if run.mode == .sticksLater { break }
        }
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
        world.hosted.discord.count.stuckAt = mode == .stuck ? 0 : .max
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

    private mutating func playRound() {
        let programs = world.hosted.programs
        guard let victim = programs.randomElement(using: &world.random)?.at else { return }
        let seconds = Double(
            fault == .reboot
                ? 2 + world.random.below(25) : mode == .resetsLate ? 260 : 15 + world.random.below(100))
        checkWarning()
        world.hosted.discord.count.isLimited = mode == .limited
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
        world.twin = FixedShards(of: world)
        strike(victim)
        world.hosted.discord.allow(
            doubled: mode == .stop || mode.needsWarning ? 0 : mode == .sticksLater ? .max : Self.doubledMax)
        burdenTwin(programs, voters: voters)
        world.run(seconds: seconds)
        world.sink?("\(world.now) repair")
        world.heal()
        world.freeDisk(victim.host)
        world.powerOn(victim.host)
        world.hosted.discord.count.isLimited = false
        for host in world.hosts.indices { world.twin?.handicaps[host] = .none }
        world.rest(for: 20, within: 400)
        compare(programs)
    }

    /// The exceptions of INV-21.
    private mutating func burdenTwin(
        _ programs: [(at: HostedBot.Address, program: GatedProgram)], voters: [Int]
    ) {
        let hasWitness = mode.runsOn && (mode != .limited || world.hosts.count <= 2 || world.hasMajority)
        let now = world.milliseconds
        for (address, program) in programs {
            let handicap = world.handicap(of: address.host, voters: voters, hasWitness: hasWitness)
            if handicap == .noStarts, world.hasMajority {
                world.twin?.crash(program.numbers[0], at: now)
            } else {
                world.twin?.handicaps[address.host] = handicap
            }
        }
    }

    /// A cluster whose twin has run on loses neither a second nor its process.
    private mutating func compare(_ programs: [(at: HostedBot.Address, program: GatedProgram)]) {
        let results = world.twin.take()?.compare(with: world.hosted, at: world.milliseconds) ?? []
        for (address, program) in programs {
            for (own, fixed, hadHandicap) in program.numbers.map({ results[$0] }) {
                world.facts.count(fixed == 0 ? "shards that had to run on" : "shards that could go dark")
                let name = "INV-21: \(program.identity) of host \(address.host)"
                if own > (fixed == 0 ? 0 : fixed + FixedShards.margin * (hadHandicap ? 2 : 1)) {
                    world.checker.fail(
                        "\(name) was dark for \(own) s after \(fault), and its twin for \(fixed) s", world.now
                    )
                } else if fixed == 0, world.hosted[address] == nil {
                    world.checker.fail("\(name) has lost its process after \(fault)", world.now)
                }
            }
        }
    }

    private mutating func checkWarning() {
        let problems = world.mesh.assessment(world.coordinator ?? 0)?.judgement.problems ?? []
        let isWarned = problems.contains { $0.kind == .witness }
        guard world.hosts.count > 1, isWarned != mode.needsWarning else { return }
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
        guard fault == .crashWithoutNode, let shard = world.hosted[victim]?.numbers[0] else { return }
        let now = world.milliseconds
        world.endProgram(victim, code: 1)
        world.twin?.crash(shard, at: now)
    }
}
