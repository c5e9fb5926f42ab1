import GossipCore
import Membership
import Operations
import ShardRunner
import Sharding

/// Moments that random faults seldom meet (docs/internals/fail-open.md). The world itself checks that no event has two handlers.
enum GapScene: CaseIterable {
    /// The only voter gives its vote away and ends, while its `exec` hears nothing of that.
    case voteMoves
    /// The only voter is back while its `exec` is paused, and another host waits for the shard.
    case diskReturns
    /// A copy of a running host boots.
    case clone
    /// A host is cut off while a standby for its cluster has identified elsewhere.
    case standby
    /// The bot has only commands, and the host that is cut off is the quicker one to answer them.
    case secondSign
    /// After an outage of Discord, one library takes long to resume.
    case resume
    /// A program crashes while another cluster is in back-off at every host.
    case neighbour
    /// A new coordinator hears a host with room before it hears a standby.
    case unheardStandby
    /// The only host reboots, and is back as soon as it would be with fixed shards.
    case reboot
    /// The same for the voting one of two hosts, while the other relies on the witness.
    case rebootOfTwo
    /// The only host reboots in an instant, just after an identify.
    case rebootInTurn
    /// As `standby`, in a move instead of a resize.
    case movedStandby
    /// A permit reaches its `exec` after the turn, while other shards wait.
    case latePermit

