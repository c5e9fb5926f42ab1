import GossipCore
import Membership
import Operations
import ShardRunner

/// What users expect of a process manager and of a deploy, each twice in a row (docs/reference/exec.md, docs/operating/deploying.md).
enum CareScene: CaseIterable {
    /// Each start fails before its login for a quarter of an hour.
    case databaseDown
    /// The program cannot be found for a while.
    case noInterpreter
    /// A restart without standbys meets a program that needs longer to stop than its short lease lasts.
    case slowStop
    /// The next version has another bot's token.
    case otherBot
    /// One `exec` gets SIGTERM, and another has room.
    case handover
    case allStop
    /// A restart brings the repair for a cluster in back-off.
    case rollBack
    case slowSetUp
    /// The only free room is that of the process that is still finishing.
    case fullHost
    /// The only `exec` is restarted while the processes of the last deploy are finishing.
    case stopAfterDeploy

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let scene = allCases[Int(seed) % allCases.count]
        let hosts = [.handover, .allStop].contains(scene) ? 3 : 1
        var world = ProductWorld(seed: seed, hosts: hosts, shards: 6, buckets: 16)
        world.hosted.execs = (0..<hosts).map { SimulatedExec(name: "host-\($0)", shards: hosts == 1 ? 3 : 2) }
        (world.sink, world.hosted.hasShortLeases, world.hosted.discord.hasReactions) = (sink, true, true)
        world.hosted.code.stopSpan = scene == .slowStop ? 28_000 : 0
        if scene == .fullHost {
            (world.hosted.execs[0].settings.limit, world.hosted.code.workSpan) = (.fixed(3), 50_000)
        }
        if scene == .stopAfterDeploy { world.hosted.code.workSpan = 55_000 }
        world.hosted.code.version = "1"
        world.note("\(scene)")
        world.run(seconds: 20)
        for _ in 0..<2 where world.checker.violation == nil {
            for host in 0..<hosts { world.startExec(host) }
            world.run(seconds: 20)
            let first = world.hosted.discord.events.count
            if let fault = scene.play(&world) { world.checker.fail("INV-16: \(fault)", world.now) }
            let dark = world.hosted.discord.darkSeconds(from: first, at: world.milliseconds).max() ?? 0
            if dark > 0, [.otherBot, .handover, .slowSetUp, .fullHost].contains(scene) {
                world.checker.fail("INV-19: a guild was dark for \(dark) s", world.now)
            }
        }
        return world.outcome(seed: seed)
    }

    private func play(_ world: inout ProductWorld) -> String? {
        guard world.reachableGuilds.count == SimulatedDiscord.guilds,
            let first = world.hosted.programs.first?.at
        else { return "the bot is not up" }
        switch self {
        case .databaseDown, .noInterpreter:
            world.hosted.code = GatedProgram.Code(life: 500, exitCode: self == .noInterpreter ? 127 : 1)
            for (address, _) in world.hosted.programs { world.endProgram(address) }
            world.run(seconds: self == .noInterpreter ? 20 : 900)
            world.hosted.code = GatedProgram.Code()
            world.run(seconds: 45)
            return world.hosted.isCalm ? nil : "the bot is not back 45 s after the repair"
        case .slowStop:
            return world.deploy(allowsStandbys: false) && world.facts.counts["stops cut short"] == nil
                ? nil : "a stop was cut short"
        case .otherBot:
            world.hosted.code.bot = 2
            let identifies = world.checker.identifies.count
            return !world.deploy() && world.checker.identifies.count == identifies
                ? nil : "another bot has got a shard"
        case .handover:
            world.hand(.leave, to: first.host)
            world.run(seconds: 30)
            return world.hosted.execs[first.host].host == nil && world.hosted.isCalm
                ? nil : "the clusters have not moved"
        case .allStop:
            for host in world.hosts.indices { world.hand(.leave, to: host) }
            world.run(seconds: 4)
            return world.hosted.execs.allSatisfy { $0.host == nil }
                ? nil : "an exec waits for one that has stopped too"
        case .rollBack:
            world.hosted.flaw = (3, GatedProgram.Code(life: 4_000), .max)
            for (address, program) in world.hosted.programs where program.numbers.contains(3) {
                world.endProgram(address)
            }
            world.run(seconds: 600)
            world.hosted.flaw = nil
            let began = world.milliseconds
            guard world.deploy() else { return "the restart fails" }
            let starts = world.hosted.programs.map(\.program).sorted { $0.startedAt < $1.startedAt }
            return starts.first?.numbers == [3, 4, 5]
                && (began..<began + 20_000).contains(starts[0].readyAt ?? 0)
                ? nil : "the dark cluster was not repaired first"
        case .slowSetUp:
            world.hosted.code.startSpan = 150_000
            let former = world.hosted.code.version
            world.hosted.code.version += ".1"
            guard world.deploy() else { return "a slow version cannot be deployed" }
            return world.operations[0].rollout?.steps.last == "Version \(former).1 has replaced \(former)"
                ? nil : "the versions are not named"
        case .stopAfterDeploy:
            guard world.deploy() else { return "the deploy fails" }
            world.run(seconds: 12)
            if world.mesh.assessment(0)?.judgement.isHealthy != true { return "a deploy has raised an alarm" }
            world.hand(.leave, to: 0)
            world.run(seconds: 4)
            return world.hosted.execs[0].host == nil ? nil : "a dark bot waits for replaced processes"
        case .fullHost:
            return world.deploy() && world.deploy() && world.facts.counts["handlers cut short"] == nil
                ? nil : "a handler could not finish"
        }
    }
}

extension ProductWorld {
    /// - Returns: whether `restart --all` has succeeded.
    mutating func deploy(allowsStandbys: Bool = true) -> Bool {
        var options = Rollout.Options()
        options.allowsStandbys = allowsStandbys
        let goal = Rollout.Goal.restart(application: Self.applicationName, shard: nil)
        guard let assessment = mesh.assessment(0),
            let rollout = try? Rollout(goal, options, assessment, at: mesh.monotonic(at: 0))
        else { return false }
        operations[0].begin(rollout)
        run(seconds: 1_000) { $0.operations[0].rollout?.state != .running }
        note("restarts", "\(operations[0].rollout?.steps ?? []) \(operations[0].rollout?.message ?? "")")
        return operations[0].rollout?.state == .done
    }
}
