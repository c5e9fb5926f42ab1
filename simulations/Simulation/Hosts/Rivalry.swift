/// The signs of one shard, as docs/reference/channel.md specifies them. Times are true milliseconds, and an event's number is its id.
struct Rivalry {
    /// A marked message.
    struct Mark {
        var rank: UInt64 = 0
        /// Its id lies just before that of this event.
        var nextEvent = 0
    }

    /// The age by which a late interaction is expected to have its answer.
    static let ageMax: UInt64 = 2_500
    /// Between two trials: interactions that the bot gets as late as its answers allow.
    static let pauseMax: UInt64 = 5_000
    /// How long Discord takes to answer a request.
    private static let transit: UInt64 = 200

    /// A process that has never had a lease is the likelier one to be out of date, so its delay is longer.
    private var delayMax: UInt64 = 1_500
    private var rank: UInt64 = 0
    private var isAlone = false
    /// The latest one with the highest rank that it has read.
    private var topMark = Mark()
    private var ownMark = Mark()
    private var delayed: [(event: GatedProgram.Event, dueAt: UInt64)] = []
    private var running: [(event: GatedProgram.Event, dueAt: UInt64)] = []
    private var underWay: [(event: GatedProgram.Event, isAccepted: Bool, endsAt: UInt64)] = []
    private var lastAccepted = -1
    /// The latest two races that it has lost after the last trial that it has won.
    private var losses: [Int] = []
    /// The first event after the sign to which it has given way, also while it stands aside afterwards.
    private var firstRefused: Int?
    private(set) var hasGivenWay = false

    private var answerTimes: [UInt64] = []
    private var aloneSince: UInt64 = 0
    private var nextTrialAt: UInt64 = 0
    private var trials: Set<Int> = []
    /// A hint of a rival stands until the process wins a later trial.
    private var lastHint = -1
    private var lastWonTrial = -1

    /// The first event after a second lost race, unless it has given a later sign itself.
    private var afterDefeat: Int? {
        guard losses.count == 2, let last = losses.last, last >= ownMark.nextEvent else { return nil }
        return last > lastAccepted ? last + 1 : nil
    }

    private var firstOfRival: Int { firstRefused ?? afterDefeat ?? .max }

    mutating func onLease(rank: UInt64, isAlone: Bool, isCurrent: Bool, at now: UInt64) {
        if !self.isAlone { (aloneSince, nextTrialAt) = (now, now) }
        (self.rank, self.isAlone) = (rank, isAlone)
        if !isAlone { (hasGivenWay, losses, lastHint, delayMax) = (false, [], -1, 1_000) }
        if isCurrent, !hasGivenWay { firstRefused = nil }
        judge()
    }

    mutating func read(_ mark: Mark) {
        if (mark.rank, mark.nextEvent) > (topMark.rank, topMark.nextEvent) { topMark = mark }
        judge()
    }

    /// - Returns: the mark of a message that the bot creates now, if it gets one.
    mutating func mark(before nextEvent: Int) -> Mark? {
        guard losses.last ?? -1 <= lastAccepted, !hasGivenWay else { return nil }
        ownMark = Mark(rank: rank, nextEvent: nextEvent)
        return ownMark
    }

    /// - Returns: whether the bot gets this interaction late, from `releaseDelayed`.
    mutating func delay(_ event: GatedProgram.Event, at now: UInt64) -> Bool {
        guard isAlone, now >= nextTrialAt || lastHint > lastWonTrial else { return false }
        trials.insert(event.number)
        let slowest = answerTimes.max() ?? Self.ageMax
        let dueAt = min(now + delayMax, event.at + Self.ageMax - min(slowest, Self.ageMax))
        guard dueAt > now else { return false }
        nextTrialAt = now + min((now - aloneSince) / 20, Self.pauseMax)
        delayed.append((event, dueAt))
        return true
    }

    mutating func releaseDelayed(at now: UInt64) -> [GatedProgram.Event] {
        guard !delayed.isEmpty else { return [] }
        defer { delayed.removeAll { $0.dueAt <= now } }
        return delayed.filter { $0.dueAt <= now && $0.event.number < firstOfRival }.map(\.event)
    }

    /// The bot has got this interaction, and needs so long for its answer.
    mutating func answer(_ event: GatedProgram.Event, after span: UInt64, at now: UInt64) {
        running.append((event, now + span))
        answerTimes.append(span + Self.transit)
        if answerTimes.count > 20 { answerTimes.removeFirst() }
    }

    /// Sends the answers that are due, and takes their outcomes.
    mutating func advance(_ discord: inout SimulatedDiscord, at now: UInt64) {
        guard !running.isEmpty || !underWay.isEmpty else { return }
        for (event, isAccepted, endsAt) in underWay where endsAt <= now {
            let isTrial = trials.remove(event.number) != nil
            if isAccepted {
                lastAccepted = max(lastAccepted, event.number)
                if isTrial { lastWonTrial = max(lastWonTrial, event.number) }
            } else if isAlone {
                lastHint = max(lastHint, event.number)
                losses = Array((losses + [event.number]).sorted().suffix(2))
            }
        }
        losses.removeAll { [lastWonTrial] in $0 < lastWonTrial }
        underWay.removeAll { $0.endsAt <= now }
        judge()
        for (event, dueAt) in running
        where dueAt <= now && event.number < firstOfRival && now - event.at <= SimulatedDiscord.deadline {
            underWay.append((event, discord.acknowledged.insert(event.number).inserted, now + Self.transit))
        }
        running.removeAll { $0.dueAt <= now }
    }

    /// Whoever has given the latest sign stays.
    private mutating func judge() {
        guard isAlone, !hasGivenWay else { return }
        let afterMark = topMark.rank > rank ? topMark.nextEvent : -1
        lastHint = max(lastHint, afterMark - 1)
        let next = max(afterMark, afterDefeat ?? -1)
        if underWay.map(\.event.number).reduce(lastAccepted, max) < next {
            (firstRefused, hasGivenWay) = (next, true)
        }
    }
}
