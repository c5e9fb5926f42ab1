import GossipCore

/// The invented metrics of one process of the sample bot.
struct SampleFigures {
    private static let guildsInAll = 12_000

    /// By shard.
    private var guilds: [Int: Int] = [:]
    private var commands = 0

    init(shardCount: Int) {
        // All processes draw the same guilds, so that the sum stays the same through a resize.
        var random = SeededGenerator(seed: 1)
        for _ in 0..<Self.guildsInAll { guilds[random.below(1 << 30) % shardCount, default: 0] += 1 }
    }

    /// The next `figures` line of the channel.
    /// - Parameter active: the number of shards on which it handles commands.
    mutating func next(connected: [Int], active: Int) -> String {
        let durations = (0..<active * .random(in: 8...12)).map { _ in Double.random(in: 0.02...0.2) }
        commands += durations.count
        let shards = connected.map {
            #"{"id":\#($0),"guilds":\#(guilds[$0] ?? 0),"latency":\#(Double.random(in: 0.06...0.12))}"#
        }
        let users = connected.compactMap { guilds[$0] }.reduce(0, +) * 31
        return """
            {"type":"figures","shards":[\(shards.joined(separator: ","))],"cached_users":\(users),\
            "events":\(commands * 40),"interactions":\(commands),"commands":\(commands),\
            "command_errors":\(commands / 400),"ratelimits":0,"durations":\(durations),\
            "loop_delay":\(Double.random(in: 0.002...0.012))}
            """
    }
}