    private var hosts: Int {
        switch self {
        case .reboot, .rebootInTurn: 1
        case .voteMoves, .diskReturns, .rebootOfTwo: 2
        default: 3
        }
    }

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let scene = allCases[Int(seed) % allCases.count]
        let hosts = scene.hosts
        var world = ProductWorld(
            seed: seed, hosts: hosts,
            shards: [.resume: 3, .neighbour: 3, .latePermit: 3, .rebootOfTwo: 2][scene] ?? 1,
            asksWitness: [.standby, .movedStandby, .secondSign, .rebootOfTwo].contains(scene))
        world.hosted.execs = (0..<hosts).map { SimulatedExec(name: "host-\($0)", shards: 1) }
        (world.sink, world.hosted.hasShortLeases) = (sink, scene == .unheardStandby || scene == .rebootOfTwo)
        world.note("\(scene)")
        if scene == .secondSign { world.hosted.code = GatedProgram.Code(lagMax: 1, answers: .commands) }
        world.run(seconds: 20)
        let home = world.voters.first ?? 0
        let away = (home + 1) % hosts
        if scene == .clone {
            (world.hosted.execs[away].settings.name, world.hosted.execs[away].settings.boot) = (
                "host-\(home)", 7
            )
        }
        world.startExec(home)
        world.run(seconds: scene == .resume || scene == .rebootOfTwo ? 4 : 10)
        guard let first = world.hosted.programs.first?.at else {
            world.checker.fail("INV-16: no program has started", world.now)
            return world.outcome(seed: seed)
        }
        for host in 0..<hosts { world.startExec(host) }
        world.run(seconds: 30)
        if let fault = scene.play(&world, first) { world.checker.fail("INV-21: \(fault)", world.now) }
        return world.outcome(seed: seed)
    }

    private func play(_ world: inout ProductWorld, _ first: HostedBot.Address) -> String? {
        let home = first.host
        switch self {
        case .voteMoves:
            world.hosted.execs[home].pausedUntil = world.milliseconds + 30_000
            world.run(seconds: 4)
            world.mesh.input(.drain, to: home)
            world.mesh.request(at: home) { .prepareStop($0, isForGood: false) }
            world.run(seconds: 20)
            guard world.voters == [1 - home] else { return "the vote has not moved" }
            world.killNode(home)
            world.run(seconds: 200)
        case .diskReturns:
            world.fillDisk(home)
            world.run(seconds: 100)
            world.hosted.execs[home].pausedUntil = world.milliseconds + 35_000
            world.run(seconds: 5)
            world.freeDisk(home)
            world.run(seconds: 60)
        case .clone: break
        case .reboot, .rebootOfTwo: return reboot(&world, home) ?? reboot(&world, home)
        case .rebootInTurn:
            let identifies = world.checker.identifies.count
            world.endProgram(first)
            world.run(seconds: 10) { $0.checker.identifies.count > identifies }
            world.cutPower(of: home)
            world.powerOn(home)
            world.run(seconds: 20)
            return world.hosted.isCalm ? nil : "the bot is not back"
        case .neighbour:
            world.hosted.flaw = (0, GatedProgram.Code(life: 200), .max)
            world.run(seconds: 60)
            world.endProgram(first)
            world.run(seconds: 40)
            for (address, program) in world.hosted.programs where program.numbers == [1] {
                world.endProgram(address)
            }
            world.run(seconds: 2)
            return world.hosted.programs.contains { $0.program.numbers == [1] }
                ? nil : "a cluster waits for another's back-off"
        case .unheardStandby:
            world.hosted.code.loadSpan = 60_000
            world.resize(to: 2, .live)
            world.run(seconds: 20)
            guard let standby = world.hosted.programs.first(where: { $0.at.host != home })?.at,
                let coordinator = world.coordinator
            else {
                return "no standby has started"
            }
            world.hosted.execs[standby.host].pausedUntil = world.milliseconds + 4_500
            world.mesh.input(.drain, to: coordinator)
            world.run(seconds: 10)
            return world.hosted[standby] == nil ? "a healthy standby was replaced" : nil
        case .standby, .secondSign: return cutOff(&world, first)
        case .latePermit:
            for (address, _) in world.hosted.programs { world.endProgram(address) }
            world.hosted.permitLag = .seconds(3)
            world.run(seconds: 30)
            return world.hosted.isCalm && world.hosted.permitLag == .zero
                ? nil : "the programs have not started"
        case .movedStandby: return cutOffInMove(&world, first)
        case .resume:
            for (address, _) in world.hosted.programs {
                world.say(.state(shard: nil, .disconnected(closeCode: nil)), address)
            }
            world.run(seconds: 40)
            for (address, _) in world.hosted.programs where address != first {
                world.say(.state(shard: nil, .connected), address)
            }
            world.run(seconds: 100)
            guard world.hosted[first]?.served.isEmpty == false else {
                return "a shard was moved that could still resume"
            }
            world.run(seconds: 30)
            return world.hosted[first]?.served ?? [] == [] ? nil : "a shard that never resumes is not moved"
        }
        return world.hosted[first] == nil ? "a healthy program was stopped" : nil
    }

    private func reboot(_ world: inout ProductWorld, _ host: Int) -> String? {
        let (first, programs) = (world.hosted.discord.events.count, world.hosted.programs)
        guard Set(programs.map(\.at.host)).count == hosts else { return "a host has no cluster" }
        world.cutPower(of: host)
        world.run(seconds: 20)
        world.powerOn(host)
        world.run(seconds: 30)
        let dark = world.hosted.discord.darkSeconds(from: first, at: world.milliseconds)
        // Its program needs 1.5 s to start. With a seed, its node first listens for another mesh for 3 s.
        let bound = self == .reboot ? 23 : 26
        let late = programs.first { dark[$1.numbers[0]] > ($0.host == host ? bound : 0) }
        return late.map { "\($1.identity) was dark for \(dark[$1.numbers[0]]) s after a reboot of 20 s" }
    }

    private func cutOffInMove(_ world: inout ProductWorld, _ first: HostedBot.Address) -> String? {
        let away = (first.host + 1) % hosts
        guard let since = world.mesh.picture(away)?.pools.first?.holders.first?.since else {
            return "no holder is known"
        }
        world.hosted.code.loadSpan = 20_000
        world.hosted.discord.allow(doubled: world.hosted.code.doubledInTakeover)
        for second in 0..<180 {
            if second == 10 { world.partition(sides: world.hosts.indices.map { $0 == first.host ? 1 : 0 }) }
            let order = StandbyOrder(serial: 1, node: world.mesh.hosts[away].id)
            world.mesh.send(.succeed(ProductWorld.application, shard: 0, since: since, order), to: away)
            world.run(seconds: 1)
        }
        return world.hosted[first] == nil && world.hosted.isCalm ? nil : "the cluster has not moved"
    }

    private func cutOff(_ world: inout ProductWorld, _ first: HostedBot.Address) -> String? {
        if self == .standby {
            world.hosted.code.loadSpan = 20_000
            world.resize(to: 2, .live)
            world.run(seconds: 20)
            guard world.hosted.programs.contains(where: { $0.program.isStandby && $0.at.host != first.host })
            else { return "no standby has started" }
        } else {
            world.hosted.code.answerSpan = 400
        }
        world.hosted.discord.allow(doubled: world.hosted.code.doubledInTakeover)
        world.partition(sides: world.hosts.indices.map { $0 == first.host ? 1 : 0 })
        world.run(seconds: 240)
        guard world.hosted.discord.doubled.contains(where: { $0 > 0 }) else {
            return "the host has not run on"
        }
        return world.hosted[first] == nil && world.hosted.isCalm ? nil : "the cluster has not moved"
    }
}

extension ProductWorld {
    fileprivate mutating func say(_ message: ChannelMessage, _ address: HostedBot.Address) {
        hand(.program(address.id, .messages([message])), to: address.host)
    }
}
