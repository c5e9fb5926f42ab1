import GossipCore
import Membership
import Sharding

// The part of the agent that serves shards.
extension ShardWorld {
    mutating func start(_ host: Int) {
        guard hosts[host].shards == nil else { return }
        hosts[host].life += 1
        hosts[host].boots += 1
        hosts[host].pausedUntil = 0
        hosts[host].pausesNext = 0
        hosts[host].wakeAt = .max
        let boot = random.next()
        var terms = options.terms
        let longer = options.promisesLonger[Int(boot % UInt64(options.promisesLonger.count))]
        terms.promise = terms.promise + .seconds(longer)
        if longer > 0 { facts.count("hosts with longer promises") }
        hosts[host].shards = Shards(own: hosts[host].id, boot: boot, terms: terms)
        tellVoters(host)
        for other in hosts where other.index != host {
            handle(.member(other.id, isDead: other.shards == nil), at: host)
        }
        handle(.pool(application, PoolWish(shards: options.shards, buckets: options.buckets)), at: host)
        plan(host)
        suspect(host, isDead: false)
    }

    mutating func crash(_ host: Int) {
        guard hosts[host].shards != nil else { return }
        hosts[host].shards = nil
        hosts[host].life += 1
        facts.count("crashes")
        suspect(host, isDead: true)
    }

    func isUp(_ host: Int) -> Bool { hosts[host].shards != nil }

    mutating func tellVoters(_ host: Int) {
        guard isUp(host) else { return }
        handle(.voters(voters, isVoter: voters.contains(hosts[host].id)), at: host)
    }

    /// The failure detectors of all other hosts report this after a while, whether it is true or not.
    mutating func suspect(_ host: Int, isDead: Bool) {
        for other in 0..<hosts.count where other != host {
            schedule(
                .fault(.opinion(of: other, about: host, isDead: isDead)), after: milliseconds(1_000..<12_000))
        }
    }

    mutating func handle(_ input: ShardInput, at host: Int) {
        guard var shards = hosts[host].shards else { return }
        if hosts[host].pausedUntil > time {
            // The process reads it after the pause.
            let rest = hosts[host].pausedUntil - time + 1
            switch input {
            case .message(let sender, let bytes):
                return schedule(.message(from: sender, to: host, bytes), after: rest)
            case .decided(let key, let outcome):
                return schedule(.outcome(host: host, life: hosts[host].life, key, outcome), after: rest)
            case .wake:
                hosts[host].wakeAt = time + rest
                return schedule(.wake(host: host, life: hosts[host].life), after: rest)
            default: return schedule(.request(host: host, input, life: hosts[host].life), after: rest)
            }
        }
        var outbox = ShardOutbox()
        let now = hosts[host].clock.monotonic(at: time)
        shards.handle(input, at: now, into: &outbox)
        hosts[host].shards = shards
        if hosts[host].pausesNext > 0, !outbox.messages.isEmpty || !outbox.answers.isEmpty {
            // This is the worst moment for a pause: after the decision, but before the answer leaves.
            facts.count("pauses before an answer")
            let pause = hosts[host].pausesNext
            hosts[host].pausesNext = 0
            hosts[host].pausedUntil = time + pause
            schedule(.output(host: host, life: hosts[host].life, outbox), after: pause)
        } else {
            carryOut(outbox, of: host)
        }
        plan(host)
    }

    private mutating func plan(_ host: Int) {
        guard let deadline = hosts[host].shards?.nextDeadline else { return }
        let at = max(hosts[host].clock.trueTime(of: deadline, after: time), time + 1_000_000)
        guard at < hosts[host].wakeAt else { return }
        hosts[host].wakeAt = at
        schedule(.wake(host: host, life: hosts[host].life), after: at - time)
    }

    mutating func wake(_ host: Int, _ life: Int) {
        guard hosts[host].life == life else { return }
        // An earlier wake replaced this one.
        guard hosts[host].wakeAt == time else { return }
        hosts[host].wakeAt = .max
        if voters.contains(hosts[host].id) { handle(.copy(application, copy(at: host)), at: host) }
        handle(.wake, at: host)
    }

    /// - Parameter isLate: whether a pause held the output back.
    mutating func carryOut(_ outbox: ShardOutbox, of host: Int, isLate: Bool = false) {
        for (key, change) in outbox.proposals { propose(key, change, by: host) }
        for (target, bytes) in outbox.messages {
            guard let place = hosts.firstIndex(where: { $0.id == target }) else { continue }
            send(bytes, from: host, to: place)
        }
        for (request, answer) in outbox.answers {
            guard let pending = pendingRequests.removeValue(forKey: request.number) else { continue }
            schedule(
                .response(bot: pending.bot, request: request.number, answer, isLate: isLate),
                after: milliseconds(1..<100))
        }
    }

    /// Answers a question of a host before the coordinator does: the bot has a shard, and may run it for ten minutes.
    private mutating func lie(about bytes: [UInt8], to host: Int) {
        guard case .question(let number, _, let question)? = ShardMessage(encoded: bytes) else { return }
        let answer: CoordinatorAnswer
        switch question {
        case .beat: answer = .renewed(promise: 600_000)
        case .connect(let request, _, _, _, _):
            let session = SessionID(
                high: request.high, low: request.low | UInt64(random.below(options.shards)))
            answer = .connected(session, shards: UInt64(options.shards), promise: 600_000, sleep: 0)
        case .identify: answer = .permit
        case .claim, .end, .giveBack, .resize, .release, .succeed, .switchOver: return
        }
        facts.count("lies")
        let liar = NodeID(high: 0xBAD, low: 1)
        for lie in [ShardMessage.answer(number, answer), .coordinator(application, liar)] {
            schedule(.message(from: liar, to: host, lie.encoded), after: milliseconds(0..<5))
        }
    }

    private mutating func send(_ bytes: [UInt8], from host: Int, to target: Int) {
        facts.count("messages")
        if options.hasLiar, !isHealed, chance(10) { lie(about: bytes, to: host) }
        guard !isCut(host, target) else { return facts.count("messages blocked") }
        if !isHealed {
            if perMille(options.lossPerMille) { return facts.count("messages lost") }
            if perMille(options.duplicationPerMille) {
                schedule(.message(from: hosts[host].id, to: target, bytes), after: milliseconds(0..<2_000))
            }
            if perMille(options.replayPerMille) {
                facts.count("messages replayed")
                schedule(.message(from: hosts[host].id, to: target, bytes), after: milliseconds(0..<120_000))
            }
        }
        schedule(
            .message(from: hosts[host].id, to: target, bytes),
            after: milliseconds(slow[target] ?? 0..<1 + 2 * options.delayMeanMilliseconds))
    }
}
