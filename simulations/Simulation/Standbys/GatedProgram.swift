import GossipCore
import ShardRunner

/// A bot with an adapter, as docs/channel.md describes it. Times are true milliseconds, which are also Discord's.
struct GatedProgram {
    struct Event {
        var number: Int
        var guild: Int
        var at: UInt64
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
    /// When it ends by itself.
    var crashesAt: UInt64?
    private(set) var isLeader = false
    private(set) var switchedAt: UInt64?
    private(set) var readyAt: UInt64?
    private var shards: [Shard]
    private let lag: UInt64
    private let loadSpan: UInt64
    private var leaseEnd = Instant.zero
    private var hasSaidHello = false
    private var loading: UInt32 = 1
    private var said: [ChannelMessage] = []

    private static let holdSpan: UInt64 = 60_000

    init(
        _ grants: [ShardGrant], patience: Instant.Span, until: Instant, lag: UInt64, loadSpan: UInt64,
        at now: UInt64
    ) {
        shards = grants.map { Shard(number: $0.shard, begin: $0.isStandby ? nil : 0) }
        (count, startedAt) = (grants[0].shards, now)
        (self.patience, self.until, self.lag, self.loadSpan) = (patience, until, lag, loadSpan)
    }

    var isStandby: Bool { shards.allSatisfy { $0.begin == nil } }

    /// The shards whose new events it would handle.
    var served: [Int] {
        switchedAt != nil ? [] : shards.filter { $0.begin != nil && $0.connectedAt != nil }.map(\.number)
    }

    func leads(at clock: Instant) -> Bool { isLeader && clock < leaseEnd }

    mutating func take(_ news: ChannelNews, at now: UInt64) {
        switch news {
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
        where shards[index].connectedAt != nil && event.guild % count == shards[index].number {
            shards[index].events.append((event, event.at + lag))
        }
    }

    /// - Returns: what it says on its channel, and the events that it handles.
    mutating func step(at now: UInt64, clock: Instant) -> (messages: [ChannelMessage], handled: [Event]) {
        if now - startedAt >= 1_500, !exchange(&hasSaidHello, with: true) {
            said += [.hello(hasGate: true)] + shards.map { .identify(shard: $0.number) }
        }
        if readyAt == nil, shards.allSatisfy({ $0.connectedAt != nil }) {
            let end = (shards.compactMap(\.connectedAt).max() ?? 0) + loadSpan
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
