import GossipCore
import ShardRunner
import Sharding

/// A bot with an adapter, as docs/reference/channel.md describes it. Times are true milliseconds, which are also Discord's.
struct GatedProgram {
    struct Event {
        var number: Int
        var guild: Int
        var at: UInt64
        /// False for a reaction, whose id has no time.
        var hasTime = true
    }

    /// How a bot answers its users.
    enum Answers: CaseIterable { case messages, commands, both, nothing }

    /// How a version of the bot behaves.
    struct Code {
        /// From the start to its hello; nil if it hangs before that.
        var startSpan: UInt64? = 1_500
        /// From its last identify until it has its members.
        var loadSpan: UInt64 = 0
        /// From SIGTERM to its exit.
        var stopSpan: UInt64 = 0
        /// The most by which its events are late.
        var lagMax = 500
        /// The most by which Discord delays the events of a guild for its sessions. Catching up does not bring them.
        var disorderMax: UInt64 = 0
        /// After this time it ends by itself.
        var life: UInt64?
        var exitCode: Int32 = 1
        var version = ""
        var bot: UInt64 = 1
        /// False for an adapter of 0.5.0.
        var hasSteps = true
        /// False for an adapter of 0.6.0, which also does not wait for late messages.
        var hasAges = true
        /// False for an adapter of 0.7.0, which also counts no commands.
        var canReturn = true
        var commands = SimulatedCommands.Plan()
        var answers = Answers.messages
        /// The least time that it needs to answer a command.
        var answerSpan: UInt64 = 0
        /// How long each of its hooks takes, to save and to restore.
        var hookSpan: UInt64 = 0
        /// How long its hook to restore blocks the event loop.
        var restoreBlock: UInt64 = 0
        /// How long its event loop is blocked after each second, while it is a standby that has loaded.
        var standbyBlock: UInt64 = 0
        /// How long each handler runs.
        var workSpan: UInt64 = 0
        /// For how long it can resume a session that has lost its connection.
        var resumeSpan: UInt64 = 0

        /// Seconds, in a takeover under `witness`. A message is a sign within 2 s. With commands, the next late one gives
        /// a hint, and those after it the proof.
        var doubledInTakeover: Int {
            answers == .messages ? 3 : 1 + Int(Rivalry.pauseMax + 2 * Rivalry.ageMax) / 1_000
        }

        func isCommand(_ event: Event) -> Bool {
            var chance = SeededGenerator(seed: UInt64(event.number))
            return answers == .commands || answers == .both && chance.below(2) == 0
        }
    }

    private struct Shard {
        var number: Int
        var connectedAt: UInt64?
        /// Since when its packets to Discord vanish, and whether it had a session then.
        var cut: (at: UInt64, hadSession: Bool)?
        var gate: EventGate
        var rivalry = Rivalry()
        var hasSaidDoubled = false
        /// The marked messages of other processes, with the time of their arrival.
        var marks: [(mark: Rivalry.Mark, arrival: UInt64)] = []
        /// With the time of their arrival, which may lie ahead.
        var events: [(event: Event, arrival: UInt64)] = []
    }

    let count: Int
    let startedAt: UInt64
    /// Of its guard, by the host's clock.
    var until: Instant
    let patience: Instant.Span
    var code: Code
    let identity: String
    /// Its Argus client, in `World.bots`.
    var argus: Int?
    /// Its event loop stands still.
    var isHung = false
    /// Its next save takes so much longer.
    var saveDelay: UInt64 = 0
    private(set) var terminatedAt: UInt64?
    private var aliveAt: UInt64 = 0
    var blockedUntil: UInt64 = 0
    private(set) var isLeader = false
    private(set) var switchedAt: UInt64?
    private(set) var readyAt: UInt64?
    private var shards: [Shard]
    private let lag: UInt64
    private var leaseEnd = Instant.zero
    private(set) var hasSaidHello = false
    private var commands: SimulatedCommands
    private var loading: UInt32 = 1
    private var said: [ChannelMessage] = []
    /// What it says when its hooks or handlers have ended.
    private var promised: [(message: ChannelMessage, at: UInt64)] = []
    private var inbox: [ChannelNews] = []
    /// The events in its gates, by number.
    private var gated: [Int: Event] = [:]
    /// When its last handler ends.
    private(set) var busyUntil: UInt64 = 0

    /// After a probe, its events are late by at most this.
    private static let transit: UInt64 = 200

    /// The adapter's probe finds a silent connection within this time.
    static let probeSpan: UInt64 = 9_000

