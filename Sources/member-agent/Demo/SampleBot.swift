import AgentExec
import FoundationEssentials
import GossipCore
import GossipRuntime
import ShardRunner

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The bot of the demo. It speaks the channel (docs/reference/channel.md) as an adapter does, but has no gateway, so its
/// gate has no events to hold or hand over.
struct SampleBot {
    private struct Line: Decodable {
        var type: String
        var shard: Int?
        var shards: Int?
    }

    private let channel: Int32
    private let shards: [Int]
    private let shardCount: Int
    private var connected: Set<Int> = []
    /// The shards whose events are its own.
    private var active: Set<Int>
    private var figures: SampleFigures
    private var figuresDue = Instant.zero
    private var commandsDue = Instant.zero

    init(_ environment: [String: String]) throws(Failure) {
        guard let sessions = ProgramSessions.current(environment)?.sessions,
            let count = environment["SHARD_COUNT"].flatMap({ Int($0) }), count > 0,
            let path = environment["ROLLCALL_CHANNEL"], let socket = try? UnixSocket.connected(to: path)
        else { throw .usage("The sample bot runs only under `member-agent exec`.") }
        (channel, shards, shardCount) = (socket, sessions.keys.sorted(), count)
        active = environment["ROLLCALL_STANDBY"] == "1" ? [] : Set(shards)
        figures = SampleFigures(shardCount: count, isBroken: environment["SAMPLE_BROKEN"] == "true")
        // A blocking socket writes whole lines.
        _ = fcntl(channel, F_SETFL, 0)
    }

    /// Runs until SIGTERM or the end of the channel.
    mutating func run() throws {
        signal(SIGTERM) { _ in _exit(0) }
        send(#"{"type":"hello","gate":true,"steps":true,"ages":true,"signs":true,"returns":true}"#)
        for shard in shards { send(#"{"type":"identify","shard":\#(shard)}"#) }
        var input = LineInput(channel)
        while let lines = input.lines(waitingMilliseconds: active.count < shards.count ? 250 : 1_000) {
            for line in lines { answer(try JSONDecoder().decode(Line.self, from: Data(line.utf8))) }
            send(#"{"type":"alive"}"#)
            if Clocks.monotonic() >= commandsDue {
                commandsDue = Clocks.monotonic() + .milliseconds(950)
                send(figures.handleCommands(onShards: active.intersection(connected).count))
            }
            guard Clocks.monotonic() >= figuresDue else { continue }
            figuresDue = Clocks.monotonic() + .seconds(5)
            send(figures.next(connected: connected.sorted()))
        }
    }

    private mutating func answer(_ line: Line) {
        switch (line.type, line.shard) {
        case ("turn", let shard?):
            connected.insert(shard)
            figuresDue = .zero
            send(#"{"type":"state","shard":\#(shard),"state":"connected"}"#)
            if connected.count == shards.count { send(#"{"type":"loading","guilds":0}"#) }
        case ("clock", _): send(#"{"type":"clock","time":\#(Clocks.wall().milliseconds)}"#)
        case ("close", _): closeGate(forShardCount: line.shards ?? shardCount)
        case ("restore", let shard?): send(#"{"type":"restored","shard":\#(shard)}"#)
        case ("begin", let shard?): active.insert(shard)
        case ("finish", _):
            active = []
            send(#"{"type":"finished"}"#)
        case ("standby", _): send(#"{"type":"loading","guilds":0}"#)
        default: break
        }
    }

    private func closeGate(forShardCount count: Int) {
        let groups = (1...shardCount).last { shardCount % $0 == 0 && count % $0 == 0 } ?? 1
        let now = Clocks.wall().milliseconds
        for shard in shards {
            // The age 127 says that no event was left out.
            let parts = stride(from: shard % groups, to: count, by: groups).map {
                #"{"shard":\#($0),"from":\#(now),"keys":[127]}"#
            }
            send(#"{"type":"closed","shard":\#(shard),"parts":[\#(parts.joined(separator: ","))]}"#)
        }
        send(#"{"type":"saved"}"#)
    }

    private func send(_ line: String) { _ = write(channel, line + "\n", line.utf8.count + 1) }
}
