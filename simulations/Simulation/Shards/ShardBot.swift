import GossipCore
import Sharding

/// A bot that goes to the limit of every rule. It runs a shard from the answer to `/connect` until it is told to stop, or until
/// the promise of its last 204 ends on its own clock. Then it takes a moment to close its connection.
struct ShardBot {
    enum State {
        case down, idle, connecting, running
        /// It has to stop, and its connection is still closing.
        case closing
        /// It has stopped, but waits for the answer to a beat that it sent in time. A 204 lets it run on.
        case waiting
    }

    /// What nodes and Discord see of it.
    enum Effect {
        case ask(ShardRequest, number: Int, host: Int)
        case starts(ShardChecker.Shard, since: UInt64? = nil)
        case stops(at: UInt64)
        case identifies(ShardChecker.Shard, isExcused: Bool = false)
        case note(String)
    }

    private enum Timer: CaseIterable { case connect, beat, closed, identify, secondShard, slept }

    private let options: ShardOptions
    private let clock: VirtualClock
    private var random: SeededGenerator
    var host: Int
    var instance: String?
    /// Whether it calls `/identify` and waits for the answer. Other bots sleep for as long as `/connect` says.
    var hasHook = false
    /// Whether it can change to another number of shards while it runs.
    var canSwitch = false
    var wantsShortLease = false
    /// Whether it disconnects instead of sending its next beat.
    var isLeaving = false
    var effects: [Effect] = []
    /// True time, which Discord's clock shows too.
    var time: UInt64 = 0

    private(set) var state = State.down
    private(set) var session: SessionID?
    private(set) var promiseEnd = Instant.zero
    private(set) var sentAt = Instant.zero
    /// The shard whose events it handles from a true time on.
    private(set) var next: (shard: ShardChecker.Shard, start: UInt64)?
    private var shard = ShardChecker.Shard(number: 0, count: 1)
    private var timers: [Timer: UInt64] = [:]
    /// The host that it asks: its own, or another one if that does not answer.
    private var target = 0
    /// It waits only for the answer to its last request, and only until `timeout`.
    private var requests = 0
    private var timeout: UInt64?
    /// Its last `/identify` is the exception, and stays open while it sends beats.
    private var identifyRequest: Int?
    /// How long it needs to identify. A process with a second shard in the bucket needs over 5 s.
    private var turn = IdentifyTurn()
    private var isGrantLate = false
    private var disconnectsWhenClosed = false
    private var switching = Switching(shards: 0)
    /// The number of shards for which it identifies.
    private var preparesFor: UInt64 = 0
    /// Since when it holds its events, because its short lease has lapsed.
    private var lapsedAt: UInt64?

    init(_ options: ShardOptions, host: Int, instance: String, clock: VirtualClock, seed: UInt64) {
        (self.options, self.host, self.instance, self.clock) = (options, host, instance, clock)
        random = SeededGenerator(seed: seed)
    }

    private var now: Instant { clock.monotonic(at: time) }
    private var application: ApplicationID { ProductWorld.application }

    private mutating func chance(_ count: Int) -> Bool { random.below(count) == 0 }
    private mutating func note(_ event: String) { effects.append(.note(event)) }

    private mutating func after(_ milliseconds: Range<Int>) -> UInt64 {
        time + UInt64(milliseconds.lowerBound + random.below(milliseconds.count)) * 1_000_000
    }

    mutating func start() {
        guard state == .down else { return }
        target = host
        if options.failsOverFast { wantsShortLease = !chance(4) }
        reconnect(after: 0..<500)
    }

    mutating func kill() {
        note("bots killed")
        leave(disconnects: options.failsOverFast)
        (state, timers) = (.down, [:])
    }

