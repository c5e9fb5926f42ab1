import GossipCore
import Membership
import Sharding

// The behaviour of bots.
extension ShardWorld {
    enum BotStep {
        case begin
        case beat
        /// No answer came in time.
        case giveUp(request: UInt64)
        case promiseEnds
        case closed
        case identify
        /// The second shard of the process identifies.
        case identifyAgain
        case sleptEnough
        /// It changes to another number of shards. This step does not end with a `turn`, but with a shard.
        case changes
    }

    mutating func startBot(_ bot: Int) {
        guard case .down = bots[bot].state else { return }
        bots[bot].state = .idle
        bots[bot].target = bots[bot].host
        if options.failsOverFast { bots[bot].wantsShortLease = !chance(4) }
        next(bot, .begin, after: milliseconds(0..<500))
    }

    /// Ends the process, which also closes its connection.
    mutating func killBot(_ bot: Int) {
        if options.failsOverFast, let session = bots[bot].session {
            facts.count("lifelines ended")
            ask(bot, .disconnect(application, session), patience: 3_000..<4_000)
        }
        checker.stops(bot, at: time)
        loseShard(bot)
        bots[bot].state = .down
        bots[bot].turn += 1
        bots[bot].request = 0
        facts.count("bots killed")
    }

    private mutating func loseShard(_ bot: Int) {
        bots[bot].shard = nil
        bots[bot].session = nil
        bots[bot].lapsedAt = nil
        bots[bot].next = nil
        bots[bot].life += 1
    }

    /// Schedules a step of the bot. A rise of `turn` cancels it.
    private mutating func next(_ bot: Int, _ step: BotStep, after nanoseconds: UInt64) {
        schedule(.bot(bot, turn: bots[bot].turn, step), after: nanoseconds)
    }

    mutating func act(_ bot: Int, _ turn: Int, _ step: BotStep) {
        if case .giveUp(let request) = step { return giveUp(bot, request) }
        if case .changes = step {
            if bots[bot].life == turn { change(bot) }
            return
        }
        guard bots[bot].turn == turn else { return }
        let now = bots[bot].clock.monotonic(at: time)
        switch step {
        case .giveUp, .changes: break
        case .begin: connect(bot)
        case .beat: beat(bot)
        case .promiseEnds:
            guard case .running = bots[bot].state else { return }
            if now < bots[bot].promiseEnd { return awaitPromiseEnd(bot) }
            facts.count("promises ended")
            guard bots[bot].wantsShortLease, !bots[bot].canSwitch,
                now < bots[bot].promiseEnd + ShortLease.lapse
            else { return stop(bot) }
            checker.stops(bot, at: time)
            bots[bot].lapsedAt = bots[bot].lapsedAt ?? time
            next(bot, .promiseEnds, after: 100_000_000)
        case .closed:
            closed(bot)
        case .identify: identify(bot)
        case .identifyAgain:
            if let shard = bots[bot].shard { checker.identifies(shard, at: time, isExcused: false) }
            facts.count("identifies of a second shard")
        case .sleptEnough:
            identified(bot)
        }
    }

    /// Stops waiting for an answer. This also concerns a bot that has stopped running since.
    private mutating func giveUp(_ bot: Int, _ request: UInt64) {
        guard bots[bot].request == request else { return }
        bots[bot].request = 0
        bots[bot].failures += 1
        facts.count("requests unanswered")
        chooseTarget(bot)
        switch bots[bot].state {
        case .connecting:
            bots[bot].state = .idle
            next(bot, .begin, after: milliseconds(200..<1_500))
        case .waiting: reconnect(bot)
        case .down, .idle, .running, .closing: break
        }
    }

    private mutating func awaitPromiseEnd(_ bot: Int) {
        let at = bots[bot].clock.trueTime(of: bots[bot].promiseEnd, after: time)
        next(bot, .promiseEnds, after: at - time)
    }

    /// Picks the host for the next request: the bot's own or any other.
    private mutating func chooseTarget(_ bot: Int) {
        if options.botsStay { return }
        bots[bot].target = chance(3) ? bots[bot].host : random.below(hosts.count)
    }

