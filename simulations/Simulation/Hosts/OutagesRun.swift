import GossipCore
import Operations
import ShardRunner

/// INV-21: the same fault strikes twice, and no guild is much worse off than with fixed shards (docs/internals/invariants.md, Fail open).
struct OutagesRun {
    enum Fault: CaseIterable {
        case nodeStopped, nodeKilled, diskFull, reboot, hostOff, networkDown, hostCut
        /// A program crashes while its node is away.
        case crashWithoutNode
        /// The network is down. Then a program crashes, Discord ends a session, or all hosts reboot.
        case crashAlone, invalidSessionAlone, powerCutAlone
        /// All hosts reboot in good order, and the network stays down.
        case rebootAlone
    }

    enum Mode: CaseIterable {
        case witness, stop, run
        /// `witness` with an adapter of 0.6.0 on one host.
        case oldAdapter

        var runsOn: Bool { self == .witness || self == .run }
    }

    private var world: ProductWorld
    private let fault: Fault
    private let mode: Mode

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        var run = OutagesRun(seed: seed, sink: sink)
        run.world.rest(for: 20, within: 400)
        for _ in 0..<2 where run.world.checker.violation == nil { run.playRound() }
        return run.world.outcome(seed: seed)
    }

    private init(seed: UInt64, sink: ((String) -> Void)?) {
        var random = SeededGenerator(seed: ~seed)
        func draw(_ choices: Int...) -> Int { choices[random.below(choices.count)] }
        let modes: [Mode] = [.witness, .stop, .run, .oldAdapter, .witness, .witness]
        (fault, mode) = (Fault.allCases[Int(seed % 12)], modes[Int(seed / 12 % 6)])
        let (hosts, size) = (draw(1, 2, 2, 3, 3, 3, 5), draw(1, 1, 2, 4, 16))
        let shards = min(size * hosts * draw(1, 1, 2), 32)
        world = ProductWorld(
            seed: seed, hosts: hosts, shards: shards,
            buckets: shards > 6 && seed % 72 < 60 ? 16 : draw(1, 16),
            asksWitness: mode == .witness || mode == .oldAdapter, runsWithoutMajority: mode == .run)
        world.hosted.execs = (0..<hosts).map { SimulatedExec(name: "host-\($0)", shards: size) }
        (world.hosted.hasShortLeases, world.hosted.isLoopbackOnly, world.sink) = (
            draw(0, 1, 1) == 1, draw(0, 0, 0, 1) == 1, sink
        )
        world.hosted.code = GatedProgram.Code(
            startSpan: UInt64(draw(1_500, 8_000, 25_000)), stopSpan: UInt64(draw(0, 60_000)))
        world.hosted.code.answers = GatedProgram.Answers.allCases[random.below(3)]
        if mode == .oldAdapter {
            world.hosted.execs[0].code = world.hosted.code
            world.hosted.execs[0].code?.hasAges = false
        }
        world.note(
            "seeds with \(mode)",
            "\(hosts) hosts, \(shards) shards in \(world.buckets) buckets, \(size) each, short \(world.hosted.hasShortLeases), loopback \(world.hosted.isLoopbackOnly), \(world.hosted.code)"
        )
        world.run(seconds: 20)
        for host in 0..<hosts {
            world.startExec(host)
            if mode == .oldAdapter, host == 0 { world.run(seconds: 3) }
        }
    }

    private mutating func playRound() {
        let programs = world.hosted.programs
        guard let victim = programs.randomElement(using: &world.random)?.at else { return }
        let seconds = Double(
            fault == .reboot
                ? 2 + world.random.below(25) : 15 + world.random.below(100))
        checkWarning()
        world.note("\(fault)", "at host \(victim.host), for \(seconds) s")
        let voters = world.voters
        world.twin = FixedShards(of: world)
        world.hosted.discord.allow(
            doubled: mode == .run ? .max : mode == .witness ? world.hosted.code.doubledInTakeover : 0)
        strike(victim)
        burdenTwin(voters: voters)
        strikeAgain(victim)
        burdenTwin(voters: voters)
        let replaced = world.hasMajority ? world.hostsInDoubt(voters: voters) : []
        world.run(seconds: seconds)
        world.sink?("\(world.now) repair")
        world.heal()
        world.freeDisk(victim.host)
        world.powerOn(victim.host)
        world.twin?.stoppedHosts = []
        world.rest(for: 20, within: 400)
        compare(programs, replaced: replaced)
    }

    private mutating func burdenTwin(voters: [Int]) {
        let stopped = mode.runsOn ? [] : world.hostsInDoubt(voters: voters)
        world.twin?.stoppedHosts = stopped
    }

    /// A cluster whose twin has run on loses neither a second nor its process, unless a majority has replaced its host.
    private mutating func compare(
        _ programs: [(at: HostedBot.Address, program: GatedProgram)], replaced: Set<Int>
    ) {
        let results = world.twin.take()?.compare(with: world.hosted, at: world.milliseconds) ?? []
        for (address, program) in programs {
            for (own, fixed, hadHandicap) in program.numbers.map({ results[$0] }) {
                world.facts.count(fixed == 0 ? "shards that had to run on" : "shards that could go dark")
                let name = "INV-21: \(program.identity) of host \(address.host)"
                let isSpared = fixed == 0 && !replaced.contains(address.host)
                let margins = hadHandicap || fault == .powerCutAlone || fault == .rebootAlone ? 2 : 1
                if own > (isSpared ? 0 : fixed + FixedShards.margin * margins) {
                    world.checker.fail(
                        "\(name) was dark for \(own) s after \(fault), and its twin for \(fixed) s", world.now
                    )
                } else if isSpared, world.hosted[address] == nil {
                    world.checker.fail("\(name) has lost its process after \(fault)", world.now)
                }
            }
        }
    }

    private mutating func checkWarning() {
        let problems = world.mesh.assessment(world.coordinator ?? 0)?.judgement.problems ?? []
        let isWarned = problems.contains { $0.kind == .witness }
        guard world.hosts.count > 1, isWarned != (mode == .oldAdapter) else { return }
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
        case .rebootAlone:
            for host in world.hosts.indices { world.hand(.leave, to: host) }
            for host in world.hosts.indices { world.hosted.execs[host].isStopping = true }
            world.run(seconds: 70) { $0.hosted.execs.allSatisfy { $0.host == nil } }
            fallthrough
        case .networkDown, .crashAlone, .invalidSessionAlone, .powerCutAlone:
            world.partition(sides: world.hosts.indices.map { UInt8($0) })
        case .hostCut: world.partition(sides: world.hosts.indices.map { $0 == victim.host ? 1 : 0 })
        }
    }

    private mutating func strikeAgain(_ victim: HostedBot.Address) {
        let shard = world.hosted[victim]?.numbers[0] ?? 0
        if fault == .crashAlone || fault == .invalidSessionAlone {
            world.run(seconds: Double(world.random.below(30)))
        }
        let now = world.milliseconds
        switch fault {
        case .crashWithoutNode, .crashAlone:
            world.endProgram(victim, code: 1)
            world.twin?.crash(shard, at: now)
        case .invalidSessionAlone:
            world.hosted[victim]?.invalidate(shard, at: now)
            world.twin?.invalidate(shard, at: now)
        case .powerCutAlone, .rebootAlone:
            for host in world.hosts.indices { world.cutPower(of: host) }
            world.run(seconds: 5)
            for host in world.hosts.indices { world.powerOn(host) }
        default: break
        }
    }
}
