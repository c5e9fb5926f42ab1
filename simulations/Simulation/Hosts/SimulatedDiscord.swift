/// Users who write once a second in each guild, and what becomes of their messages. Times are true milliseconds.
struct SimulatedDiscord {
    /// At least as many as any pool has shards.
    static let guilds = 40
    /// An answer that takes longer counts as none.
    static let deadline: UInt64 = 3_000

    private(set) var events: [(event: GatedProgram.Event, handledAt: UInt64?)] = []
    /// The interactions that have got their one answer.
    var acknowledged: Set<Int> = []
    /// By bucket: the last identify, even if it was refused, and whether its host had a coordinator.
    var identified: [Int: (at: UInt64, host: Int, wasServed: Bool)] = [:]
    /// Whether a third of the events are reactions, which only a switch in steps hands over exactly.
    var hasReactions = false
    /// For each guild, how many messages had a second handler since a story has last set this to zero.
    var doubled = [Int](repeating: 0, count: guilds)
    /// How many it may be.
    var doubledMax = 0
    /// For each guild, the last message that was answered in time.
    private var answered = [UInt64](repeating: 0, count: guilds)

    /// Call it ten times a second.
    mutating func write(at now: UInt64) -> [GatedProgram.Event] {
        let new = (events.count..<events.count + Self.guilds / 10).map {
            GatedProgram.Event(
                number: $0, guild: $0 % Self.guilds, at: now, hasTime: !hasReactions || !$0.isMultiple(of: 3))
        }
        events += new.map { ($0, nil) }
        return new
    }

    /// - Returns: false if too many events have had a second handler.
    mutating func onHandled(_ event: GatedProgram.Event, at now: UInt64) -> Bool {
        if now - event.at <= Self.deadline { answered[event.guild] = max(answered[event.guild], event.at) }
        guard events[event.number].handledAt != nil else {
            events[event.number].handledAt = now
            return true
        }
        doubled[event.guild] += 1
        return doubled[event.guild] <= doubledMax
    }

    /// Begins a round in which each guild may get so many answers twice.
    mutating func allow(doubled most: Int) { (doubled, doubledMax) = (doubled.map { _ in 0 }, most) }

    /// For each guild, how many seconds' messages from this event on got no answer in time.
    func darkSeconds(from first: Int, at now: UInt64) -> [Int] {
        events[first...].reduce(into: doubled.map { _ in 0 }) {
            if ($1.handledAt ?? now) - $1.event.at > Self.deadline { $0[$1.event.guild] += 1 }
        }
    }

    /// The age in seconds of the first message without an answer; zero while that may still come in time.
    func darkness(of guild: Int, at now: UInt64) -> Double {
        let age = now - min(now, answered[guild] + 1_000)
        return age > Self.deadline ? Double(age) / 1_000 : 0
    }

    static func guilds(of shards: [Int], count: Int) -> [Int] {
        shards.flatMap { stride(from: $0, to: guilds, by: count) }
    }
}
