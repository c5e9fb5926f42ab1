import GossipCore
import Membership
import Sharding

/// A request of a `ShardBot` that has no answer yet.
struct ShardCall {
    var request: ShardRequest
    var bot: Int
    var number: Int
    var host: Int
    var boot: Int32
    /// Set once the node has read the request.
    var id: RequestID?
    /// Whether a pause of the node holds the answer back.
    var isLate = false
}

/// Connects `ShardBot`s to the nodes and to `ShardChecker`.
extension ProductWorld {
    /// Starts the nodes, but no bot. All clocks are wrong by up to 0.4 %, the most that the design allows.
    init(_ options: ShardOptions, prepare: (inout World) -> Void = { _ in }) {
        var random = SeededGenerator(seed: ~options.seed)
        func clock() -> VirtualClock {
            VirtualClock(
                origin: UInt64(1_000 + random.below(1_000_000)) * 1_000_000_000,
                driftPartsPerMillion: Int64(random.below(8_001)) - 4_000)
        }
        self.init(seed: options.seed, hosts: options.hosts, shards: options.shards, buckets: options.buckets)
        {
            $0.options.settings.shardTerms = options.terms
            for host in 0..<options.hosts {
                ($0.hosts[host].clock, $0.hosts[host].region) = (clock(), "region-\(host)")
                $0.hosts[host].expects = host < options.voters ? options.voters : 0
                $0.hosts[host].mayVote = host < options.voters + (options.hasSpareVoter ? 1 : 0)
            }
            prepare(&$0)
        }
        tick = Self.step / 32
        shardBots = (0..<options.bots).map {
            ShardBot(
                options, host: $0 % options.hosts, instance: "bot-\($0)", clock: clock(), seed: random.next())
        }
    }

    var runningShardBots: Int { shardBots.count { $0.state == .running } }

    /// The newest value of the pool's register that a running voter has accepted. It may not be decided.
    var acceptedRecord: PoolRecord? {
        hosts.indices.compactMap(acceptedRecord(at:)).max { ($0.term, $0.renewal) < ($1.term, $1.renewal) }
    }

    func acceptedRecord(at host: Int) -> PoolRecord? {
        mesh.hosts[host].process?.roster.node.copy(of: ShardRegisters.pool(Self.application))
            .flatMap(PoolRecord.init(encoded:))
    }

    /// The host that `acceptedRecord` names.
    var electedHost: Int? { acceptedRecord.flatMap { mesh.hostOfID[$0.coordinator] } }

    mutating func runShardBots() {
        let time = mesh.time
        for bot in shardBots.indices { drive(bot) { $0.time = time } }
        // A holder and its standbys switch at the same instant. The holder has the lowest shard, and goes first.
        let due = shardBots.indices.compactMap { bot in
            shardBots[bot].next.flatMap { $0.start <= time ? ($0.shard.number, bot) : nil }
        }
        for (_, bot) in due.sorted(by: <) { drive(bot) { $0.switchOver() } }
        for bot in shardBots.indices { drive(bot) { $0.wake() } }
        for call in exchange(&shardCalls, with: []) { advance(call) }
        checker.violation = checker.violation ?? shardChecker.violation
        // The longest run has a tenth of this.
        if mesh.facts.events > 3_000_000 { checker.fail("INV-8: too many events", now) }
    }

    private mutating func advance(_ call: ShardCall) {
        var call = call
        guard mesh.hosts[call.host].isUp, mesh.hosts[call.host].boots == call.boot else { return }
        if mesh.hosts[call.host].isPaused {
            if let id = call.id, mesh.shardAnswers[id] != nil { call.isLate = true }
        } else if call.id == nil {
            call.id = mesh.send(call.request, to: call.host)
            liar?.answer(call, shards: shards, in: &mesh, &facts)
        } else if let id = call.id, let answer = mesh.shardAnswers.removeValue(forKey: id) {
            mesh.trace.record(.answered, at: mesh.time, host: call.host, number: id.number)
            sink?("\(now) host \(call.host) answers bot \(call.bot): \(answer)")
            return drive(call.bot) { $0.onAnswer(answer, to: call.number, isLate: call.isLate) }
        }
        shardCalls.append(call)
    }

    private mutating func drive(_ bot: Int, _ act: (inout ShardBot) -> Void) {
        act(&shardBots[bot])
        for effect in exchange(&shardBots[bot].effects, with: []) {
            sink?("\(now) bot \(bot): \(effect)")
            switch effect {
            case .ask(let request, let number, let host):
                // A bot reaches the same hosts as its own host.
                let side = mesh.hosts[shardBots[bot].host].side
                if mesh.network.isBlocked(from: side, to: mesh.hosts[host].side) { continue }
                shardCalls.append(
                    ShardCall(
                        request: request, bot: bot, number: number, host: host, boot: mesh.hosts[host].boots))
            case .starts(let shard, let since): shardChecker.starts(bot, shard, at: mesh.time, since: since)
            case .stops(let time): shardChecker.stops(bot, at: time)
            case .identifies(let shard, let isExcused):
                shardChecker.identifies(shard, at: mesh.time, isExcused: isExcused)
            case .note(let event): facts.count(event)
            }
        }
    }
}
