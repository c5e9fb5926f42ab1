import GossipCore

/// What bots that stopped left for the next bots on their shards, so that these can resume at Discord without an identify. The
/// coordinator keeps it in memory, for a minute, and gives it to one session. If it is lost, the next bot identifies.
struct Handovers: Sendable {
    private struct Handover: Sendable {
        /// JSON of the bot.
        var text: [UInt8]
        /// The number of shards in which it was one.
        var shards: Int
        var endsAt: Instant
        /// The session that it was given to.
        var taker: SessionID?
    }

    /// Discord lets a session be resumed for some minutes.
    static let span = Instant.Span.seconds(60)

    private var byShard: [Int: Handover] = [:]

    /// Whether any bot might still get one.
    func isWaiting(at now: Instant) -> Bool { byShard.values.contains { $0.endsAt > now } }

    mutating func leave(_ text: [UInt8], on shard: Int, of shards: Int, at now: Instant) {
        byShard = byShard.filter { $0.value.endsAt > now }
        byShard[shard] = text.isEmpty ? nil : Handover(text: text, shards: shards, endsAt: now + Self.span)
    }

    /// What is there for a session; nil if there is nothing, or another session has it.
    func text(for session: SessionID, of shards: Int, at now: Instant) -> [UInt8]? {
        guard let handover = byShard[session.shard], handover.endsAt > now, handover.shards == shards,
            handover.taker == nil || handover.taker == session
        else { return nil }
        return handover.text
    }

    /// The bot of a session is told of its shard. From now on nobody else may resume there.
    mutating func take(_ session: SessionID) { byShard[session.shard]?.taker = session }

    /// The bot of a session never heard of its shard.
    mutating func giveBack(_ session: SessionID) {
        if byShard[session.shard]?.taker == session { byShard[session.shard]?.taker = nil }
    }
}

extension SessionID {
    /// Bytes of what a bot may leave for the next one.
    package static let handoverBytesMax = 512
}
