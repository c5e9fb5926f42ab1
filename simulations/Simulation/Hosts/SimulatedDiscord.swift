/// Users who write once a second in each guild, and what becomes of their messages. Times are true milliseconds.
struct SimulatedDiscord {
    /// At least as many as any pool has shards.
    static let guilds = 40
    /// An answer that takes longer counts as none.
    static let deadline: UInt64 = 3_000

    private(set) var events: [(event: GatedProgram.Event, handledAt: UInt64?)] = []
    /// For each guild, the last message that was answered in time.
    private var answered = [UInt64](repeating: 0, count: guilds)

    /// Call it ten times a second.
    mutating func write(at now: UInt64) -> [GatedProgram.Event] {
        let new = (events.count..<events.count + Self.guilds / 10).map {
            GatedProgram.Event(number: $0, guild: $0 % Self.guilds, at: now)
        }
        events += new.map { ($0, nil) }
        return new
    }

    /// - Returns: false if the event has had a handler before.
    mutating func onHandled(_ event: GatedProgram.Event, at now: UInt64) -> Bool {
        if now - event.at <= Self.deadline { answered[event.guild] = max(answered[event.guild], event.at) }
        return exchange(&events[event.number].handledAt, with: now) == nil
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
