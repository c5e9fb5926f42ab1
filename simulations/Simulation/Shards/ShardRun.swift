import GossipCore
import Membership
import Sharding

/// A run with faults that are drawn from a seed. Each run leaves most kinds of fault out (swarm testing).
struct ShardRun {
    var options: ShardOptions
    private var faults: [(at: UInt64, fault: ShardWorld.Fault)] = []
    private var faultsEnd: UInt64

    /// Draws the size, the settings and the faults.
    init(seed: UInt64) {
        var random = SeededGenerator(seed: seed ^ 0x5348_4152_4453)
        func chance(_ count: Int) -> Bool { random.below(count) == 0 }
        options = ShardOptions(seed: seed)
        options.hosts = 3 + random.below(4)
        options.voters = [1, 3, 3, 5][random.below(4)]
        if options.voters > options.hosts { options.voters = 3 }
        options.bots = 2 + random.below(5)
        // In half of the runs there may be fewer shards than bots.
        options.shards = chance(2) ? 1 + random.below(options.bots) : options.bots + random.below(3)
        options.buckets = 1 + random.below(3)
        options.terms.promise = .seconds([10, 10, 20, 60][random.below(4)])
        options.terms.grace = .seconds([3, 5, 10][random.below(3)])
        if seed % 7 == 1 { options.promisesLonger = [0, 0, 10, 50] }
        options.hasLiar = seed % 5 == 2
        if chance(4) {
            // There is one beat in each promise.
            let period = Int(options.terms.promise.nanoseconds / 1_000_000) * 9 / 10
            options.beatMilliseconds = period..<period + 500
        } else {
            options.failsOverFast = seed % 3 == 0
        }
        if chance(2) { options.lossPerMille = random.below(200) }
        if chance(3) { options.duplicationPerMille = random.below(200) }
        if chance(3) { options.replayPerMille = random.below(50) }
        if chance(3) { options.delayMeanMilliseconds = 1 + random.below(60) }
        if chance(2) { options.unknownPerMille = random.below(200) }
        let term = UInt64(options.longestHold.nanoseconds)
        faultsEnd = 5 * term + 20_000_000_000
        for host in 0..<options.hosts { faults.append((0, .start(host))) }
        for bot in 0..<options.bots {
            faults.append((UInt64(random.below(5_000)) * 1_000_000, .startBot(bot)))
        }
        draw(&random, term)
        faults.append((faultsEnd, .heal))
    }

    /// Kills one of five hosts with its bot, without any other fault.
    /// - Parameter kill: the index of the host and of its bot.
    init(killing kill: Int, seed: UInt64) {
        options = ShardOptions(seed: seed)
        options.hosts = 5
        options.bots = 6
        options.shards = 5
        faultsEnd = 120_000_000_000
        for host in 0..<5 { faults.append((0, .start(host))) }
        for bot in 0..<5 { faults.append((UInt64(bot) * 100_000_000, .startBot(bot))) }
        // The sixth bot waits for a shard, on another host.
        faults.append((60_000_000_000, .moveBot(5, to: (kill + 1) % 5)))
        faults.append((60_000_000_000, .startBot(5)))
        faults.append((faultsEnd, .killBot(kill)))
        faults.append((faultsEnd, .crash(kill)))
    }