    init(_ launch: ShardRunner.Host.Launch, _ code: Code, lag: UInt64, at now: UInt64) {
        shards = launch.grants.map { Shard(number: $0.shard, gate: EventGate(isStandby: $0.isStandby)) }
        (count, startedAt, identity) = (launch.grants[0].shards, now, launch.cluster ?? "")
        (patience, until, self.lag, self.code) = (launch.patience, launch.until, lag, code)
        commands = SimulatedCommands(seed: now << 16 + lag)
    }

    static let never = Instant(nanoseconds: 1 << 60)

    /// Without `exec`.
    init(fixedTo numbers: [Int], of count: Int, _ code: Code, at now: UInt64) {
        shards = numbers.map { Shard(number: $0, gate: EventGate(isStandby: false)) }
        (self.count, startedAt, identity) = (count, now, "")
        (patience, until, lag, self.code) = (.zero, Self.never, 0, code)
        commands = SimulatedCommands(seed: now)
    }

    /// The same program without `exec`, and without the events that are on their way.
    var twin: GatedProgram {
        var twin = self
        twin.until = Self.never
        for index in shards.indices {
            (twin.shards[index].events, twin.shards[index].gate) = ([], EventGate(isStandby: false))
        }
        return twin
    }

    mutating func block(until end: UInt64) { blockedUntil = max(blockedUntil, end) }

    var numbers: [Int] { shards.map(\.number) }

    mutating func terminate(at now: UInt64) { terminatedAt = terminatedAt ?? now }

    /// What its guard does, and its own end.
    /// - Returns: its exit code; nil while it runs.
    mutating func exit(at now: UInt64, clock: Instant) -> Int32? {
        if until - clock <= patience { terminatedAt = terminatedAt ?? now }
        if clock >= until { return 137 }
        if let terminatedAt, !isHung, now >= blockedUntil, now - terminatedAt >= code.stopSpan { return 143 }
        return now - startedAt >= code.life ?? .max ? code.exitCode : nil
    }

    /// A connection that was given up needs a new identify, unless it can be resumed.
    mutating func setUplink(isSilent: Bool, refused: [Int], at now: UInt64) {
        for index in shards.indices {
            let (number, isConnected) = (shards[index].number, shards[index].connectedAt != nil)
            if isSilent || refused.contains(number) {
                let cut = shards[index].cut ?? (now, isConnected)
                shards[index].cut = cut
                guard now - cut.at >= Self.probeSpan, shards[index].connectedAt.take() != nil else {
                    continue
                }
                said.append(.state(shard: number, .disconnected(closeCode: nil)))
            } else if let cut = shards[index].cut.take(), hasSaidHello, !isConnected {
                let resumes = cut.hadSession && now - cut.at < code.resumeSpan
                shards[index].connectedAt = resumes ? now : nil
                said.append(resumes ? .state(shard: number, .connected) : .identify(shard: number))
            }
        }
    }

    var isStandby: Bool { shards.allSatisfy(\.gate.isStandby) }

    /// The shards whose new events it would handle.
    var served: [Int] {
        switchedAt != nil || isHung || leaseEnd == .zero
            ? []
            : shards.filter {
                !$0.gate.isStandby && $0.connectedAt != nil && $0.cut == nil && !$0.rivalry.hasGivenWay
            }.map(\.number)
    }

    /// Whether its gate lets events through, and it has not been told to end.
    func isOpen(at clock: Instant) -> Bool {
        clock < leaseEnd && until - clock > patience && terminatedAt == nil
    }

    func leads(at clock: Instant) -> Bool { isLeader && !isHung && clock < leaseEnd }

    mutating func take(_ news: ChannelNews, at now: UInt64) {
        guard !isHung else { return }
        switch news {
        case .turn(let number) where shards.contains { $0.number == number && $0.cut != nil }:
            said.append(.state(shard: number, .disconnected(closeCode: nil)))
        case .turn(let number):
            for index in shards.indices where shards[index].number == number {
                shards[index].connectedAt = now
                shards[index].gate.onIdentify(at: now)
            }
            said.append(.state(shard: number, .connected))
        case .begin, .switchOver, .close, .restore, .forget, .reopen, .finish, .standBy, .skip, .clock:
            inbox.append(news)
        case .lease where now < blockedUntil || inbox.contains { if case .skip = $0 { true } else { false } }:
            inbox.append(news)
        case .lease:
            inbox.removeAll { if case .lease = $0 { true } else { false } }
            follow(news, at: now)
        case .leader(let leads): isLeader = leads
        case .restShare: break
        }
    }

