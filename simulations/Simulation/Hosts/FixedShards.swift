import GossipCore
import Membership
import ShardRunner
import Sharding

/// The twin of a `HostedBot`: the same bot under the same faults, with fixed shards under systemd. It is the measure of INV-21
/// (docs/internals/invariants.md, Fail open). Times are true milliseconds.
struct FixedShards {
    private struct Process {
        let shards: [Int]
        /// Its own, and those on which a fault has met its counterpart.
        var hosts: Set<Int>
        var program: GatedProgram?
        var restartsAt: UInt64 = 0
        var pause: (since: UInt64, lastAt: UInt64)?
        var hadHandicap = false
    }

    /// Seconds for each fault.
    static let margin = 15
    /// `RestartSec`.
    private static let restartSpan: UInt64 = 5_000
    private static let turnSpan: UInt64 = 6_000
    /// A process outlasts its last beat by 55 s, and the voters may need the margin to recover.
    private static let holdSpan: UInt64 = 40_000

    /// The exception of INV-21: on these hosts nothing starts, and processes hold their events and end after `holdSpan`.
    var stoppedHosts: Set<Int> = []
    private var processes: [Process]
    private var discord = SimulatedDiscord()
    /// The first event of `HostedBot.discord` that has a counterpart here.
    private let firstEvent: Int
    private let count: Int
    /// By bucket: the shards that wait, and those that have had their turns since nobody last waited.
    private var lines: [(waiting: Set<Int>, served: Set<Int>, opensAt: UInt64)]
    /// For each shard, how much longer it would have waited at the end of its line. The order of a line is arbitrary.
    private var luck: [UInt64]

    /// Copies a bot that is at rest.
    init(of world: ProductWorld) {
        processes = world.hosted.programs.map {
            Process(shards: $1.numbers, hosts: [$0.host], program: $1.twin)
        }
        (count, firstEvent) = (world.shards, world.hosted.discord.events.count)
        lines = Array(repeating: ([], [], 0), count: world.buckets)
        luck = Array(repeating: 0, count: count)
    }

    var isCalm: Bool { processes.allSatisfy { $0.program?.served == $0.shards } }

    /// A fault is about to strike. It meets the same clusters in both runs, wherever Rollcall has moved them.
    mutating func follow(_ programs: [(at: HostedBot.Address, program: GatedProgram)]) {
        for (address, program) in programs {
            processes[place(of: program.numbers[0])].hosts.insert(address.host)
        }
    }

    mutating func crash(_ shard: Int, at now: UInt64) { end(place(of: shard), until: now + Self.restartSpan) }

    mutating func invalidate(_ shard: Int, at now: UInt64) {
        let place = place(of: shard)
        processes[place].program?.invalidate(shard, at: now)
    }

    mutating func block(_ shard: Int, until end: UInt64) {
        let place = place(of: shard)
        processes[place].program?.block(until: end)
        processes[place].restartsAt = max(
            processes[place].restartsAt, processes[place].program == nil ? end : 0)
    }

    private func place(of shard: Int) -> Int { processes.firstIndex { $0.shards.contains(shard) } ?? 0 }

    private mutating func end(_ place: Int, until time: UInt64) {
        (processes[place].program, processes[place].restartsAt) = (nil, time)
        for shard in processes[place].shards { lines[shard % lines.count].waiting.remove(shard) }
    }

    private func isStopped(_ place: Int) -> Bool { !stoppedHosts.isDisjoint(with: processes[place].hosts) }

    /// Call it ten times a second.
    mutating func step(beside bot: HostedBot, at now: UInt64) {
        let events = discord.write(at: now)
        for place in processes.indices {
            supervise(place, beside: bot, at: now)
            guard var program = processes[place].program.take() else { continue }
            let isSilent = processes[place].hosts.contains { bot.execs[$0].isUplinkSilent }
            program.setUplink(isSilent: isSilent, refused: bot.refusedShards, at: now)
            program.take(.lease(until: isStopped(place) ? .zero : GatedProgram.never), at: now)
            for event in events { program.receive(event) }
            let (messages, handled) = program.step(at: now, clock: .zero)
            for event in handled { _ = discord.onHandled(event, at: now) }
            for case .identify(let shard) in messages { lines[shard % lines.count].waiting.insert(shard) }
            processes[place].program = program
        }
        for bucket in lines.indices { advanceLine(bucket, at: now) }
    }

    private mutating func supervise(_ place: Int, beside bot: HostedBot, at now: UInt64) {
        let (process, isStopped) = (processes[place], isStopped(place))
        var isOff = process.hosts.contains { bot.execs[$0].isPoweredOff || bot.execs[$0].isStopping }
        if isStopped, !isOff { processes[place].hadHandicap = true }
        if isStopped {
            let since =
                process.pause.flatMap { now - $0.lastAt < Self.margin * 1_000 ? $0.since : nil } ?? now
            processes[place].pause = (since, now)
            isOff =
                isOff
                || now - since > (process.program?.hasSaidHello == false ? Self.restartSpan : Self.holdSpan)
        }
        if isOff {
            end(place, until: max(now, process.restartsAt))
        } else if processes[place].program?.exit(at: now, clock: .zero) != nil {
            end(place, until: now + Self.restartSpan)
        } else if process.program == nil, now >= process.restartsAt, !isStopped {
            processes[place].program = GatedProgram(fixedTo: process.shards, of: count, bot.code, at: now)
        }
    }

    private mutating func advanceLine(_ bucket: Int, at now: UInt64) {
        guard let shard = lines[bucket].waiting.filter({ !isStopped(place(of: $0)) }).min() else {
            return lines[bucket].served = []
        }
        for earlier in lines[bucket].served { luck[earlier] += 100 }
        guard now >= lines[bucket].opensAt else { return }
        lines[bucket].waiting.remove(shard)
        lines[bucket].served.insert(shard)
        lines[bucket].opensAt = now + Self.turnSpan
        processes[place(of: shard)].program?.take(.turn(shard: shard), at: now)
    }

    /// - Returns: for each shard, its seconds without an answer under Rollcall and here, and whether an exception has applied.
    func compare(with bot: HostedBot, at now: UInt64) -> [(own: Int, fixed: Int, hadHandicap: Bool)] {
        let (own, fixed) = (
            bot.discord.darkSeconds(from: firstEvent, at: now), discord.darkSeconds(from: 0, at: now)
        )
        return (0..<count).map {
            (own[$0], fixed[$0] + Int(luck[$0] / 1_000), processes[place(of: $0)].hadHandicap)
        }
    }
}

extension ProductWorld {
    /// The hosts that cannot know whether others have their shards, and so stop under `stop`.
    /// - Parameter voters: as before the faults.
    func hostsInDoubt(voters: [Int]) -> Set<Int> {
        Set(hosts.indices).filter { host in
            let isServed = hosts.indices.contains {
                ($0 == host || !hosted.isLoopbackOnly) && hosts[$0].side == hosts[host].side
                    && hosts[$0].reachesMajority
            }
            return !isServed && (voters != [host] || !hosted.execs[host].wasServed)
        }
    }

    /// Runs until the bot and its twin have been at rest for so many seconds.
    mutating func rest(for seconds: Double, within limit: Double) {
        var restlessAt = now
        run(seconds: limit) {
            if !$0.hosted.isCalm || $0.reachableGuilds.count < SimulatedDiscord.guilds
                || $0.coordinator == nil
                || $0.twin?.isCalm == false
            {
                restlessAt = $0.now
            }
            return $0.now - restlessAt >= seconds
        }
        if now - restlessAt < seconds { checker.fail("INV-16: the programs do not come to rest", now) }
    }
}
