import FoundationEssentials
package import GossipCore
import Membership
package import Sharding

/// A line from a program to `exec` (docs/reference/channel.md).
package enum ChannelMessage: Hashable, Sendable {
    /// The sender claims the shards of the program. With a gate it follows `lease`, `begin` and `switchOver`.
    case hello(
        hasGate: Bool = false, hasSteps: Bool = false, hasAges: Bool = false, hasSigns: Bool = false,
        canReturn: Bool = false)
    /// How many guilds its library has yet to load; zero when that is ready.
    case loading(guilds: UInt32)
    /// It handles no events from this time on, in Discord's milliseconds.
    case switched(from: UInt64)
    /// It has closed the gate of this shard. There is one part for each standby that shares guilds with it.
    case closed(shard: Int, [HandledEvents])
    case saved
    /// Answers `ChannelNews.clock`, in Discord's milliseconds.
    case clock(UInt64)
    case restored(shard: Int)
    /// No handler runs any more.
    case finished
    /// The id of the bot that it logs in as.
    case bot(UInt64)
    case identify(shard: Int)
    /// Without a shard it applies to all.
    case state(shard: Int?, ProgramHealth.State)
    case alive
    case figures(ProgramFigures)
    case outcomes(CommandTally)
    /// How many requests a second it wants to send to Discord, and whether its address is banned there.
    case rest(demand: Int, isBanned: Bool)
    /// It wants to be stopped and started again.
    case restart
    /// It has seen another process answer on this shard, and handles no more events there.
    case doubled(shard: Int)
    /// The connection is for calls, and leads to the node from here on.
    case calls
    /// A type of a later release.
    case unknown

    private struct Closed: Decodable {
        struct Part: Decodable {
            var shard: Int
            var from: UInt64
            var keys: [UInt32]
            var isPartial: Bool?
        }

        var parts: [Part]
    }

    private struct Bot: Decodable {
        var id: String
    }

    private struct Outcomes: Decodable {
        var commands: UInt32
        var failed: UInt32
    }

    private struct Clock: Decodable {
        var time: UInt64
    }

    private struct Fields: Decodable {
        var type: String
        var shard: Int?
        var state: String?
        var closeCode: Int?
        var demand: UInt32?
        var banned: Bool?
        var gate: Bool?
        var steps: Bool?
        var ages: Bool?
        var signs: Bool?
        var returns: Bool?
        var guilds: UInt32?
        var from: UInt64?
    }

    /// - Returns: nil unless the line is a JSON object with the fields that its type needs.
    init?(line: some Sequence<UInt8>) {
        // `JSONDecoder` can trap on malformed input, which would end all programs of the host.
        guard let text = JSONText.compacted(Array(line), bytesMax: ChannelReader.lineBytesMax),
            text.first == UInt8(ascii: "{")
        else { return nil }
        // Most lines of an idle program are this one.
        if text.elementsEqual(#"{"type":"alive"}"#.utf8) {
            self = .alive
            return
        }
        let (data, decoder) = (Data(text), JSONDecoder())
        decoder.keyDecodingStrategy = .convertFromSnakeCase
        // Its other lines are figures, which need not be decoded twice.
        let isFigures = text.starts(with: #"{"type":"figures","#.utf8)
        guard let fields = isFigures ? Fields(type: "figures") : try? decoder.decode(Fields.self, from: data)
        else { return nil }
        switch (fields.type, fields.shard, fields.state) {
        case ("hello", _, _):
            self = .hello(
                hasGate: fields.gate == true, hasSteps: fields.steps == true, hasAges: fields.ages == true,
                hasSigns: fields.signs == true, canReturn: fields.returns == true)
        case ("loading", _, _): self = .loading(guilds: fields.guilds ?? 0)
        case ("switched", _, _):
            guard let time = fields.from, (1...PayloadReader.numberMax).contains(time) else { return nil }
            self = .switched(from: time)
        case ("bot", _, _):
            guard let id = (try? decoder.decode(Bot.self, from: data)).flatMap({ UInt64($0.id) }) else {
                return nil
            }
            self = .bot(id)
        case ("closed", let shard?, _):
            guard let parts = (try? decoder.decode(Closed.self, from: data))?.parts,
                parts.allSatisfy({ (1...HandledEvents.timeMax).contains($0.from) })
            else { return nil }
            self = .closed(
                shard: shard,
                parts.map {
                    HandledEvents(
                        shard: $0.shard, from: $0.from, keys: $0.keys, isPartial: $0.isPartial == true)
                })
        case ("clock", _, _):
            guard let time = (try? decoder.decode(Clock.self, from: data))?.time,
                time < HandledEvents.timeMax / 2
            else { return nil }
            self = .clock(time)
        case ("outcomes", _, _):
            guard let counts = try? decoder.decode(Outcomes.self, from: data) else { return nil }
            self = .outcomes(CommandTally(commands: Int(counts.commands), failed: Int(counts.failed)))
        case ("saved", _, _): self = .saved
        case ("restored", let shard?, _): self = .restored(shard: shard)
        case ("finished", _, _): self = .finished
        case ("alive", _, _): self = .alive
        case ("doubled", let shard?, _): self = .doubled(shard: shard)
        case ("calls", _, _): self = .calls
        case ("restart", _, _), ("terminated", _, _): self = .restart
        case ("rest", _, _): self = .rest(demand: Int(fields.demand ?? 0), isBanned: fields.banned == true)
        case ("identify", let shard?, _): self = .identify(shard: shard)
        case ("state", let shard, "starting"): self = .state(shard: shard, .starting)
        case ("state", let shard, "connected"): self = .state(shard: shard, .connected)
        case ("state", let shard, "disconnected"):
            self = .state(shard: shard, .disconnected(closeCode: fields.closeCode))
        case ("figures", _, _):
            guard let figures = try? decoder.decode(ProgramFigures.self, from: data), figures.isPlausible
            else { return nil }
            self = .figures(figures)
        case ("identify", _, _), ("state", _, _), ("closed", _, _), ("restored", _, _): return nil
        default: self = .unknown
        }
    }
}

/// A line from `exec` to its program.
package enum ChannelNews: Hashable, Sendable {
    /// This shard may identify now.
    case turn(shard: Int)
    case leader(Bool)
    /// Requests a second.
    case restShare(Double)
    /// It has to hold its events from then on, unless it hears a later time. Without a rank, it gives no signs.
    case lease(until: Instant, rank: UInt64 = 0, isAlone: Bool = false)
    /// The events of this shard are its own from this time on; zero for those that have not come yet.
    case begin(shard: Int, from: UInt64)
    /// Its standbys are ready, and it or they know no steps.
    case switchOver
    /// Its standbys are ready, under this number of shards. Each can get `limit` keys.
    case close(shards: Int, limit: Int, withAges: Bool)
    /// The next parts for this shard, from holders with this number of shards.
    case restore(shard: Int, shards: Int, [HandledEvents])
    /// The holder goes on, so the parts for this shard are out of date.
    case forget(shard: Int)
    /// The standbys have failed, so the events that it has kept are its own.
    case reopen
    /// They are the standbys'.
    case finish
    /// Its successor has failed, so it is a standby again.
    case standBy
    /// It has to tell Discord's time.
    case clock
    /// Other processes have had the events of this period. Without an end, `finish` follows.
    case skip(shard: Int, from: UInt64, until: UInt64?)
}

/// What a program knows of itself. Counters count from its start, and a figure that it lacks is nil.
package struct ProgramFigures: Decodable, Hashable, Sendable {
    package struct Shard: Decodable, Hashable, Sendable {
        package var id: Int
        package var guilds: UInt32?
        /// In seconds.
        package var latency: Double?
    }

    package var shards: [Shard]?
    package var cachedUsers: UInt64?
    package var interactions: UInt64?
    package var commands: UInt64?
    package var commandErrors: UInt64?
    package var ratelimits: UInt64?
    /// How many seconds each command took that has ended since the last figures.
    package var durations: [Double]?
    /// Whether Argus runs in the program, and may register it under a name that `exec` does not know.
    package var hasArgus: Bool?
    /// From the gateway.
    package var events: UInt64?
    /// In seconds, since the last figures.
    package var loopDelay: Double?
    /// Whether it identifies with the intent GUILD_MESSAGES.
    package var messageIntent: Bool?

    fileprivate var isPlausible: Bool {
        ((shards ?? []).compactMap(\.latency) + (durations ?? []) + [loopDelay ?? 0]).allSatisfy {
            (0...1e9).contains($0)
        }
    }
}

extension ProgramFigures {
    package static let empty = ProgramFigures()
}
