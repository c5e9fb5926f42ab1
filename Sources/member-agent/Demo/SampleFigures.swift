import Console
import GossipCore

/// The invented metrics of one process of the sample bot.
struct SampleFigures {
    private static let guildsInAll = 12_000

    /// By shard.
    private var guilds: [Int: Int] = [:]
    private var commands = 0
    /// Of the commands since the last figures.
    private var durations: [Double] = []
    private let isBroken: Bool

    private var errors: Int { isBroken ? commands : commands / 400 }

    init(shardCount: Int, isBroken: Bool) {
        self.isBroken = isBroken
        // All processes draw the same guilds, so that the sum stays the same through a resize.
        var random = SeededGenerator(seed: 1)
        for _ in 0..<Self.guildsInAll { guilds[random.below(1 << 30) % shardCount, default: 0] += 1 }
    }

    /// Invents the commands of one second.
    /// - Returns: the `outcomes` line of the channel.
    mutating func handleCommands(onShards count: Int) -> String {
        let new = (0..<count * .random(in: 1...3)).map { _ in Double.random(in: 0.02...0.2) }
        durations += new
        commands += new.count
        if isBroken, !new.isEmpty { StandardOutput.write("Error in /rank: no such column: users.score\n") }
        return #"{"type":"outcomes","commands":\#(commands),"failed":\#(errors)}"#
    }

    /// The next `figures` line of the channel.
    mutating func next(connected: [Int]) -> String {
        defer { durations = [] }
        let shards = connected.map {
            #"{"id":\#($0),"guilds":\#(guilds[$0] ?? 0),"latency":\#(Double.random(in: 0.06...0.12))}"#
        }
        let users = connected.compactMap { guilds[$0] }.reduce(0, +) * 31
        return """
            {"type":"figures","shards":[\(shards.joined(separator: ","))],"cached_users":\(users),\
            "events":\(commands * 40),"interactions":\(commands),"commands":\(commands),\
            "command_errors":\(errors),"ratelimits":0,"durations":\(durations),\
            "loop_delay":\(Double.random(in: 0.002...0.012))}
            """
    }
}
