import Sharding

/// The gate of one shard, as docs/reference/channel.md specifies it. Adapters replay the traces of `GatesRun`, and must agree with it.
/// Times are milliseconds.
struct EventGate {
    struct Event {
        enum Mark {
            /// Of a message or an interaction, from its id.
            case time(UInt64, key: UInt32)
            case key(UInt32, subject: UInt32)
            /// Presences and typing are too many to name.
            case none
        }

        var number: Int
        var guild: Int
        var mark: Mark
    }

    private enum Phase { case standby, open, closed, finished }

    private struct Held {
        var event: Event
        var arrival: Int
        var sighting: HandledList.Sighting?
        var isHandled = false
    }

    private static let holdSpan = 60_000
    private static let memorySpan = 120_000
    private static let lateSpan = UInt64(HandledList.lateSpan)

    /// Whether a switch may come, so that a standby has to keep its events.
    var isArmed = false
    private var phase: Phase
    private var held: [Held] = []
    private var passed: [HandledList.Sighting] = []
    /// The last ones, among which a late one may still belong.
    private var messages: ArraySlice<(time: UInt64, guild: Int, key: UInt32)> = []
    /// What other sessions have received before then will not come here any more.
    private var earliest = Int.min
    /// The times of its own messages so far.
    private var own = (from: 0 as UInt64, until: 1 as UInt64)
    /// The messages from this time on are left to the standbys.
    private var leftFrom: UInt64 = 1
    private var closedAt = Int.min
    /// What its holders have handled.
    private var lists: [HandledList] = []
    private var holderCount = 1
    /// Until then, events may come that the former holder has handled.
    private var matchesUntil = 0
    /// When it took over from a holder that had died, and may have handled events that are still on their way here.
    private var orphanedAt: UInt64?
    /// The times of the messages that other processes have had while this one stood aside, and when it learned that.
    private var skipped: [(from: UInt64, until: UInt64, at: UInt64)] = []

    init(isStandby: Bool) { phase = isStandby ? .standby : .open }

    var isStandby: Bool { phase == .standby }
    var isOpen: Bool { phase == .open }
    /// For how long after its close a message may come that it has not left to the standbys.
    var lateWait: UInt64 {
        leftFrom > 1 ? Self.lateSpan - min(own.until - min(leftFrom, own.until), Self.lateSpan) : 0
    }

    mutating func onIdentify(at now: UInt64) { earliest = Int(now) }

    /// Discord has answered a heartbeat of that time.
    mutating func onCaughtUp(askedAt: UInt64) {
        earliest = max(earliest, Int(askedAt) - HandledList.lateSpan)
    }

    mutating func receive(_ event: Event, at now: UInt64) {
        var entry = Held(event: event, arrival: Int(now))
        if case .key(let key, let subject) = event.mark {
            entry.sighting = HandledList.Sighting(
                guild: event.guild, key: key, subject: subject, arrival: entry.arrival,
                earliest: max(earliest, entry.arrival - Self.holdSpan))
        }
        if let orphanedAt, now < orphanedAt + Self.lateSpan {
            entry.isHandled =
                if case .time(let time, _) = event.mark { time < orphanedAt } else { entry.sighting != nil }
        }
        if isSkipped(event, at: now) { entry.isHandled = true }
        held.append(entry)
    }

    /// - Parameter until: nil if the shard does not come back, so that `finish` follows.
    mutating func skip(from: UInt64, until: UInt64?, at now: UInt64) {
        guard let until else { return leftFrom = from }
        skipped = skipped.suffix(15) + [(from, until, now)]
        for index in held.indices where isSkipped(held[index].event, at: now) { held[index].isHandled = true }
    }

    private func isSkipped(_ event: Event, at now: UInt64) -> Bool {
        guard let last = skipped.last else { return false }
        guard case .time(let time, _) = event.mark else { return now < last.at + Self.lateSpan }
        return skipped.contains { $0.from <= time && time < $0.until }
    }

    mutating func close(at now: UInt64) { (phase, closedAt) = (.closed, Int(now)) }

    /// - Parameter shards: of its standbys, in a pool of `count`.
    mutating func parts(
        for shards: some Sequence<Int>, count: Int, limit: Int, withAges: Bool, at now: UInt64
    )
        -> [HandledEvents]
    {
        forget(at: now)
        let shares = shards.map { shard in
            (
                shard: shard, sightings: passed.filter { $0.guild % count == shard },
                messages: messages.filter { $0.guild % count == shard }
            )
        }
        guard withAges else {
            leftFrom = own.until
            return shares.map {
                HandledEvents(
                    shard: $0.shard, from: leftFrom, keys: $0.sightings.suffix(limit).map(\.subject),
                    isPartial: $0.sightings.count > limit)
            }
        }
        leftFrom = shares.reduce(own.until - min(own.until, Self.lateSpan)) {
            max(
                $0,
                HandledList.listableFrom($1.messages.map(\.time), $1.sightings, limit: limit, at: Int(now)))
        }
        return shares.map { share in
            let named = share.messages.filter { $0.time >= leftFrom }.map(\.key)
            let (keys, isPartial) = HandledList.write(
                share.sightings, limit: limit - named.count, at: Int(now))
            return HandledEvents(shard: share.shard, from: leftFrom, keys: named + keys, isPartial: isPartial)
        }
    }

