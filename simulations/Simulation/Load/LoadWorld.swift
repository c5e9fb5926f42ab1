import GossipCore
import Membership
import Operations
import ShardRunner
import Sharding

/// A `ProductWorld` whose programs take memory and processor time. It fails when a host runs out of memory (INV-22).
struct LoadWorld {
    /// Memory is in MiB.
    struct Machine {
        var memory: Double
        var processors = 4.0
        /// What other programs take.
        var otherMemory = 0.0
        var otherWork = 0.0
        fileprivate var idleSeconds = 0.0
        fileprivate var measuredAt = -Double.infinity
        /// By process.
        fileprivate var processorSeconds: [Int: Double] = [:]

        init(_ memory: Double, processors: Double = 4) {
            (self.memory, self.processors) = (memory, processors)
        }
    }

    var world: ProductWorld
    var machines: [Machine]
    /// Of all guilds together. Each process has `bareMemory` too.
    var guildMemory: Double
    var work = 0.2
    /// By shard: the MiB that its process loses each second, and the seconds for which its code blocks whatever the load.
    var leaks: [Int: Double] = [:]
    var blocks: [Int: Double] = [:]
    private(set) var standbysMax = 0
    private(set) var largestMemory = 0.0
    private var leaked: [[Int]: Double] = [:]

    static let bareMemory = 100.0
    private static let loadSeconds = 12.0

    /// - Parameter running: how many hosts run `exec` at first.
    init(
        seed: UInt64, _ machines: [Machine], running: Int = .max, shards: Int, guildMemory: Double,
        memoryLimit: Int = 0, growsTo: Int? = nil, sink: ((String) -> Void)?
    ) {
        (self.machines, self.guildMemory) = (machines, guildMemory)
        world = ProductWorld(seed: seed, hosts: machines.count, shards: shards, buckets: 16, growsTo: growsTo)
        world.hosted.execs = machines.indices.map { SimulatedExec(name: "host-\($0)", shards: 1) }
        for host in machines.indices { world.hosted.execs[host].settings.runner.memoryLimit = memoryLimit }
        (world.sink, world.hosted.hasShortLeases) = (sink, true)
        world.hosted.code = GatedProgram.Code(loadSpan: UInt64(Self.loadSeconds * 1_000), stopSpan: 5_000)
        world.run(seconds: 15)
        for host in machines.indices.prefix(running) { world.startExec(host) }
        run(seconds: 100)
    }

    var counts: [Int] { world.hosted.execs.map { $0.programs.count { !$0.program.served.isEmpty } } }
    var starts: Int { world.facts.counts["starts"] ?? 0 }

    /// At a node that has the figures from the coordinator's rows, if there is one.
    var assessment: Assessment? { world.mesh.assessment(reader) }
    var pool: ShardPool? { assessment?.picture.pools.first }
    private var reader: Int {
        machines.indices.first { world.mesh.hosts[$0].isUp && $0 != world.coordinator } ?? 0
    }

    /// Empty without such a problem.
    func text(of kind: Problem.Kind) -> String {
        assessment?.judgement.problems.first { $0.kind == kind }.map {
            "\($0.what.plain). \($0.why.plain) \($0.remedy.plain)"
        } ?? ""
    }

    mutating func expect(_ condition: Bool, _ text: String) {
        guard !condition else { return }
        let problems = assessment?.judgement.problems.map { self.text(of: $0.kind) } ?? []
        world.checker.fail(
            "INV-22: expected that \(text); clusters \(counts), \(starts) starts, \(problems)", world.now)
    }

    /// - Returns: its steps and its end, or why it was refused.
    @discardableResult
    mutating func perform(_ goal: Rollout.Goal) -> (isDone: Bool, text: String) {
        let host = reader
        guard let assessment else { return (false, "") }
        do {
            world.operations[host].begin(
                try Rollout(goal, Rollout.Options(), assessment, at: world.mesh.monotonic(at: host)))
        } catch {
            return (false, error.reason)
        }
        run(seconds: 3_000) { $0.world.operations[host].rollout?.state != .running }
        let rollout = world.operations[host].rollout
        let text = ((rollout?.steps ?? []) + [rollout?.message ?? ""]).joined(separator: ". ")
        world.note("\(goal.kind)s", text)
        return (rollout?.state == .done, text)
    }

    mutating func run(seconds: Int, until isReached: (LoadWorld) -> Bool = { _ in false }) {
        for _ in 0..<seconds where world.checker.violation == nil {
            world.run(seconds: 1)
            if Int(world.now).isMultiple(of: 5) { world.mesh.request(at: reader) { .look($0, nil) } }
            for host in machines.indices { step(host) }
            standbysMax = max(standbysMax, world.hosted.programs.count { $1.isStandby })
            if isReached(self) { return }
        }
    }

    private mutating func step(_ host: Int) {
        guard let period = world.hosted.execs[host].host?.measurePeriod else { return }
        let (programs, machine) = (world.hosted.execs[host].programs, machines[host])
        let wishes = programs.map { work * Double($1.served.count) / Double($1.count) }
        let wanted = wishes.reduce(machine.otherWork) { $0 + min($1, 1) }
        let isDue = world.now - machine.measuredAt >= period.seconds
        var free = machine.memory - machine.otherMemory
        machines[host].processorSeconds = [:]
        for ((id, program), wish) in zip(programs, wishes) {
            let (memory, share) = (
                memory(of: program, on: host), min(wish, 1) * min(machine.processors / max(wanted, 0.01), 1)
            )
            let usage = ProcessTable.Usage(
                residentBytes: Int(memory) << 20,
                processorSeconds: machine.processorSeconds[id, default: 0] + share
            )
            (machines[host].processorSeconds[id], free, largestMemory) = (
                usage.processorSeconds, free - memory, max(largestMemory, memory)
            )
            if isDue { world.hand(.usage(id, usage), to: host) }
            guard program.hasSaidHello, Int(world.now).isMultiple(of: 5) else { continue }
            var figures = ProgramFigures.empty
            figures.loopDelay = (wish > share ? wish / share : 0.01) + blocks[program.numbers[0], default: 0]
            world.hand(.program(id, .messages([.figures(figures)])), to: host)
        }
        expect(free >= 0, "host \(host) does not run out of memory")
        machines[host].idleSeconds += max(machine.processors - wanted, 0)
        if isDue { machines[host].measuredAt = world.now }
        guard
            isDue
                || machine.processorSeconds.keys.contains(where: {
                    machines[host].processorSeconds[$0] == nil
                })
        else { return }
        let reading = MachineReading(
            memory: Int(machine.memory) << 20, freeMemory: Int(max(free, 0)) << 20,
            processors: machine.processors, idleSeconds: machines[host].idleSeconds)
        world.hand(.machine(reading), to: host)
    }

    private mutating func memory(of program: GatedProgram, on host: Int) -> Double {
        let (age, key) = (
            Double(world.milliseconds - program.startedAt) / 1_000,
            [host, program.numbers[0], Int(program.startedAt)]
        )
        if !program.served.isEmpty { leaked[key, default: 0] += leaks[program.numbers[0], default: 0] }
        // The guilds come in the second half of its start.
        let loaded = min(max(age / Self.loadSeconds * 2 - 1, 0), 1)
        return Self.bareMemory + guildMemory / Double(program.count) * loaded + leaked[key, default: 0]
    }
}
