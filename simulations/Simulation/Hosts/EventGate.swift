import Sharding

/// The gate of one shard, as docs/channel.md specifies it. Adapters replay the traces of `GatesRun`, and must agree with it.
/// Times are milliseconds.
struct EventGate {
    struct Event {
        enum Mark {
            /// Of a message or an interaction, from its id.
            case time(UInt64)
            case key(UInt32)
            /// Presences and typing are too many to name.
            case none
        }

        var number: Int
        var guild: Int
        var mark: Mark
    }

    private enum Phase { case standby, open, closed, finished }

    private static let holdSpan: UInt64 = 60_000
    private static let memorySpan: UInt64 = 120_000
    /// How much later than its holder a standby may read an event: longer than the watchdog lets a loop block.
    private static let skewSpan: UInt64 = 15_000

    /// Whether a switch may come, so that a standby has to keep its events.
    var isArmed = false
    private var phase: Phase
    private var held: [(event: Event, at: UInt64, isHandled: Bool)] = []
    private var passed: [(guild: Int, key: UInt32, at: UInt64)] = []
    /// The times of its own messages so far.
    private var own = (from: 0 as UInt64, until: 1 as UInt64)
    /// What its holders have handled, and their number of shards.
    private var facts: (parts: [HandledEvents], count: Int) = ([], 1)
    /// The keys that the former holder has handled, and that have not come here yet.
    private var owed: (keys: [UInt32], until: UInt64) = ([], 0)

    init(isStandby: Bool) { phase = isStandby ? .standby : .open }

    var isStandby: Bool { phase == .standby }
    var isOpen: Bool { phase == .open }

    mutating func receive(_ event: Event, at now: UInt64) { held.append((event, now, false)) }

    /// - Parameter shards: of its standbys, in a pool of `count`.
    mutating func close(for shards: some Sequence<Int>, count: Int, limit: Int, at now: UInt64)
        -> [HandledEvents]
    {
        phase = .closed
        passed.removeAll { now - $0.at > Self.memorySpan }
        return shards.map { shard in
            let keys = passed.filter { $0.guild % count == shard }.map(\.key)
            return HandledEvents(
                shard: shard, from: own.until, keys: keys.suffix(limit), isPartial: keys.count > limit)
        }
    }

    mutating func reopen() { phase = .open }

    /// - Parameter time: its last moment, in a switch without steps.
    mutating func finish(before time: UInt64? = nil) { (phase, own.until) = (.finished, time ?? own.until) }

    mutating func restore(_ parts: [HandledEvents], count: Int) { facts = (facts.parts + parts, count) }

    mutating func forgetParts() { facts.parts = [] }

    /// - Parameter time: zero if the holder has died, so that nobody knows what it has handled.
    mutating func begin(from time: UInt64, at now: UInt64) {
        if time == 0 { forgetParts() }
        (phase, own) = (.open, (time, facts.parts.map(\.from).max() ?? max(time, 1)))
        owed = (facts.parts.flatMap(\.keys), now + Self.skewSpan)
        for earlier in passed
        where part(for: earlier.guild)?.isPartial == false && now - earlier.at <= Self.memorySpan {
            _ = settle(earlier.key)
        }
        // Only the newer half of a partial list shows where it lies in the stream. The rest allows for another order.
        var found: [Int?: Int] = [:]
        for index in held.indices.reversed() {
            switch held[index].event.mark {
            case .key(let key):
                let (isNamed, part) = (settle(key), part(for: held[index].event.guild))
                let isEarlier =
                    part.map { $0.isPartial && 2 * found[$0.shard, default: 0] >= $0.keys.count } == true
                held[index].isHandled = time == 0 || isNamed || isEarlier
                if isNamed { found[part?.shard, default: 0] += 1 }
            case .time: held[index].isHandled = time == 0
            case .none: held[index].isHandled = true
            }
        }
    }

    /// Call it after each other method, and once a second while it stands by.
    /// - Returns: the events for the library. Those that are not its own only update the cache.
    mutating func drain(hasLease: Bool, at now: UInt64) -> [(event: Event, isOwn: Bool)] {
        var released: [(event: Event, isOwn: Bool)] = []
        for (event, arrival, isHandled) in held {
            let isDue =
                switch phase {
                case .standby: facts.parts.isEmpty && (!isArmed || now - arrival > Self.holdSpan)
                case .open: hasLease
                case .closed: false
                case .finished: true
                }
            guard isDue else { break }
            released.append((event, !isHandled && owns(event, arrival: arrival)))
            if case .key(let key) = event.mark { passed.append((event.guild, key, now)) }
        }
        held.removeFirst(released.count)
        return released
    }

    private mutating func owns(_ event: Event, arrival: UInt64) -> Bool {
        let from = part(for: event.guild)?.from ?? own.from
        switch (phase, event.mark) {
        case (.open, .time(let time)):
            own.until = max(own.until, time + 1)
            return time >= from
        case (.open, .key(let key)): return arrival >= owed.until || !settle(key)
        case (.open, .none): return true
        case (.finished, .time(let time)): return (from..<own.until).contains(time)
        default: return false
        }
    }

    /// An event without a guild can come on any shard.
    private func part(for guild: Int) -> HandledEvents? {
        facts.parts.first { $0.shard == guild % facts.count } ?? facts.parts.first
    }

    private mutating func settle(_ key: UInt32) -> Bool {
        owed.keys.firstIndex(of: key).map { owed.keys.remove(at: $0) } != nil
    }
}