    mutating func reopen() { phase = .open }

    /// - Parameter time: its last moment, in a switch without steps.
    mutating func finish(before time: UInt64? = nil) { (phase, leftFrom) = (.finished, time ?? leftFrom) }

    /// A gate that has finished becomes the standby of its successor. It still knows the events that have passed.
    mutating func standByAgain() {
        (phase, isArmed, lists, orphanedAt, leftFrom) = (.standby, false, [], nil, 1)
    }

    mutating func restore(_ parts: [HandledEvents], count: Int, at now: UInt64) {
        lists += parts.map { HandledList($0, at: Int(now)) }
        holderCount = count
    }

    mutating func forgetParts() { lists = [] }

    /// - Parameter time: zero if the holder has died, so that nobody knows what it has handled.
    mutating func begin(from time: UInt64, at now: UInt64) {
        if time == 0 { (lists, orphanedAt) = ([], now) }
        (phase, own) = (.open, (time, lists.map(\.from).max() ?? max(time, 1)))
        matchesUntil = Int(now) + HandledList.skewSpan
        forget(at: now)
        for index in held.indices {
            held[index].isHandled = if case .none = held[index].event.mark { true } else { time == 0 }
        }
        for place in lists.indices {
            // An event from its own time as the holder may be older than its successor, and would use up a repeat's entry.
            let earlier = passed.filter { list(for: $0.guild) == place && $0.arrival >= closedAt }
            let indexes = held.indices.filter {
                held[$0].sighting != nil && list(for: held[$0].event.guild) == place
            }
            let sightings = indexes.compactMap { held[$0].sighting }
            for (index, isHandled) in zip(indexes, lists[place].matchAll(passed: earlier, held: sightings)) {
                held[index].isHandled = isHandled
            }
        }
    }

    /// Call it after each other method, and once a second while it stands by.
    /// - Returns: the events for the library. Those that are not its own only update the cache.
    mutating func drain(hasLease: Bool, at now: UInt64) -> [(event: Event, isOwn: Bool)] {
        var released: [(event: Event, isOwn: Bool)] = []
        for entry in held {
            let isDue =
                switch phase {
                case .standby: lists.isEmpty && (!isArmed || Int(now) - entry.arrival > Self.holdSpan)
                case .open: hasLease
                case .closed: false
                case .finished: true
                }
            guard isDue else { break }
            released.append((entry.event, !entry.isHandled && owns(entry)))
            if let sighting = entry.sighting { passed.append(sighting) }
        }
        held.removeFirst(released.count)
        return released
    }

    private mutating func owns(_ entry: Held) -> Bool {
        let guild = entry.event.guild
        switch (phase, entry.event.mark) {
        case (.open, .time(let time, let key)):
            own.until = max(own.until, time + 1)
            messages.append((time, guild, key))
            while let first = messages.first, first.time + Self.lateSpan < own.until {
                messages.removeFirst()
            }
            return inherits(time, key, guild: guild)
        // Without a list, adapters guess that an event is up to `lateSpan` old.
        case (.open, _) where lists.isEmpty && own.from > 0: return entry.arrival >= own.from + Self.lateSpan
        case (.open, _):
            guard let sighting = entry.sighting, entry.arrival < matchesUntil else { return true }
            return !lists.indices.contains { lists[$0].match(sighting) }
        case (.finished, .time(let time, let key)):
            return time < leftFrom && inherits(time, key, guild: guild)
        default: return false
        }
    }

    /// Whether the former holder has left this message to its successor.
    private func inherits(_ time: UInt64, _ key: UInt32, guild: Int) -> Bool {
        guard let place = list(for: guild) else { return time >= own.from }
        let from = lists[place].from
        return time >= from && !(time < from + Self.lateSpan && lists[place].messages.contains(key))
    }

    /// An event without a guild can come on any shard.
    private func list(for guild: Int) -> Int? {
        lists.firstIndex { $0.shard == guild % holderCount } ?? lists.indices.first
    }

    private mutating func forget(at now: UInt64) {
        passed.removeAll { Int(now) - $0.arrival > Self.memorySpan }
    }
}
