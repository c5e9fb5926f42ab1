import GossipCore
import ShardRunner
import Sharding

/// One fault of a program, an `exec`, a node or a host, and how long it may keep a guild dark (docs/internals/invariants.md, Clusters).
struct HostFault {
    enum Kind: CaseIterable {
        case crash, exitWithZero, hang, hangBeforeLogin
        /// Each start of one cluster fails, on every host.
        case brokenCluster
        /// Each start on one host fails.
        case brokenHost
        case silentUplink, execKilled, execStopped, execLeaves, execPaused, nodeRestart, hostDies, partition
    }

    let kind: Kind
    let host: Int
    private let address: HostedBot.Address
    let beganAt: Double
    let endsAt: Double
    private(set) var isRepaired = false
    /// Whether other hosts can take its clusters before the repair.
    private var hasEscape: Bool

    /// Strikes a random program, or its host.
    init?(_ kind: Kind, in world: inout ProductWorld) {
        guard let (address, program) = world.hosted.programs.randomElement(using: &world.random) else {
            return nil
        }
        (self.kind, self.address, host, beganAt) = (kind, address, address.host, world.now)
        let seconds =
            switch kind {
            case .crash, .exitWithZero, .hang: 0
            case .execPaused, .nodeRestart: 3
            case .hangBeforeLogin, .brokenCluster: 50 + world.random.below(30)
            case .brokenHost, .silentUplink, .execKilled, .execStopped, .execLeaves, .hostDies, .partition:
                10 + world.random.below(100)
            }
        endsAt = beganAt + Double(seconds)
        hasEscape = world.hosts.count > 1
        if kind == .silentUplink { hasEscape = world.hosted.programs.contains { $0.at.host != address.host } }
        world.note("\(kind)", "at host \(host), \(program.identity), for \(seconds) s")
        strike(&world, shard: program.numbers[0])
        if kind == .hostDies || kind == .partition {
            hasEscape = world.hosts.indices.contains { $0 != address.host && world.hosts[$0].reachesMajority }
        }
    }

    private func strike(_ world: inout ProductWorld, shard: Int) {
        var broken = world.hosted.code
        (broken.life, broken.exitCode) = (
            UInt64([200, 1_000, 5_000][world.random.below(3)]), Int32(world.random.below(2))
        )
        switch kind {
        case .crash, .exitWithZero: break
        case .hang: world.hosted[address]?.isHung = true
        case .hangBeforeLogin: world.hosted.flaw = (shard, GatedProgram.Code(startSpan: nil), 1)
        case .brokenCluster: world.hosted.flaw = (shard, broken, .max)
        case .brokenHost: world.hosted.execs[host].code = broken
        case .silentUplink: world.hosted.execs[host].isUplinkSilent = true
        case .execKilled: world.killExec(host)
        case .execStopped: world.hand(.end, to: host)
        case .execLeaves: world.hand(.leave, to: host)
        case .execPaused: world.hosted.execs[host].pausedUntil = world.milliseconds + 3_000
        case .nodeRestart:
            if world.random.below(2) == 0 { world.killNode(host) } else { world.stopNode(host) }
        case .hostDies: world.cutPower(of: host)
        case .partition: world.partition(sides: world.hosts.indices.map { $0 == host ? 1 : 0 })
        }
        if [.crash, .exitWithZero, .hangBeforeLogin, .brokenCluster, .brokenHost].contains(kind) {
            world.endProgram(address, code: kind == .exitWithZero ? 0 : 137)
        }
    }

    mutating func repairIfDue(_ world: inout ProductWorld) {
        guard world.now >= endsAt, !exchange(&isRepaired, with: true) else { return }
        world.sink?("\(world.now) repair of \(kind)")
        switch kind {
        case .crash, .exitWithZero, .hang, .execPaused: break
        case .hangBeforeLogin, .brokenCluster: world.hosted.flaw = nil
        case .brokenHost: world.hosted.execs[host].code = nil
        case .silentUplink: world.hosted.execs[host].isUplinkSilent = false
        case .execKilled, .nodeRestart, .hostDies: world.powerOn(host)
        case .execStopped, .execLeaves:
            world.hosted.execs[host].isRestarting = world.hosted.execs[host].host != nil
            world.powerOn(host)
        case .partition: world.heal()
        }
    }

    var disturbsNodes: Bool { [.nodeRestart, .hostDies, .partition].contains(kind) }

    /// The guilds that it touches now. No other guild may lose a message.
    /// - Parameter programs: as they were before this step.
    func victims(among programs: [(at: HostedBot.Address, program: GatedProgram)], _ world: ProductWorld)
        -> [Int]
    {
        let touched = programs.filter { address, program in
            switch kind {
            case .execPaused, .nodeRestart: false
            case .crash, .exitWithZero, .hang: address == self.address
            case .hangBeforeLogin, .brokenCluster, .brokenHost:
                address == self.address || program.code.life != nil || program.code.startSpan == nil
            case .silentUplink, .execKilled, .execStopped, .execLeaves: address.host == host
            case .hostDies, .partition: !world.hosts[address.host].reachesMajority
            }
        }
        // The only `exec` also has the clusters that are in back-off.
        if kind == .execKilled, !hasEscape { return Array(0..<SimulatedDiscord.guilds) }
        return touched.flatMap { SimulatedDiscord.guilds(of: $1.numbers, count: $1.count) }
    }

    /// When a healthy program has been started for its victims, at the latest. Turns to identify come on top.
    func deadline(in world: ProductWorld) -> Double {
        let (lease, backOff) = (world.hosted.hasShortLeases ? 25.0 : 85.0, 35.0)
        let stoppedAt =
            beganAt + min(Double(world.hosted.code.stopSpan) / 1_000, 30)
            + (kind == .execLeaves && hasEscape ? 30 : 0)
        return switch kind {
        case .execPaused, .nodeRestart: beganAt
        case .crash, .exitWithZero: beganAt + 2
        case .hang: beganAt + 45
        case .hangBeforeLogin: beganAt + 135
        case .brokenCluster: endsAt + backOff
        case .brokenHost: hasEscape ? beganAt + 25 : endsAt + backOff
        case .silentUplink: hasEscape ? beganAt + 50 : endsAt + 10
        case .execKilled: (hasEscape ? beganAt : endsAt) + 8
        case .execStopped, .execLeaves: max(stoppedAt, hasEscape ? 0 : endsAt) + 8
        case .hostDies, .partition: (hasEscape ? beganAt : endsAt + 15) + lease
        }
    }
}
