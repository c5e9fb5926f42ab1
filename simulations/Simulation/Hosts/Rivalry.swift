/// The signs of one shard, as docs/reference/channel.md specifies them. Times are true milliseconds, and an event's number is its id.
struct Rivalry {
    private static let ageMax: UInt64 = 2_000
    private static let muteSpan: UInt64 = 10_000
    private static let lateSpan = UInt64(HandledList.lateSpan)
    /// How long Discord takes to answer a request.
    private static let transit: UInt64 = 200

    /// A process that has never had a lease is the likelier one to be out of date, so it waits longer.
    private var delay: UInt64 = 1_500
    private var rank: UInt64 = 0
    private var isAlone = false
    private var highestRank: UInt64 = 0
    private var markedUntil: UInt64 = 0
    private var mutedUntil: UInt64 = 0
    private var waiting: [(event: GatedProgram.Event, dueAt: UInt64)] = []
    private var underWay: [(event: GatedProgram.Event, isAccepted: Bool, endsAt: UInt64)] = []
    private var lastAccepted = -1
    /// The race that it has lost, while later answers are under way or for good.
    private var loss: (event: GatedProgram.Event, isFinal: Bool)?

    var hasGivenWay: Bool { isAlone && (highestRank > rank || loss?.isFinal == true) }

    mutating func onLease(rank: UInt64, isAlone: Bool) {
        (self.rank, self.isAlone) = (rank, isAlone)
        if !isAlone { (loss, mutedUntil, delay) = (nil, 0, 1_000) }
    }

    mutating func read(_ rank: UInt64) { highestRank = max(highestRank, rank) }

    /// - Returns: the rank in the nonce of a message that the bot creates now; zero for none.
    mutating func mark(at now: UInt64) -> UInt64 {
        guard now >= mutedUntil, !hasGivenWay else { return 0 }
        markedUntil = now + Self.transit
        return rank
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
            } else if isAlone, loss?.isFinal != true {
                (loss, mutedUntil) = ((event, false), now + Self.muteSpan)
            }
        }
        underWay.removeAll { $0.endsAt <= now }
        if let (event, isFinal) = loss, !isFinal,
            !underWay.contains(where: { $0.event.number > event.number })
        {
            loss = lastAccepted < event.number && markedUntil + Self.lateSpan < event.at ? (event, true) : nil
        }
        let last = loss?.event.number ?? .max
        for (event, dueAt) in waiting
        where dueAt <= now && event.number < last && now - event.at <= SimulatedDiscord.deadline {
            underWay.append((event, discord.acknowledged.insert(event.number).inserted, now + Self.transit))
        }
        waiting.removeAll { [loss] in $0.event.number < last ? $0.dueAt <= now : loss?.isFinal == true }
    }
}
