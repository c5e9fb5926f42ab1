import GossipCore
import ShardRunner

/// A bot with an adapter, as docs/channel.md describes it. Times are true milliseconds, which are also Discord's.
struct GatedProgram {
    struct Event {
        var number: Int
        var guild: Int
        var at: UInt64
    }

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
        /// After this time it ends by itself.
        var life: UInt64?
        var exitCode: Int32 = 1
        var version = ""
        var bot: UInt64 = 1
    }

    private struct Shard {
        var number: Int
        var connectedAt: UInt64?
        /// nil while it stands by.
        var begin: UInt64?
        /// With the time of their arrival, which may lie ahead.
        var events: [(event: Event, arrival: UInt64)] = []
    }

    let count: Int
    let startedAt: UInt64
    /// Of its guard, by the host's clock.
    var until: Instant
    let patience: Instant.Span
    let code: Code
    let identity: String
    /// Its Argus client, in `World.bots`.
    var argus: Int?
    /// Its event loop stands still.
    var isHung = false
    /// Since when its packets to Discord vanish.
    private var cutAt: UInt64?
    private var terminatedAt: UInt64?
    private var aliveAt: UInt64 = 0
    private(set) var isLeader = false
    private(set) var switchedAt: UInt64?
    private(set) var readyAt: UInt64?
    private var shards: [Shard]
    private let lag: UInt64
    private var leaseEnd = Instant.zero
    private var hasSaidHello = false
    private var loading: UInt32 = 1
    private var said: [ChannelMessage] = []

    private static let holdSpan: UInt64 = 60_000

    /// The adapter's probe finds a silent connection within this time.
    static let probeSpan: UInt64 = 9_000

    init(_ launch: ShardRunner.Host.Launch, _ code: Code, lag: UInt64, at now: UInt64) {
        shards = launch.grants.map { Shard(number: $0.shard, begin: $0.isStandby ? nil : 0) }
        (count, startedAt, identity) = (launch.grants[0].shards, now, launch.cluster ?? "")
        (patience, until, self.lag, self.code) = (launch.patience, launch.until, lag, code)
    }

    var numbers: [Int] { shards.map(\.number) }

    mutating func terminate(at now: UInt64) { terminatedAt = terminatedAt ?? now }

    /// What its guard does, and its own end.
    /// - Returns: its exit code; nil while it runs.
    mutating func exit(at now: UInt64, clock: Instant) -> Int32? {
        if until - clock <= patience { terminatedAt = terminatedAt ?? now }
        if clock >= until { return 137 }
        if let terminatedAt, !isHung, now - terminatedAt >= code.stopSpan { return 143 }
        return now - startedAt >= code.life ?? .max ? code.exitCode : nil
    }

    /// A connection that was given up needs a new identify.
    mutating func setUplink(isSilent: Bool, at now: UInt64) {
        guard isSilent else {
            if cutAt.take() != nil, hasSaidHello {
                said += shards.filter { $0.connectedAt == nil }.map { .identify(shard: $0.number) }
            }
            return
        }
        cutAt = cutAt ?? now
        for index in shards.indices
        where now - (cutAt ?? now) >= Self.probeSpan && shards[index].connectedAt.take() != nil {
            said.append(.state(shard: shards[index].number, .disconnected(closeCode: nil)))
        }
    }

    var isStandby: Bool { shards.allSatisfy { $0.begin == nil } }

    /// The shards whose new events it would handle.
    var served: [Int] {
        switchedAt != nil || isHung || cutAt != nil
            ? [] : shards.filter { $0.begin != nil && $0.connectedAt != nil }.map(\.number)
    }

    /// Whether its gate lets events through, and it has not been told to end.
    func isOpen(at clock: Instant) -> Bool { clock < leaseEnd && until - clock > patience }

    func leads(at clock: Instant) -> Bool { isLeader && !isHung && clock < leaseEnd }

    mutating func take(_ news: ChannelNews, at now: UInt64) {
        guard !isHung else { return }
        switch news {
        case .turn(let number) where cutAt != nil:
            said.append(.state(shard: number, .disconnected(closeCode: nil)))
        case .turn(let number):
            for index in shards.indices where shards[index].number == number {
                shards[index].connectedAt = now
            }
            said.append(.state(shard: number, .connected))
        case .begin(let number, let time):
            for index in shards.indices where shards[index].number == number {
                shards[index].begin = time > 0 ? time : now
            }
        case .switchOver:
            switchedAt = now + 1
            said.append(.switched(from: now + 1))
        case .lease(let end): leaseEnd = end
        case .leader(let leads): isLeader = leads
        case .restShare: break
        }
    }

    mutating func receive(_ event: Event) {
        for index in shards.indices
        where cutAt == nil && shards[index].connectedAt != nil && event.guild % count == shards[index].number
        {
            shards[index].events.append((event, event.at + lag))
        }
    }

    /// - Returns: what it says on its channel, and the events that it handles.
    mutating func step(at now: UInt64, clock: Instant) -> (messages: [ChannelMessage], handled: [Event]) {
        guard !isHung, now - startedAt >= code.startSpan ?? .max else { return ([], []) }
        if !exchange(&hasSaidHello, with: true) {
            said += [.hello(hasGate: true), .bot(code.bot)] + shards.map { .identify(shard: $0.number) }
        }
        if now - aliveAt >= 2_000 { (aliveAt, said) = (now, said + [.alive]) }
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
        var handled: [Event] = []
        for index in shards.indices {
            while let (event, arrival) = shards[index].events.first, arrival <= now {
                if let begin = shards[index].begin {
                    guard clock < leaseEnd else { break }
                    if (begin..<max(switchedAt ?? .max, begin)).contains(event.at) { handled.append(event) }
                } else if readyAt != nil, now - arrival < Self.holdSpan {
                    break
                }
                shards[index].events.removeFirst()
            }
        }
        return (exchange(&said, with: []), handled)
    }
}
