import GossipCore
import Membership
import Operations
import ShardRunner

/// What a node says during an incident, held to what then happens (docs/reference/problems.md). Three hosts run two clusters each.
enum IncidentScene: CaseIterable {
    case deadHost
    /// The same, but the others are full.
    case noRoom
    case crashLoop
    /// The node that is asked is the one that is cut off.
    case cutOff
    /// A host returns with the version before the last deploy, and a process crashes.
    case oldHost
    /// A deploy finds another version on one host.
    case mixedVersions
    /// A deploy without labels fails at one host.
    case halfDeploy
    case hang

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let scene = allCases[Int(seed) % allCases.count]
        var world = ProductWorld(seed: seed, hosts: 3, shards: 6, buckets: 16, asksWitness: true)
        world.hosted.execs = (0..<3).map { SimulatedExec(name: "host-\($0)", shards: 1) }
        for host in 0..<3 where scene == .noRoom { world.hosted.execs[host].settings.limit = .fixed(2) }
        (world.sink, world.hosted.hasShortLeases) = (sink, true)
        (world.hosted.code.startSpan, world.hosted.code.version) = (
            [.deadHost, .hang].contains(scene) ? 20_000 : 1_500, scene == .halfDeploy ? "" : "v2"
        )
        world.note("\(scene)")
        world.run(seconds: 15)
        for host in 0..<3 { world.startExec(host) }
        for round in 0..<2 where world.checker.violation == nil {
            world.rest(for: 15, within: 400)
            let fault =
                world.problems.isEmpty ? scene.play(&world, host: 2 - round) : "a healthy bot has a problem"
            if let fault { world.checker.fail("INV-17: \(fault): \(world.problems.map(\.story))", world.now) }
        }
        return world.outcome(seed: seed)
    }

    private func play(_ world: inout ProductWorld, host: Int) -> String? {
        guard let victim = world.hosted.programs.first(where: { $0.at.host == 0 }) else {
            return "the first host is empty"
        }
        let good = world.hosted.code
        switch self {
        case .deadHost:
            world.cutPower(of: host)
            world.run(seconds: 26)
            guard world.tells("are moving to host-", .wait),
                let seconds = world.problems[0].remedy.plain.split(separator: " ").compactMap({ Double($0) })
                    .first
            else { return "the failover is not one story" }
            let promised = world.now + seconds
            world.run(seconds: 60) { $0.reachableGuilds.count == SimulatedDiscord.guilds }
            guard abs(world.now - promised) <= 10 else { return "the estimate was \(promised) s" }
            world.run(seconds: 8)
            guard world.tells("No cluster waits", .soon) else { return "its end is not told" }
            world.powerOn(host)
        case .noRoom:
            world.cutPower(of: host)
            world.run(seconds: 40)
            guard world.tells("room for 2 more processes", .now) else {
                return "the missing room is not one story"
            }
            world.powerOn(host)
        case .crashLoop:
            world.hosted.code = GatedProgram.Code(life: 500, version: good.version)
            world.endProgram(victim.at)
            world.run(seconds: 40)
            guard world.tells("keeps failing", .now) else { return "the crashes are not one story" }
            world.hosted.code = good
            // Repeated crashes stay a problem until their fix is deployed.
            _ = world.deploy()
        case .cutOff:
            world.partition(sides: [0, 1, 2])
            world.run(seconds: 60)
            guard world.tells("do not restart", .now), let picture = world.mesh.assessment(0)?.picture,
                picture.fleets.flatMap(\.clusters).allSatisfy({
                    $0.home == picture.status.own.id ? $0.isUp : $0.down?.isOfNode == true
                })
            else { return "a node does not say what it knows" }
            world.heal()
        case .oldHost:
            world.cutPower(of: 2)
            world.run(seconds: 60)
            world.hosted.execs[2].code = GatedProgram.Code(version: "v1")
            world.powerOn(2)
            world.run(seconds: 30)
            world.endProgram(victim.at)
            world.run(seconds: 40)
            if world.hosted.programs.contains(where: { $0.program.code.version == "v1" }) {
                return "old code runs"
            }
        case .mixedVersions, .halfDeploy:
            if self == .halfDeploy {
                world.hosted.flaw = (3, GatedProgram.Code(life: 500), 1)
            } else {
                world.hosted.execs[host].code = GatedProgram.Code(version: "v1")
            }
            _ = world.deploy()
            world.run(seconds: 25)
            guard world.tells(self == .halfDeploy ? "stopped halfway" : "run v1", .soon) else {
                return "old code runs unnoticed"
            }
            world.hosted.execs[host].code = nil
            if !world.deploy() { return "the next deploy fails" }
        case .hang:
            world.hosted[victim.at]?.isHung = true
            world.run(seconds: 42)
            guard world.tells("A standby is starting at host-", .wait) else {
                return "the standby is not told"
            }
        }
        return nil
    }
}

extension Problem {
    fileprivate var story: String {
        ([what, why, remedy] + consequences).map(\.plain).joined(separator: " ")
    }
}

extension ProductWorld {
    /// As the first host has them.
    fileprivate var problems: [Problem] {
        operations[0].assessment?.judgement.problems.filter { $0.severity > .notice } ?? []
    }

    fileprivate mutating func tells(_ words: String, _ action: Problem.Action) -> Bool {
        note("stories", problems.map(\.story).joined(separator: " | "))
        return problems.count == 1 && problems[0].story.contains(words) && problems[0].action == action
    }
}