    /// Does everything that is due.
    mutating func wake() {
        if time >= timeout ?? .max { giveUp() }
        if state == .running, now >= promiseEnd { onPromiseEnd() }
        guard timers.values.contains(where: { $0 <= time }) else { return }
        for timer in Timer.allCases where time >= timers[timer] ?? .max {
            timers[timer] = nil
            switch timer {
            case .connect: connect()
            case .beat: beat()
            case .closed: onClosed()
            case .identify: identify()
            case .secondShard: effects += [.identifies(shard), .note("identifies of a second shard")]
            case .slept:
                effects += [.identifies(shard, isExcused: isGrantLate), .note("identifies after a sleep")]
            }
        }
    }

    // MARK: Requests

    private mutating func ask(_ request: ShardRequest, at other: Int? = nil, patience: Range<Int>) {
        requests += 1
        (sentAt, timeout) = (now, after(patience))
        effects.append(.ask(request, number: requests, host: other ?? target))
    }

    private mutating func giveUp() {
        timeout = nil
        note("requests unanswered")
        chooseTarget()
        if state == .connecting || state == .waiting { reconnect() }
    }

    private mutating func chooseTarget() {
        if options.botsRoam { target = chance(3) ? host : random.below(options.hosts) }
    }

    private mutating func connect() {
        state = .connecting
        var abilities: BotAbilities = canSwitch ? .standBy : []
        if wantsShortLease { abilities.insert(.shortLease) }
        if hasHook, chance(2) { abilities.insert(.askForTurn) }
        ask(.connect(application, instance: instance, can: abilities), patience: 4_000..<6_000)
    }

    private mutating func beat() {
        guard let session, !exchange(&isLeaving, with: false) else { return leave() }
        timers[.beat] = after(options.beatMilliseconds)
        var report = SessionReport()
        if canSwitch { report.switching = switching }
        // Sometimes a beat goes to another node, as a load balancer would do it.
        let other = options.botsRoam && chance(12) ? random.below(options.hosts) : nil
        ask(.beat(application, session, report), at: other, patience: 3_200..<4_000)
    }

    private mutating func identify() {
        guard let session, timeout == nil else { return timers[.identify] = after(100..<400) }
        ask(.identify(application, session, turn), patience: 1_500..<2_400)
        identifyRequest = requests
        timers[.identify] = after(2_500..<3_500)
    }

    // MARK: Stopping

    private mutating func onPromiseEnd() {
        if lapsedAt == nil { note("promises ended") }
        guard wantsShortLease, !canSwitch, now < promiseEnd + ShortLease.lapse else { return close() }
        guard lapsedAt == nil else { return }
        effects.append(.stops(at: time))
        lapsedAt = time
    }

    /// Closing the connection takes less than the grace.
    private mutating func close(thenDisconnects: Bool = false) {
        let grace = (wantsShortLease ? options.terms.shortened : options.terms).grace
        (state, disconnectsWhenClosed) = (.closing, thenDisconnects)
        timers = [.closed: after(0..<Int(grace.nanoseconds / 2_000_000))]
    }

    private mutating func onClosed() {
        guard timeout != nil else { return leave(disconnects: disconnectsWhenClosed) }
        effects.append(.stops(at: time))
        state = .waiting
    }

    private mutating func leave(disconnects: Bool = true) {
        effects.append(.stops(at: time))
        if disconnects, let session {
            note("disconnects")
            ask(.disconnect(application, session), patience: 0..<1)
        }
        reconnect()
    }

    private mutating func reconnect(after milliseconds: Range<Int> = 100..<2_500) {
        (state, session, lapsedAt, next, timeout, identifyRequest) = (.idle, nil, nil, nil, nil, nil)
        timers = [.connect: after(milliseconds)]
    }

    // MARK: Answers

