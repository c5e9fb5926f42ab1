/// The signs of one shard, as docs/reference/channel.md specifies them. Times are true milliseconds, and an event's number is its id.
struct Rivalry {
    /// A marked message.
    struct Mark {
        var rank: UInt64 = 0
        /// Its id lies just before that of this event.
        var nextEvent = 0
    }

    private static let ageMax: UInt64 = 2_000
    /// How long Discord takes to answer a request.
    private static let transit: UInt64 = 200

    /// A process that has never had a lease is the likelier one to be out of date, so it waits longer.
    private var delay: UInt64 = 1_500
    private var rank: UInt64 = 0
    private var isAlone = false
    /// The latest one with the highest rank that it has read.
    private var topMark = Mark()
    private var ownMark = Mark()
    private var waiting: [(event: GatedProgram.Event, dueAt: UInt64)] = []
    private var underWay: [(event: GatedProgram.Event, isAccepted: Bool, endsAt: UInt64)] = []
    private var lastAccepted = -1
    private var lastLost = -1
    /// The first event after the sign to which it has given way.
    private var firstRefused: Int?

    var hasGivenWay: Bool { firstRefused != nil }
    /// Whether it has lost a race, and has given no later sign itself.
    private var isBehind: Bool { lastLost > lastAccepted && lastLost >= ownMark.nextEvent }

    mutating func onLease(rank: UInt64, isAlone: Bool) {
        (self.rank, self.isAlone) = (rank, isAlone)
        if !isAlone { (firstRefused, lastLost, delay) = (nil, -1, 1_000) }
        judge()
    }

    mutating func read(_ mark: Mark) {
        if (mark.rank, mark.nextEvent) > (topMark.rank, topMark.nextEvent) { topMark = mark }
        judge()
    }

    /// - Returns: the mark of a message that the bot creates now, if it gets one.
    mutating func mark(before nextEvent: Int) -> Mark? {
        guard lastLost <= lastAccepted, !hasGivenWay else { return nil }
        ownMark = Mark(rank: rank, nextEvent: nextEvent)
        return ownMark
    }

    /// The bot answers this interaction at that time.
    mutating func answer(_ event: GatedProgram.Event, at time: UInt64) {
        waiting.append((event, isAlone ? max(time, min(time + delay, event.at + Self.ageMax)) : time))
    }

    /// Sends the answers that are due, and takes their outcomes.
    mutating func advance(_ discord: inout SimulatedDiscord, at now: UInt64) {
        guard !waiting.isEmpty || !underWay.isEmpty else { return }
        for (event, isAccepted, endsAt) in underWay where endsAt <= now {
            if isAccepted {
                lastAccepted = max(lastAccepted, event.number)
            } else if isAlone {
                lastLost = max(lastLost, event.number)
            }
        }
        underWay.removeAll { $0.endsAt <= now }
        judge()
        let end = firstRefused ?? (isBehind ? lastLost : .max)
        for (event, dueAt) in waiting
        where dueAt <= now && event.number < end && now - event.at <= SimulatedDiscord.deadline {
            underWay.append((event, discord.acknowledged.insert(event.number).inserted, now + Self.transit))
        }
        waiting.removeAll { [hasGivenWay] in $0.event.number < end ? $0.dueAt <= now : hasGivenWay }
    }

    /// Whoever has given the latest sign stays.
    private mutating func judge() {
        guard isAlone, !hasGivenWay else { return }
        let next = max(topMark.rank > rank ? topMark.nextEvent : -1, isBehind ? lastLost + 1 : -1)
        if underWay.map(\.event.number).reduce(lastAccepted, max) < next { firstRefused = next }
    }
}