    private mutating func ask(_ bot: Int, _ request: ShardRequest, patience: Range<Int>) {
        requests += 1
        let host = bots[bot].target
        bots[bot].request = requests
        bots[bot].sentAt = bots[bot].clock.monotonic(at: time)
        pendingRequests[requests] = (bot, host)
        next(bot, .giveUp(request: requests), after: milliseconds(patience))
        // A host that is down refuses the request. The bot can reach the same hosts as its own host.
        let isReached = isUp(host) && (host == bots[bot].host || !isCut(bots[bot].host, host))
        if isReached {
            let fresh = SessionID(high: random.next(), low: random.next())
            schedule(
                .request(host: host, .request(RequestID(requests), request, fresh: fresh), life: nil),
                after: milliseconds(0..<50))
        }
    }

    private mutating func connect(_ bot: Int) {
        guard case .idle = bots[bot].state else { return }
        bots[bot].state = .connecting
        var abilities: BotAbilities = bots[bot].canSwitch ? .standBy : []
        if bots[bot].wantsShortLease { abilities.insert(.shortLease) }
        if bots[bot].hasHook, chance(2) { abilities.insert(.askForTurn) }
        ask(
            bot, .connect(application, instance: bots[bot].instance, can: abilities),
            patience: 4_000..<6_000)
    }

    private mutating func beat(_ bot: Int) {
        guard case .running = bots[bot].state, let session = bots[bot].session else { return }
        if bots[bot].isLeaving {
            bots[bot].isLeaving = false
            return leave(bot)
        }
        next(bot, .beat, after: milliseconds(options.beatMilliseconds))
        // Sometimes a beat goes to another node, as a load balancer would do it.
        let target = bots[bot].target
        if chance(12), !options.botsStay { bots[bot].target = random.below(hosts.count) }
        ask(bot, .beat(application, session, report(of: bot)), patience: 3_200..<4_000)
        bots[bot].target = target
    }

    /// Stops running the shard, then disconnects.
    private mutating func leave(_ bot: Int) {
        guard let session = bots[bot].session else { return }
        facts.count("disconnects")
        checker.stops(bot, at: time)
        loseShard(bot)
        bots[bot].turn += 1
        bots[bot].state = .idle
        ask(bot, .disconnect(application, session), patience: 3_000..<4_000)
        bots[bot].request = 0
        next(bot, .begin, after: milliseconds(500..<3_000))
    }

    /// Stops running the shard. Closing the connection takes less than the grace.
    private mutating func stop(_ bot: Int) {
        bots[bot].state = .closing
        bots[bot].turn += 1
        let terms = bots[bot].wantsShortLease ? options.terms.shortened : options.terms
        let grace = Int(terms.grace.nanoseconds / 1_000_000)
        next(bot, .closed, after: milliseconds(0..<grace / 2))
    }

    private mutating func closed(_ bot: Int) {
        checker.stops(bot, at: time)
        if bots[bot].isToldToStop, bots[bot].disconnectsWhenStopped { return leave(bot) }
        if bots[bot].request == 0 { reconnect(bot) } else { bots[bot].state = .waiting }
    }

    private mutating func reconnect(_ bot: Int) {
        loseShard(bot)
        bots[bot].state = .idle
        next(bot, .begin, after: milliseconds(100..<2_000))
    }

    /// Handles a 204. The bot may run on for P from when it sent the beat, even if it has stopped since.
    private mutating func renewed(_ bot: Int, _ promise: Instant.Span) {
        facts.count("204")
        let now = bots[bot].clock.monotonic(at: time)
        bots[bot].promiseEnd = max(bots[bot].promiseEnd, bots[bot].sentAt + promise)
        if bots[bot].promiseEnd > now, let shard = bots[bot].shard, let since = bots[bot].lapsedAt.take() {
            facts.count("ran on after a lapse")
            checker.starts(bot, shard, at: time, since: since)
        }
        let isClosed: Bool
        switch bots[bot].state {
        case .closing: isClosed = false
        case .waiting: isClosed = true
        case .down, .idle, .connecting, .running: return
        }
        guard bots[bot].promiseEnd > now, let shard = bots[bot].shard else {
            if isClosed { reconnect(bot) }
            return
        }
        facts.count("ran on after a late 204")
        if isClosed, !bots[bot].canSwitch || bots[bot].switching.shards > 0 {
            checker.starts(bot, shard, at: time)
        }
        bots[bot].turn += 1
        bots[bot].state = .running
        awaitPromiseEnd(bot)
        let (period, passed) = (milliseconds(options.beatMilliseconds), now - bots[bot].sentAt)
        next(bot, .beat, after: period - min(period, UInt64(passed.nanoseconds)))
    }