    private mutating func follow(_ news: ChannelNews, at now: UInt64) {
        if case .lease(let end, let rank, let isAlone) = news {
            for index in shards.indices {
                shards[index].rivalry.onLease(rank: rank, isAlone: isAlone, isCurrent: end != .zero, at: now)
            }
            return leaseEnd = end
        }
        for index in shards.indices {
            let number = shards[index].number
            switch news {
            case .begin(number, let time): shards[index].gate.begin(from: time, at: now)
            case .restore(number, let former, let parts):
                // An adapter without ages finds none of its own keys in a list with ages.
                let known = parts.map { part in
                    code.hasAges || part.keys.allSatisfy { $0 >= HandledList.keyMin }
                        ? part : HandledEvents(shard: part.shard, from: part.from, keys: [], isPartial: false)
                }
                shards[index].gate.restore(known, count: former, at: now)
                if code.restoreBlock > 0 { blockedUntil = now + code.restoreBlock }
                promised.append((.restored(shard: number), now + code.hookSpan + code.restoreBlock))
            case .close(let new, let limit, let withAges):
                shards[index].gate.close(at: now)
                let successors = ShardCounts(current: new, former: count).successors(of: number)
                said.append(
                    .closed(
                        shard: number,
                        shards[index].gate.parts(
                            for: successors, count: new, limit: limit, withAges: withAges && code.hasAges,
                            at: now)))
            case .skip(number, let from, let until):
                shards[index].gate.skip(from: from, until: until, at: now)
            case .forget(number): shards[index].gate.forgetParts()
            case .reopen: shards[index].gate.reopen()
            case .finish: shards[index].gate.finish()
            case .standBy: shards[index].gate.standByAgain()
            case .switchOver: shards[index].gate.finish(before: now + 1)
            default: break
            }
        }
        if case .close = news {
            promised.append((.saved, now + code.hookSpan + exchange(&saveDelay, with: 0)))
        }
        if news == .standBy {
            (switchedAt, readyAt, loading) = (nil, now, 1)
            promised.removeAll { $0.message == .finished }
        }
        if news == .clock { said.append(.clock(now)) }
        if news == .switchOver { said.append(.switched(from: now + 1)) }
        guard news == .switchOver || news == .finish else { return }
        switchedAt = now
        let wait = shards.map { code.hasAges ? $0.gate.lateWait : 0 }.reduce(lag + 200, max)
        if code.hasSteps { promised.append((.finished, now + wait + code.workSpan)) }
    }

    mutating func receive(_ event: Event) {
        for index in shards.indices
        where shards[index].cut == nil && shards[index].connectedAt != nil
            && event.guild % count == shards[index].number
        {
            var chance = SeededGenerator(seed: startedAt << 8 + UInt64(event.guild))
            let arrival = event.at + lag + UInt64(chance.below(Int(code.disorderMax) + 1))
            let place = shards[index].events.lastIndex { $0.arrival <= arrival }.map { $0 + 1 } ?? 0
            shards[index].events.insert((event, arrival), at: place)
        }
    }

    /// Another process has posted a marked message in this guild.
    mutating func receive(_ mark: Rivalry.Mark, in guild: Int, at now: UInt64) {
        for index in shards.indices
        where guild % count == shards[index].number && shards[index].cut == nil
            && shards[index].connectedAt != nil
        {
            shards[index].marks.append((mark, now + lag + Self.transit))
        }
    }

    /// Answers the events that it has just handled.
    /// - Returns: its marked messages.
    mutating func answer(_ events: [Event], _ discord: inout SimulatedDiscord, at now: UInt64) -> [(
        mark: Rivalry.Mark, guild: Int
    )] {
        guard code.answers != .nothing, !isHung, now >= blockedUntil else { return [] }
        var marks: [(mark: Rivalry.Mark, guild: Int)] = []
        for index in shards.indices {
            for event in events where event.guild % count == shards[index].number {
                if code.isCommand(event) {
                    var chance = SeededGenerator(seed: startedAt << 24 + UInt64(event.number))
                    let span = code.answerSpan + UInt64(chance.below(300))
                    shards[index].rivalry.answer(event, after: span, at: now)
                } else if code.hasAges, let mark = shards[index].rivalry.mark(before: discord.events.count) {
                    marks.append((mark, event.guild))
                }
            }
            shards[index].rivalry.advance(&discord, at: now)
        }
        return marks
    }