    /// - Parameter isLate: whether a pause of the node has held the answer back.
    mutating func onAnswer(_ answer: ShardAnswer, to request: Int, isLate: Bool) {
        if case .permit = answer, request == identifyRequest, state == .running { onPermit(isLate: isLate) }
        guard request == requests, timeout.take() != nil else {
            if case .connected = answer { note("grants too late") }
            return
        }
        switch (state, answer) {
        case (.connecting, .connected(let id, let number, let count, let sleep, let promise, _, let standsBy))
        where sentAt + promise > now:
            (session, promiseEnd, isGrantLate) = (id, sentAt + promise, isLate)
            shard = ShardChecker.Shard(number: number, count: count)
            onGrant(sleep: sleep, isStandby: canSwitch && standsBy)
        case (.connecting, _):
            if case .noShards = answer { note("401") }
            chooseTarget()
            reconnect(after: 500..<2_500)
        case (_, .renewed(let promise, let order, _, _)):
            onRenewal(promise)
            if let order, state == .running { follow(order) }
        case (.waiting, _): reconnect()
        case (.running, .notFound), (.running, .noShards):
            note("told to stop")
            close(thenDisconnects: chance(2))
        case (.running, .unavailable):
            note("503")
            chooseTarget()
        default: break
        }
    }

    private mutating func onGrant(sleep: Double, isStandby: Bool) {
        note("grants")
        state = .running
        switching = Switching(shards: isStandby ? 0 : UInt64(shard.count))
        preparesFor = isStandby ? UInt64(shard.count) : 0
        if !isStandby { effects.append(.starts(shard)) }
        timers[.beat] = after(0..<min(2_500, options.beatMilliseconds.lowerBound))
        guard hasHook else { return timers[.slept] = after(0..<700) + UInt64(sleep * 1e9) }
        turn.span = .milliseconds(chance(4) ? 5_600 + random.below(4_400) : 500)
        timers[.identify] = after(300..<1_500)
    }

    /// The promise counts from when the bot sent the beat, and holds even if the bot has stopped since.
    private mutating func onRenewal(_ promise: Instant.Span) {
        note("204")
        promiseEnd = max(promiseEnd, sentAt + promise)
        guard promiseEnd > now else {
            if state == .waiting { reconnect() }
            return
        }
        if let since = lapsedAt.take() {
            effects += [.starts(shard, since: since), .note("ran on after a lapse")]
        }
        guard state != .running else { return }
        note("ran on after a late 204")
        if state == .waiting, switching.shards > 0 { effects.append(.starts(shard)) }
        state = .running
        timers = [.beat: after(options.beatMilliseconds) - UInt64((now - sentAt).nanoseconds)]
    }

    private mutating func onPermit(isLate: Bool) {
        effects += [.identifies(shard, isExcused: isLate), .note("permits")]
        if preparesFor > 0 { switching.readyFor = preparesFor }
        let last = turn.span - .milliseconds(500)
        if last > .seconds(5), !isLate { timers[.secondShard] = time + UInt64(last.nanoseconds) }
        timers[.identify] = nil
    }

    // MARK: Live resizes

    private mutating func follow(_ order: Switching.Order) {
        switch order {
        case .prepare(let shards) where switching.readyFor != shards && preparesFor != shards:
            preparesFor = shards
            timers[.identify] = after(100..<1_000)
        case .now where switching.shards == 0: announce(shard.count, from: time)
        // Five seconds ahead, so that the standbys hear of it before.
        case .now where switching.readyFor > 0: announce(Int(switching.readyFor), from: time + 5_000_000_000)
        case .at(let start) where switching.shards == 0: announce(shard.count, from: start * 1_000_000)
        case .prepare, .now, .at: break
        case .leave: isLeaving = true
        case .step: preconditionFailure("only hosts get steps")
        }
    }

    private mutating func announce(_ count: Int, from start: UInt64) {
        note("live changes")
        (switching, preparesFor) = (Switching(shards: UInt64(count)), 0)
        switching.since = start / 1_000_000
        next = (ShardChecker.Shard(number: shard.number, count: count), switching.since * 1_000_000)
    }

    /// Changes to `next`, whose time has come.
    mutating func switchOver() {
        guard let next = next.take() else { return }
        shard = next.shard
        // A bot that has stopped starts with this shard if a late 204 lets it run on.
        if state != .waiting { effects += [.stops(at: next.start), .starts(shard, since: next.start)] }
    }
}