    mutating func answered(_ bot: Int, _ request: UInt64, _ answer: ShardAnswer, _ isLate: Bool) {
        guard bots[bot].request == request else {
            // A bot does not use a grant that comes too late.
            if case .connected = answer { facts.count("grants too late") }
            return
        }
        bots[bot].request = 0
        bots[bot].failures = 0
        switch (bots[bot].state, answer) {
        case (
            .connecting,
            .connected(let session, let shard, let shards, let sleep, let promise, _, let isStandby)
        ):
            bots[bot].switching = Switching(shards: isStandby ? 0 : UInt64(shards))
            connected(bot, session, ShardChecker.Shard(number: shard, count: shards), sleep, promise, isLate)
        case (.connecting, .noShards):
            facts.count("401")
            retry(bot)
        case (.connecting, _): retry(bot)
        case (_, .renewed(let promise, let order, _, _)):
            renewed(bot, promise)
            if let order, case .running = bots[bot].state { follow(order, bot) }
        case (.waiting, _): reconnect(bot)
        case (.running, .notFound):
            facts.count("404")
            bots[bot].isToldToStop = true
            stop(bot)
        case (.running, .noShards):
            facts.count("401 to a beat")
            bots[bot].isToldToStop = true
            stop(bot)
        case (.running, .unavailable):
            facts.count("503")
            chooseTarget(bot)
        case (.running, .permit):
            if let shard = bots[bot].shard { checker.identifies(shard, at: time, isExcused: isLate) }
            bots[bot].isIdentified = true
            identifiedForNext(bot)
            facts.count("permits")
            let last = bots[bot].identifies.span - .milliseconds(500)
            if last > .seconds(5), !isLate {
                next(bot, .identifyAgain, after: UInt64(last.nanoseconds))
            }
            next(bot, .beat, after: milliseconds(0..<options.beatMilliseconds.lowerBound))
        default: break
        }
        if case .running = bots[bot].state, !bots[bot].isIdentified, bots[bot].hasHook,
            case .unavailable = answer
        {
            next(bot, .identify, after: milliseconds(500..<1_500))
        }
    }

    private mutating func retry(_ bot: Int) {
        bots[bot].state = .idle
        chooseTarget(bot)
        next(bot, .begin, after: milliseconds(500..<2_500))
    }

    private mutating func connected(
        _ bot: Int, _ session: SessionID, _ shard: ShardChecker.Shard, _ sleep: Double,
        _ promise: Instant.Span,
        _ isLate: Bool
    ) {
        let now = bots[bot].clock.monotonic(at: time)
        let end = bots[bot].sentAt + promise
        guard end > now else { return retry(bot) }
        facts.count("grants")
        bots[bot].turn += 1
        bots[bot].state = .running
        bots[bot].isToldToStop = false
        bots[bot].session = session
        bots[bot].shard = shard
        bots[bot].promiseEnd = end
        bots[bot].isIdentified = false
        bots[bot].life += 1
        bots[bot].next = nil
        let isStandby = bots[bot].canSwitch && bots[bot].switching.shards == 0
        bots[bot].preparesFor = isStandby ? UInt64(shard.count) : 0
        if !isStandby { checker.starts(bot, shard, at: time) }
        awaitPromiseEnd(bot)
        next(bot, .beat, after: milliseconds(0..<min(2_500, options.beatMilliseconds.lowerBound)))
        if bots[bot].hasHook {
            let span = chance(4) ? milliseconds(5_600..<10_000) : 500_000_000
            bots[bot].identifies.span = Instant.Span(nanoseconds: Int64(span))
            next(bot, .identify, after: milliseconds(300..<1_500))
        } else {
            bots[bot].isIdentified = isLate
            next(bot, .sleptEnough, after: UInt64(sleep * 1e9) + milliseconds(0..<700))
        }
    }

    private mutating func identify(_ bot: Int) {
        guard case .running = bots[bot].state, !bots[bot].isIdentified, let session = bots[bot].session else {
            return
        }
        // A real bot sends beats meanwhile. A simulated one has one request at a time.
        guard bots[bot].request == 0 else { return next(bot, .identify, after: milliseconds(100..<400)) }
        ask(bot, .identify(application, session, bots[bot].identifies), patience: 1_500..<2_400)
        next(bot, .identify, after: milliseconds(2_500..<3_500))
    }

    private mutating func identified(_ bot: Int) {
        guard case .running = bots[bot].state, let shard = bots[bot].shard else { return }
        let isExcused = bots[bot].isIdentified
        bots[bot].isIdentified = true
        facts.count("identifies after a sleep")
        checker.identifies(shard, at: time, isExcused: isExcused)
    }
}
