import GossipCore
import Membership
import Sharding

/// A run with faults that are drawn from a seed. Each run leaves most kinds of fault out (swarm testing).
struct ShardRun {
    enum Fault: String, CaseIterable {
        case crash, restart, lostDisk, allCrash, pause, pauseBeforeAnswer, partition, falseDeath, slowHost
        case coordinatorCrashes, coordinatorPauses, coordinatorCutOff, coordinatorStops, coordinatorResigns
        /// The coordinator hears nothing for a moment, so it does not learn whether its change was decided.
        case unknownOutcome
        case resize, botRestarts, botMoves, botLeaves
    }

    private enum Step {
        case fault(Fault)
        case crash(Int)
        case start(Int)
        case startBot(Int)
        case endDelay(Int)
        case heal
    }

    private var options: ShardOptions
    private var world: ProductWorld
    /// In the order of time.
    private var plan: [(at: Double, step: Step)] = []
    /// Seconds by which the promise of a host is longer. Each start picks one of these, as if the operator changed
    /// the setting node by node. Bots follow the promise in each answer.
    private let promisesLonger: [Int]

    /// The time after which the shard of a silent session is free.
    private var hold: Double {
        (options.terms.promise + options.terms.grace).seconds + Double(promisesLonger.max() ?? 0)
    }

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        SignatureScheme.$current.withValue(.double) {
            var run = ShardRun(seed: seed)
            run.world.sink = sink
            run.injectFaults()
            return run.settle()
        }
    }

    private init(seed: UInt64) {
        var random = SeededGenerator(seed: seed ^ 0x5348_4152_4453)
        func chance(_ count: Int) -> Bool { random.below(count) == 0 }
        options = ShardOptions(seed: seed, hosts: 3 + random.below(4), hasSpareVoter: true, botsRoam: true)
        options.voters = [1, 3, 3, options.hosts < 5 ? 3 : 5][random.below(4)]
        options.bots = 2 + random.below(5)
        // In half of the runs there may be fewer shards than bots.
        options.shards = chance(2) ? 1 + random.below(options.bots) : options.bots + random.below(3)
        options.buckets = 1 + random.below(3)
        options.terms.promise = .seconds([10, 10, 20, 60][random.below(4)])
        options.terms.grace = .seconds([3, 5, 10][random.below(3)])
        promisesLonger = seed % 7 == 1 ? [0, 0, 10, 50] : [0]
        if chance(4) {
            // There is one beat in each promise.
            let period = Int(options.terms.promise.nanoseconds / 1_000_000) * 9 / 10
            options.beatMilliseconds = period..<period + 500
        } else {
            options.failsOverFast = seed % 3 == 0
        }
        let hasLiar = seed % 5 == 2
        if hasLiar { options.hosts = max(options.hosts, options.voters + 2) }
        world = ProductWorld(options) { $0.options.voting = Options.quickVoting }
        if hasLiar { world.liar = ShardLiar(host: options.hosts - 1) }
        var network = NetworkConditions()
        if chance(2) { network.loss = Double(random.below(200)) / 1_000 }
        if chance(3) { network.duplication = Double(random.below(200)) / 1_000 }
        if chance(3) { network.replay = Double(random.below(50)) / 1_000 }
        if chance(2) { network.reordering = Double(random.below(100)) / 1_000 }
        network.reorderingMax = .seconds(chance(2) ? 2 : 120)
        network.delayMean = .milliseconds(chance(3) ? 1 + random.below(60) : 2)
        world.mesh.perform(.conditions(network))
        for bot in world.shardBots.indices {
            if chance(3) { world.shardBots[bot].instance = nil }
            world.shardBots[bot].hasHook = chance(2)
            world.shardBots[bot].canSwitch = world.shardBots[bot].hasHook && !chance(3)
            schedule(.startBot(bot), after: draw(5))
        }
    }

    private mutating func below(_ count: Int) -> Int { world.random.below(count) }
    private mutating func draw(_ seconds: Double) -> Double { Double(below(Int(seconds * 1_000))) / 1_000 }

    private mutating func schedule(_ step: Step, after seconds: Double) {
        let at = world.now + seconds
        plan.insert((at, step), at: plan.firstIndex { $0.at > at } ?? plan.count)
    }

    private mutating func injectFaults() {
        let end = 5 * hold + 20
        for fault in Fault.allCases where below(2) == 0 {
            for _ in 0...below(4) { schedule(.fault(fault), after: draw(end)) }
        }
        while let next = plan.first, next.at < end, world.checker.violation == nil {
            plan.removeFirst()
            world.run(seconds: next.at - world.now)
            world.sink?("\(world.now) \(next.step)")
            switch next.step {
            case .fault(let fault): inject(fault, seconds: draw(hold * 1.5))
            case .crash(let host): world.killNode(host)
            case .start(let host): start(host)
            case .startBot(let bot): world.shardBots[bot].start()
            case .endDelay(let host): world.delay(to: host, seconds: 0)
            case .heal: world.heal()
            }
        }
        world.run(seconds: end - world.now)
    }

    private mutating func inject(_ fault: Fault, seconds: Double) {
        var (host, bot) = (below(options.hosts), below(options.bots))
        switch fault {
        case .coordinatorCrashes, .coordinatorPauses, .coordinatorCutOff, .coordinatorStops,
            .coordinatorResigns,
            .unknownOutcome:
            guard let elected = world.electedHost, world.mesh.hosts[elected].isHealthy else { return }
            host = elected
        case .lostDisk:
            host = options.hosts - 1
            if world.mesh.hosts[host].mayVote { return }
        case .resize: guard world.mesh.hosts[host].isHealthy else { return }
        default: break
        }
        world.note(fault.rawValue, "host \(host), bot \(bot), \(seconds) s")
        switch fault {
        case .crash: crash(host, for: seconds)
        case .restart: crash(host, for: seconds / 20)
        case .coordinatorCrashes: crash(host, for: seconds / 4)
        case .allCrash: for host in 0..<options.hosts { crash(host, for: seconds / Double(2 + below(9))) }
        case .lostDisk:
            crash(host, for: seconds / 4)
            world.mesh.perform(.loseIdentity(host))
        case .coordinatorPauses where below(2) == 0, .pause: world.mesh.pause(host, for: .seconds(seconds))
        case .coordinatorPauses, .pauseBeforeAnswer: world.pauseBeforeAnswer(host, seconds: seconds)
        case .partition:
            let sides = (0..<options.hosts).map { _ in UInt8(below(2)) }
            world.partition(sides: sides, only: below(3) == 0 ? .outward : nil)
            schedule(.heal, after: seconds)
        case .coordinatorCutOff:
            // It still reaches the hosts that do not vote.
            let sides: [UInt8] = (0..<options.hosts).map {
                $0 == host ? 1 : world.voters.contains($0) ? 2 : 0
            }
            world.mesh.perform(
                .partition(sides: sides, blocked: [.init(from: 1, to: 2), .init(from: 2, to: 1)]))
            schedule(.heal, after: seconds)
        case .unknownOutcome:
            let record = world.acceptedRecord
            world.run(seconds: 1) { $0.acceptedRecord != record }
            world.isolate(host, only: .inward)
            schedule(.heal, after: 1 + draw(3))
        case .coordinatorStops:
            world.stopNode(host)
            schedule(.crash(host), after: draw(0.4))
            schedule(.start(host), after: 0.4 + seconds / 20)
        case .coordinatorResigns: world.resign(host)
        case .falseDeath: world.mesh.attack(host, with: .accusations, count: 3)
        case .slowHost:
            world.delay(to: host, seconds: draw(6))
            schedule(.endDelay(host), after: seconds)
        case .resize: resize(at: host)
        case .botRestarts, .botMoves:
            world.shardBots[bot].kill()
            if fault == .botMoves { world.shardBots[bot].host = host }
            schedule(.startBot(bot), after: seconds / 10)
        case .botLeaves: world.shardBots[bot].isLeaving = true
        }
    }

    private mutating func resize(at host: Int) {
        let shards = options.shards
        let next = [shards, 2 * shards, 3 * shards, (shards + 1) / 2, 1 + below(8)][below(5)]
        let isLive = next > shards && next % shards == 0 && below(3) > 0
        world.mesh.send(
            .resize(ProductWorld.application, shards: next, isLive ? .live : .restartingAll), to: host)
    }

    private mutating func crash(_ host: Int, for seconds: Double) {
        world.killNode(host)
        schedule(.start(host), after: seconds)
    }

    private mutating func start(_ host: Int) {
        let longer = promisesLonger[below(promisesLonger.count)]
        world.mesh.options.settings.shardTerms.promise = options.terms.promise + .seconds(longer)
        world.startNode(host)
    }

    /// Ends all faults. Then every bot must get a shard, or every shard a bot. If a resize lacks bots, the others run.
    private mutating func settle() -> ShardOutcome {
        world.heal()
        world.mesh.perform(.conditions(NetworkConditions()))
        for host in 0..<options.hosts {
            world.delay(to: host, seconds: 0)
            start(host)
        }
        for bot in 0..<options.bots { world.shardBots[bot].start() }
        // Each shard that a resize moves may have to wait for a whole promise.
        let moves = Double(world.acceptedRecord?.size?.shards ?? 0) + 3
        let (start, limit) = (world.now, Double(options.bots) * 18 + hold * moves + 60)
        var settled: Double?
        world.run(seconds: limit) {
            guard let record = $0.record, let size = record.size,
                $0.runningShardBots >= min(size.shards, record.formerShards ?? .max, $0.shardBots.count)
            else { return false }
            settled = ($0.now - start).rounded(.up)
            return true
        }
        if settled == nil {
            world.checker.fail("liveness: \(world.runningShardBots) of \(options.bots) bots run", world.now)
        }
        // Runs on for a while, to see late messages.
        world.run(seconds: 20)
        var outcome = world.outcome(seed: options.seed)
        outcome.facts.add(world.mesh.facts, terms: world.acceptedRecord?.term ?? 0)
        outcome.settledAfter = settled
        return outcome
    }
}