    /// Discord has refused an identify, because another one came too shortly before.
    mutating func onInvalidSession(of shard: Int, at now: UInt64) {
        promised.append((.identify(shard: shard), now + 2_000))
    }

    /// Discord ends a session, which cannot be resumed.
    mutating func invalidate(_ shard: Int, at now: UInt64) {
        guard let index = shards.firstIndex(where: { $0.number == shard && $0.cut == nil }),
            shards[index].connectedAt.take() != nil
        else { return }
        said.append(.state(shard: shard, .disconnected(closeCode: nil)))
        onInvalidSession(of: shard, at: now)
    }

    /// - Returns: what it says on its channel, and the events that it handles.
    mutating func step(at now: UInt64, clock: Instant) -> (messages: [ChannelMessage], handled: [Event]) {
        guard !isHung, now >= blockedUntil, now - startedAt >= code.startSpan ?? .max else { return ([], []) }
        if isStandby, loading == 0, now - blockedUntil >= 1_000 { blockedUntil = now + code.standbyBlock }
        if !exchange(&hasSaidHello, with: true) {
            said +=
                [
                    .hello(
                        hasGate: true, hasSteps: code.hasSteps, hasAges: code.hasAges, hasSigns: code.hasAges,
                        canReturn: code.canReturn),
                    .bot(code.bot),
                ]
                + shards.map { .identify(shard: $0.number) }
        }
        let hasPulse = code.hasSteps && loading == 0 && shards.contains(where: \.gate.isStandby)
        if now - aliveAt >= (hasPulse ? 250 : 2_000) { (aliveAt, said) = (now, said + [.alive]) }
        if readyAt == nil, shards.allSatisfy({ $0.connectedAt != nil }) {
            let end = (shards.compactMap(\.connectedAt).max() ?? 0) + code.loadSpan
            if readyAt == nil, now >= end { readyAt = now }
            // The adapter holds events for a second before it says that it is ready.
            let left = UInt32((end - min(now, end)) / 500 + 1)
            if exchange(&loading, with: left) != left { said.append(.loading(guilds: left)) }
        }
        if let readyAt, now - readyAt >= 1_000, exchange(&loading, with: 0) != 0 {
            said.append(.loading(guilds: 0))
        }
        var handled = deliver(isProbing: inbox.contains { $0 != .clock }, at: now, clock: clock)
        for news in exchange(&inbox, with: []) {
            follow(news, at: now)
            handled += deliver(isProbing: false, at: now, clock: clock)
        }
        if code.canReturn, code.hasAges,
            let tally = commands.step(
                code.commands, isActive: shards[0].gate.isOpen && readyAt != nil, at: now)
        {
            said.append(.outcomes(tally))
        }
        if !handled.isEmpty { busyUntil = now + code.workSpan }
        said += promised.filter { $0.at <= now }.map(\.message)
        promised.removeAll { $0.at <= now }
        return (exchange(&said, with: []), handled)
    }

    private mutating func deliver(isProbing: Bool, at now: UInt64, clock: Instant) -> [Event] {
        var handled: [Event] = []
        for index in shards.indices {
            shards[index].gate.isArmed = readyAt != nil
            while let (event, arrival) = shards[index].events.first,
                arrival <= now || isProbing && arrival - lag + Self.transit <= now
            {
                shards[index].events.removeFirst()
                gated[event.number] = event
                let key = HandledList.keyMin + UInt32(event.number)
                let mark: EventGate.Event.Mark =
                    event.hasTime ? .time(event.at, key: key) : .key(key, subject: ~key)
                shards[index].gate.receive(
                    EventGate.Event(number: event.number, guild: event.guild, mark: mark), at: now)
            }
            while let (mark, arrival) = shards[index].marks.first, arrival <= now {
                shards[index].rivalry.read(mark)
                shards[index].marks.removeFirst()
            }
            let hasGivenWay = shards[index].rivalry.hasGivenWay
            if !exchange(&shards[index].hasSaidDoubled, with: hasGivenWay), hasGivenWay {
                said.append(.doubled(shard: shards[index].number))
            }
            for (released, isOwn) in shards[index].gate.drain(hasLease: clock < leaseEnd, at: now) {
                if let event = gated.removeValue(forKey: released.number), isOwn, !hasGivenWay {
                    let isLate = code.isCommand(event) && shards[index].rivalry.delay(event, at: now)
                    if !isLate { handled.append(event) }
                }
            }
            handled += shards[index].rivalry.releaseDelayed(at: now)
        }
        return handled
    }
}
