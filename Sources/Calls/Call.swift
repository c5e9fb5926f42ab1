package import GossipCore
import Sharding

/// A connection of the switchboard.
package enum CallConnection: Hashable, Sendable {
    case process(UInt64)
    /// This node's calls to another, and their results. The node itself needs no socket.
    case dialled(NodeID)
    /// The calls of another node.
    case accepted(UInt64)
}

/// A shard as Discord knows it.
struct Shard: Hashable, Sendable {
    let number: Int
    let count: Int

    init?(number: UInt64, count: UInt64) {
        guard number < count, count <= PoolSize.shardsMax else { return nil }
        (self.number, self.count) = (Int(number), Int(count))
    }

    static func number(of guild: UInt64, among count: Int) -> Int { Int((guild >> 22) % UInt64(count)) }

    static func divisor(_ first: Int, _ second: Int) -> Int {
        second == 0 ? first : divisor(second, first % second)
    }

    /// Whether some guild belongs to both.
    func shares(with other: Shard) -> Bool {
        (number - other.number).isMultiple(of: Self.divisor(count, other.count))
    }
}

struct Call: Hashable, Sendable {
    enum Target: Hashable, Sendable {
        case all
        case shard(Int)
        case guild(UInt64)
        /// Each `exec`, for the output of its programs. No line or request of a bot can name this target.
        case logs

        func includes(_ shard: Shard) -> Bool {
            switch self {
            case .all: true
            case .logs: false
            case .shard(let number): shard.number == number
            case .guild(let guild): shard.number == Shard.number(of: guild, among: shard.count)
            }
        }
    }

    /// Each lane has its own limits, so that the calls of one cannot crowd out those of another.
    enum Lane: UInt8, Sendable {
        /// Only these take turns. The others could be needed by the calls that they would wait for.
        case plain
        /// The handler of another call has made it.
        case nested
        /// It waits for a shard that switches.
        case waiting
        /// An adapter asks for itself, as during a switch. Nodes up to 0.7.0 read it as `plain`.
        case adapter
    }

    var application: ApplicationID
    var target: Target
    var name: String
    /// Compact JSON.
    var arguments: [UInt8]
    var timeout: Instant.Span
    var lane = Lane.plain
    /// The shards that have had this call. No process with one of their guilds runs it.
    var answered: [Shard] = []
}

/// What a process says of itself.
struct ProcessCard: Hashable, Sendable {
    var name = ""
    var shards: [Shard] = []
}

/// Why a call has no value from one target, or was refused as a whole.
struct Fault: Error, Hashable, Sendable {
    enum Code: String, Sendable {
        // The handler may have run.
        case failed, timeout, lost
        case tooLarge = "too_large"
        // It has not.
        case busy, unreachable, invalid
        case noHandler = "no_handler"
        case noSuchShard = "no_such_shard"
    }

    var code: Code
    var message: String
    /// The type of the handler's error.
    var name = ""

    init(_ code: Code, _ message: String, name: String = "") {
        func cut(_ text: String, _ count: Int) -> String {
            // A cut character becomes one of three bytes.
            text.utf8.count <= count ? text : String(decoding: text.utf8.prefix(count - 2), as: UTF8.self)
        }
        self.code = code
        (self.message, self.name) = (
            cut(message, CallLimits.messageBytesMax), cut(name, CallLimits.nameBytesMax)
        )
    }

    static let busy = Fault(.busy, "The queue of calls is full. Try again later.")
}

/// Compact JSON, or why there is none.
typealias CallResult = Result<[UInt8], Fault>
