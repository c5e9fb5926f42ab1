import GossipCore
import GossipRuntime
import Membership
import Sharding

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The end of the channel in `exec`, for one run of a program (docs/reference/channel.md). It never blocks.
///
/// Any process of the program may connect, but only the first one that says hello has its shards, until it closes.
package final class ChannelSocket {
    private struct Connection {
        let descriptor: Int32
        var reader = ChannelReader()
        var unsent: [UInt8] = []
        var isOwner = false
        var isClosed = false
        var isForCalls = false
        /// What was read in the present `Runner.tickPeriod`.
        var used = (since: Instant.zero, lines: 0, bytes: 0)

        var isSpent: Bool { used.lines >= ChannelReader.linesMax || used.bytes >= ChannelReader.readBytesMax }
    }

    package static let variable = "ROLLCALL_CHANNEL"
    private static let connectionsMax = 8
    /// Beyond the kernel's buffer. A program that leaves more unread loses its connection.
    private static let unsentBytesMax = 65_536
    /// How long a program has to use its turn.
    private static let turnMilliseconds: UInt64 = 500

    package let path: String
    /// The process that has last said hello.
    private(set) var owner: Int32?
    private let listener: Int32
    private var connections: [Connection] = []
    /// Whether a connection waits that cannot be accepted. The listener stays readable meanwhile.
    private var isOutOfFiles = false

    /// - Returns: nil if the socket cannot be made.
    package init?(in directory: SocketDirectory) {
        guard let (descriptor, path) = try? directory.bind(isStream: true) else { return nil }
        (listener, self.path) = (descriptor, path)
        guard listen(listener, Int32(Self.connectionsMax)) == 0 else { return nil }
    }

    deinit { for descriptor in connections.map(\.descriptor) + [listener] { close(descriptor) } }

    /// Those on which input would be read at once.
    package var descriptors: [Int32] {
        connections.filter { !$0.isSpent }.map(\.descriptor)
            + (connections.count < Self.connectionsMax && !isOutOfFiles ? [listener] : [])
    }

    /// Whether a connection has ended without a hello, and was not for calls.
    private(set) var wasOpened = false

    /// Whether lines wait to be read or written, although `descriptors` may have no input.
    var hasBacklog: Bool {
        isOutOfFiles || connections.contains { $0.isSpent || !$0.reader.wantsBytes || !$0.unsent.isEmpty }
    }

    /// Call it when there is input, and once a tick while it `hasBacklog`.
    /// - Parameter isLast: whether the program has ended. Then the rate has no limit.
    /// - Returns: the messages of the owner, whether its connection has ended after them, and new connections for calls, which
    ///   the caller closes.
    package func poll(ready: [Int32]?, isLast: Bool) -> (
        messages: [ChannelMessage], hasEnded: Bool, forCalls: [Int32]
    ) {
        while ready?.contains(listener) != false, connections.count < Self.connectionsMax {
            let new = accept(listener, nil, nil)
            isOutOfFiles = new < 0 && (errno == EMFILE || errno == ENFILE)
            guard new >= 0 else { break }
            GuardSocket.keepToItself(new)
            GuardSocket.waitNoMore(new)
            connections.append(Connection(descriptor: new))
        }
        var messages: [ChannelMessage] = []
        let now = Clocks.monotonic()
        for index in connections.indices {
            if isLast || now - connections[index].used.since >= Runner.tickPeriod {
                connections[index].used = (now, 0, 0)
            }
            let items = connections[index].isSpent ? [] : read(&connections[index])
            connections[index].used.lines += items.count
            for item in items where !connections[index].isClosed {
                if let message = take(item, from: index) { messages.append(message) }
            }
            flush(&connections[index])
        }
        let hasEnded = connections.contains { $0.isOwner && $0.isClosed }
        let forCalls = connections.filter(\.isForCalls).map(\.descriptor)
        for connection in connections where connection.isClosed && !connection.isForCalls {
            wasOpened = wasOpened || !connection.isOwner
            close(connection.descriptor)
        }
        connections.removeAll(where: \.isClosed)
        return (messages, hasEnded, forCalls)
    }

    package func tellOwner(_ news: ChannelNews) {
        guard let index = connections.firstIndex(where: \.isOwner) else { return }
        switch news {
        case .turn(let shard):
            let end = Clocks.wall().milliseconds + Self.turnMilliseconds
            tell("turn", to: index) { json in
                json.field("shard", shard)
                json.field("until", end)
            }
        case .leader(let isLeader): tell("leader", to: index) { $0.field("is_leader", isLeader) }
        case .restShare(let share): tell("rest", to: index) { $0.field("share", share) }
        case .lease(let end, let rank, let isAlone):
            let left = max((end - Clocks.monotonic()).nanoseconds / 1_000_000, 0)
            let until = Clocks.wall().milliseconds + UInt64(left)
            tell("lease", to: index) { json in
                json.field("until", until)
                json.field("milliseconds", left)
                if rank > 0 { json.field("rank", rank) }
                if isAlone { json.field("alone", true) }
            }
        case .begin(let shard, let time):
            tell("begin", to: index) { json in
                json.field("shard", shard)
                json.field("from", time)
            }
        case .close(let shards, let limit, let withAges):
            tell("close", to: index) { json in
                json.field("shards", shards)
                json.field("limit", limit)
                json.field("ages", withAges)
            }
        case .restore(let shard, let shards, let parts):
            tell("restore", to: index) { json in
                json.field("shard", shard)
                json.field("shards", shards)
                json.key("parts")
                json.array { json in
                    for part in parts {
                        json.object { json in
                            json.field("shard", part.shard)
                            json.field("from", part.from)
                            json.field("keys", numbers: part.keys)
                            json.field("is_partial", part.isPartial)
                        }
                    }
                }
            }
        case .forget(let shard): tell("forget", to: index) { $0.field("shard", shard) }
        case .skip(let shard, let from, let until):
            tell("skip", to: index) { json in
                json.field("shard", shard)
                json.field("from", from)
                if let until { json.field("until", until) }
            }
        case .clock: tell("clock", to: index)
        case .reopen: tell("reopen", to: index)
        case .standBy: tell("standby", to: index)
        case .finish: tell("finish", to: index)
        case .switchOver: tell("switch", to: index)
        }
        flush(&connections[index])
    }

    private func take(_ item: ChannelReader.Item, from index: Int) -> ChannelMessage? {
        switch item {
        case .message(.hello(let hasGate, let hasSteps, let hasAges, let hasSigns, let canReturn))
        where !connections[index].isOwner:
            guard !connections.contains(where: \.isOwner) else {
                refuse(
                    index,
                    "Another process of this program runs its shards. Let `member-agent exec --processes` start the bot's own file, not a manager."
                )
                return nil
            }
            (connections[index].isOwner, owner) = (true, UnixSocket.peer(of: connections[index].descriptor))
            tell("welcome", to: index)
            return .hello(
                hasGate: hasGate, hasSteps: hasSteps, hasAges: hasAges, hasSigns: hasSigns,
                canReturn: canReturn)
        case .message(let message) where connections[index].isOwner: return message
        case .message(.calls): (connections[index].isClosed, connections[index].isForCalls) = (true, true)
        case .message: refuse(index, "The first message must be hello.")
        case .invalid:
            tell("error", to: index) { $0.field("message", "A line was no valid message, and was ignored.") }
        case .tooLong:
            tell("error", to: index) { $0.field("message", "A line was over 64 KiB, and was ignored.") }
        }
        return nil
    }

    private func refuse(_ index: Int, _ reason: String) {
        tell("refused", to: index) { $0.field("message", reason) }
        flush(&connections[index])
        connections[index].isClosed = true
    }

    private func tell(_ type: String, to index: Int, _ members: (inout JSONWriter) -> Void = { _ in }) {
        connections[index].unsent += JSONWriter.line(type, members)
    }

    private func read(_ connection: inout Connection) -> [ChannelReader.Item] {
        guard connection.reader.wantsBytes else { return connection.reader.take([]) }
        return withUnsafeTemporaryAllocation(of: UInt8.self, capacity: ChannelReader.readBytesMax) { bytes in
            let count = recv(connection.descriptor, bytes.baseAddress, ChannelReader.readBytesMax, 0)
            if count == 0 || count < 0 && errno != EAGAIN && errno != EINTR { connection.isClosed = true }
            connection.used.bytes += max(count, 0)
            return count > 0 ? connection.reader.take(bytes[..<count]) : []
        }
    }

    private func flush(_ connection: inout Connection) {
        guard !connection.unsent.isEmpty else { return }
        let count = write(connection.descriptor, connection.unsent, connection.unsent.count)
        if count > 0 { connection.unsent.removeFirst(count) }
        if connection.unsent.count > Self.unsentBytesMax { connection.isClosed = true }
    }
}
