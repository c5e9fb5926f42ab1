import GossipCore
import Membership
import ShardRunner
import Sharding

/// A large bot with 16 shards a process starts, goes through faults, is deployed, and grows by an uneven step. The seeds 1024
/// and 4096 have so many shards, and all others 320. Seed 64 has as many hosts as 4096, for comparison. Odd seeds have short leases.
/// Seed 5 has hosts with one processor, and ends after the start.
struct LargeRun {
    /// Datagrams a second for each host, over any ten seconds. That covers a new coordinator, which reads all slots once.
    private static let trafficMax = 75
    /// Among many hosts, the news of their deaths and returns keeps gossip at its full rate for all that time.
    private static let fullGossip = 80

    private var world: ProductWorld
    private var peak = 0

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let (shards, hosts, buckets) =
            [64: (320, 64, 16), 1_024: (1_024, 8, 16), 4_096: (4_096, 64, 64)][seed] ?? (320, 4, 16)
        var world = ProductWorld(
            seed: seed, hosts: hosts, shards: shards, buckets: buckets, identifies: shards * 5)
        world.hosted.execs = (0..<hosts).map { SimulatedExec(name: "host-\($0)", shards: 16) }
        (world.sink, world.checker.identifiesMax) = (sink, shards * 5)
        (world.hosted.hasShortLeases, world.hosted.code.startSpan) = (!seed.isMultiple(of: 2), 4_000)
        for host in 0..<hosts { world.hosted.execs[host].hasOneProcessor = seed == 5 }
        world.run(seconds: 30)
        var run = LargeRun(world: world)
        run.start()
        if seed == 5 { return run.world.outcome(seed: seed) }
        run.cut()
        run.starve()
        run.delayPermit()
        run.loseHost()
        run.deploy()
        run.grow()
        return run.world.outcome(seed: seed)
    }

    /// Discord's limit for so many identifies, in seconds.
    private func limit(_ shards: Int) -> Double { Double(shards * 5) / Double(world.buckets) }

    private static func answering(_ world: ProductWorld) -> Int {
        world.hosted.programs.reduce(0) {
            $0 + ($1.program.isOpen(at: world.mesh.monotonic(at: $1.at.host)) ? $1.program.served.count : 0)
        }
    }

    private mutating func start() {
        for host in world.hosts.indices { world.startExec(host) }
        let seconds = waitForAll(within: limit(world.shards) * 1.25, "the start")
        world.facts.count("start, per cent of the limit", Int(seconds / limit(world.shards) * 100))
        expectStarts(of: world.shards)
        world.run(seconds: 10)
        let calm = world.traffic(seconds: 10)
        world.facts.count("datagrams a second, calm", calm)
        expect(
            calm <= Self.trafficMax / 3 * world.hosts.count, "a calm bot causes \(calm) datagrams a second")
    }

    private mutating func cut() {
        world.partition(sides: world.hosts.indices.map { UInt8($0 % 4) })
        watch(seconds: 30)
        world.heal()
        watch(seconds: 20)
        world.facts.count("datagrams a second, around a cut", peak)
        let most = Self.trafficMax + (world.hosts.count > 8 ? Self.fullGossip : 0)
        expect(peak <= most * world.hosts.count, "a cut causes \(peak) datagrams a second")
        waitForAll(within: 0, "the return from a cut")
        expectStarts(of: world.shards)
    }

    /// Whichever node coordinates runs for a tenth of the time, while one process has to start again.
    private mutating func starve() {
        guard let victim = world.hosted.programs.first?.at else { return }
        world.endProgram(victim)
        for _ in 0..<40 {
            if let host = world.coordinator { world.mesh.pause(host, for: .milliseconds(1_800)) }
            world.run(seconds: 2)
            expect(Self.answering(world) >= world.shards - 16, "a slow coordinator has cost a healthy lease")
        }
        waitForAll(within: 15, "a start under a slow coordinator")
        expectStarts(of: world.shards + 16)
    }

    /// Two processes start again, and the first permits reach their `exec` after the turn.
    private mutating func delayPermit() {
        for (address, _) in world.hosted.programs.prefix(2) { world.endProgram(address) }
        world.hosted.permitLag = .seconds(3)
        waitForAll(within: 25, "a start with a late permit")
        expect(world.hosted.permitLag == .zero, "no permit was late")
        expectStarts(of: world.shards + 48)
    }

    private mutating func loseHost() {
        let host = world.coordinator ?? 0
        let shards = world.hosted.execs[host].programs.count * 16
        world.cutPower(of: host)
        let lease = world.hosted.hasShortLeases ? 25.0 : 85
        let seconds = waitForAll(within: lease + 5 + Double(shards / 16) * 6.25, "the failover")
        world.facts.count("seconds after the coordinator's host died", Int(seconds))
        expectStarts(of: world.shards + 48 + shards)
        world.powerOn(host)
        world.run(seconds: 30)
    }

    private mutating func deploy() {
        act("deploy", on: world.shards, within: 2) { world in
            world.mesh.request(at: 0) { .look($0, nil) }
            world.run(seconds: 2)
            return world.deploy()
        }
    }

    private mutating func grow() {
        let shards = world.shards + world.shards / 128 * 16
        act("growth", on: shards, within: 1.5) { world in
            world.resize(to: shards, .live)
            world.run(seconds: 4)
            // The standbys of a host load one after the other.
            guard
                world.hosted.programs.count(where: { $1.isStandby }) <= world.hosts.count * world.buckets / 8
            else { return false }
            world.run(seconds: 1_000) {
                $0.hosted.programs.allSatisfy { $1.count == shards && !$1.isStandby }
            }
            return Self.answering(world) == shards
        }
    }

    /// Each shard has to identify once, and no message may be late.
    private mutating func act(
        _ name: String, on shards: Int, within most: Double, _ perform: (inout ProductWorld) -> Bool
    ) {
        let (began, identifies, first) = (
            world.now, world.checker.identifies.count, world.hosted.discord.events.count
        )
        let isDone = perform(&world)
        let ratio = (world.now - began) / limit(shards)
        world.facts.count("\(name), per cent of the limit", Int(ratio * 100))
        expect(isDone && ratio <= most, "the \(name) is not done after \(most) times the limit")
        expectStarts(of: identifies + shards)
        world.run(seconds: 5)
        let dark = world.hosted.discord.darkSeconds(from: first, at: world.milliseconds).max() ?? 0
        expect(dark == 0, "the \(name) leaves a guild dark for \(dark) s")
    }

    @discardableResult
    private mutating func waitForAll(within seconds: Double, _ name: String) -> Double {
        let began = world.now
        world.run(seconds: seconds) { Self.answering($0) == $0.shards }
        expect(Self.answering(world) == world.shards, "\(name) takes over \(seconds) s")
        return world.now - began
    }

    private mutating func expectStarts(of shards: Int) {
        let (starts, identifies) = (world.facts.counts["starts"] ?? 0, world.checker.identifies.count)
        expect(
            starts * 16 == shards && identifies == shards,
            "\(starts) starts and \(identifies) identifies for \(shards) shards")
    }

    private mutating func watch(seconds: Int) {
        for _ in 0..<seconds / 10 { peak = max(peak, world.traffic(seconds: 10)) }
    }

    private mutating func expect(_ holds: Bool, _ fault: String) {
        if !holds { world.checker.fail("INV-16: \(fault)", world.now) }
    }
}