    private mutating func draw(_ random: inout SeededGenerator, _ term: UInt64) {
        let hosts = options.hosts
        func moment(_ random: inout SeededGenerator) -> UInt64 {
            UInt64(random.below(Int(faultsEnd / 1_000_000))) * 1_000_000
        }
        func span(_ random: inout SeededGenerator) -> UInt64 {
            UInt64(random.below(Int(term * 3 / 2 / 1_000_000))) * 1_000_000
        }
        for kind in 0..<17 where random.below(2) == 0 {
            for _ in 0..<1 + random.below(4) {
                let at = moment(&random)
                let (host, rest) = (random.below(hosts), span(&random))
                switch kind {
                case 0: faults += [(at, .crash(host)), (at + rest, .start(host))]
                case 1: faults += [(at, .crash(host)), (at + rest / 20, .start(host))]
                case 2: faults += [(at, .loseDisk(host)), (at + rest / 4, .start(host))]
                case 3: faults.append((at, .pause(host, nanoseconds: rest, beforeSaying: false)))
                case 4: faults.append((at, .pause(host, nanoseconds: rest, beforeSaying: true)))
                case 5:
                    let side = Set((0..<hosts).filter { _ in random.below(2) == 0 })
                    let isOneWay = random.below(3) == 0
                    faults += [(at, .partition(side, isOneWay: isOneWay)), (at + rest, .healPartition)]
                case 6: faults.append((at, .voters))
                case 7:
                    for each in 0..<hosts {
                        faults += [
                            (at, .crash(each)), (at + rest / UInt64(2 + random.below(9)), .start(each)),
                        ]
                    }
                case 8:
                    for other in 0..<hosts where random.below(2) == 0 {
                        faults.append((at, .opinion(of: other, about: host, isDead: true)))
                    }
                case 9: faults.append((at, .coordinator(.crash(backAfter: rest / 4))))
                case 10:
                    let beforeSaying = random.below(2) == 0
                    faults.append((at, .coordinator(.pause(nanoseconds: rest, beforeSaying: beforeSaying))))
                case 11: faults += [(at, .coordinator(.cutOff)), (at + rest, .healPartition)]
                case 12: faults.append((at, .coordinator(.stop(backAfter: rest / 20))))
                case 13: faults.append((at, .coordinator(.resign)))
                case 14:
                    let most = 1 + random.below(6_000)
                    faults += [
                        (at, .slow(to: host, milliseconds: most / 2..<most + 1)),
                        (at + rest, .slow(to: host, milliseconds: nil)),
                    ]
                case 15:
                    let shards = options.shards
                    let next = [shards, 2 * shards, 3 * shards, (shards + 1) / 2, 1 + random.below(8)]
                    let number = next[random.below(next.count)]
                    let isLive = number > shards && number % shards == 0 && random.below(3) > 0
                    faults.append((at, .resize(to: number, at: host, isLive ? .live : .restartingAll)))
                default:
                    let bot = random.below(options.bots)
                    switch random.below(3) {
                    case 0: faults += [(at, .killBot(bot)), (at + rest / 10, .startBot(bot))]
                    case 1: faults += [(at, .moveBot(bot, to: host)), (at + rest / 10, .startBot(bot))]
                    default: faults.append((at, .leaveBot(bot)))
                    }
                }
            }
        }
        faults.removeAll { $0.at >= faultsEnd }
    }

    /// - Parameter bound: the seconds after the last fault within which every bot that can get a shard must run it.
    func perform(bound: Double? = nil, sink: ((String) -> Void)? = nil) -> ShardOutcome {
        var world = ShardWorld(options: options)
        world.sink = sink
        for (at, fault) in faults.sorted(by: { $0.at < $1.at }) { world.schedule(.fault(fault), after: at) }
        world.run(until: faultsEnd)
        // A simulated bot has one request at a time, so a beat sometimes makes it miss its turn to identify.
        // Each shard that a resize moves may have to wait for a whole promise.
        let moves = Double(world.record?.size?.shards ?? 0) + 3
        let limit = bound ?? Double(options.bots) * 18 + options.longestHold.seconds * moves + 60
        var settled: Double?
        var step: UInt64 = 0
        while settled == nil, Double(step) / 2 < limit, world.checker.violation == nil {
            step += 1
            world.run(until: faultsEnd + step * 500_000_000)
            if world.isSettled { settled = Double(step) / 2 }
        }
        if settled == nil, world.checker.violation == nil {
            world.checker.violation =
                "liveness: \(world.running) of \(options.bots) bots run after \(limit) s"
        }
        // Runs on for a while, to see late messages.
        if bound == nil { world.run(until: world.time + 20_000_000_000) }
        return world.outcome(settledAfter: settled)
    }
}

extension ShardWorld {
    func outcome(settledAfter: Double?) -> ShardOutcome {
        ShardOutcome(
            seed: options.seed, violation: checker.violation, facts: facts, digest: digest,
            settledAfter: settledAfter, finalState: checker.violation == nil ? [] : finalState)
    }

    /// The number of bots that run a shard.
    var running: Int { bots.count { if case .running = $0.state { true } else { false } } }

    /// The state of all bots, hosts and registers, for the report of a failed run.
    var finalState: [String] {
        bots.enumerated().map { index, bot in
            "bot \(index) on \(bot.host), target \(bot.target): \(bot.state), shard \(bot.shard.map { "\($0.number) of \($0.count)" } ?? "-")"
        }
            + hosts.map { host in
                let isVoter = voters.contains(host.id) ? "voter" : ""
                return
                    "host \(host.index) \(isVoter), up \(host.shards != nil), paused \(host.pausedUntil > time)"
            }
            + registers.sorted { $0.key < $1.key }.map { key, value in
                let slots = SlotBlock(encoded: value).map { "\($0.term): \($0.slots.compactMap(\.session))" }
                return "register \(slots ?? "\(String(describing: PoolRecord(encoded: value)))")"
            }
    }

    /// Whether every living bot runs a shard, or every shard has a bot. If a resize lacks bots, the others run.
    var isSettled: Bool {
        guard let record, let size = record.size else { return false }
        let shards = min(size.shards, record.formerShards ?? size.shards)
        return running >= min(shards, bots.count { if case .down = $0.state { false } else { true } })
    }
}
