import GossipCore

// What a holder and its standbys tell each other through their beats (docs/switching.md). An `attempt` is a hash of the
// standbys' sessions, so a new coordinator needs no memory of it.

/// The last events without a time that a holder has handled, in the guilds of one standby's shard.
package struct HandledEvents: Hashable, Sendable {
    /// With `extra`, a beat has 300 other bytes, and a message has 1,000.
    private static let keysMax = 170
    /// With more standbys for one shard, each would get too few keys.
    static let standbysMax = 16

    package var shard: Int
    package var keys: [UInt32]
    /// Whether earlier keys were left out.
    package var isPartial: Bool

    package init(shard: Int, keys: [UInt32], isPartial: Bool) {
        (self.shard, self.keys, self.isPartial) = (shard, keys, isPartial)
    }

    /// How many keys each standby of one shard can get.
    package static func limit(standbys: Int) -> Int { max(keysMax / max(standbys, 1) - 2, 0) }
}

/// How far a program has come.
package enum SwitchProgress: Hashable, Sendable {
    case idle
    /// A holder has closed its gate, and has run its hooks.
    case saved(attempt: UInt64, [HandledEvents])
    /// It has opened its gate again, so what it has saved is out of date.
    case returned(attempt: UInt64)
    case restoring(attempt: UInt64)
    case restored(attempt: UInt64)
}

/// What a program has to do next.
package enum SwitchStep: Hashable, Sendable {
    /// Its standbys are on their way.
    case wait
    /// Its standbys are ready, under this number of shards.
    case close(attempt: UInt64, shards: Int)
    case restore(attempt: UInt64, HandledEvents)
    /// Its standbys have restored.
    case commit(attempt: UInt64)
}

/// `shard varint | partial 1 | keys: count varint, then 4 each`
extension HandledEvents {
    fileprivate func write(to writer: inout PayloadWriter) {
        writer.varint(UInt64(shard))
        writer.byte(isPartial ? 1 : 0)
        writer.list(keys) { $0.word32($1) }
    }

    fileprivate init?(from reader: inout PayloadReader) {
        guard let shard = reader.varint(max: UInt64(PoolSize.shardsMax)), let isPartial = reader.flag(),
            let keys = reader.list(max: Self.keysMax, { $0.word32() })
        else { return nil }
        self.init(shard: Int(shard), keys: keys, isPartial: isPartial)
    }
}

/// `kind 1, from 0 | attempt 8 | the events of a holder that has saved`
extension SwitchProgress {
    func write(to writer: inout PayloadWriter) {
        switch self {
        case .idle: writer.byte(0)
        case .saved(let attempt, let events):
            writer.head(1, attempt)
            writer.list(events) { $1.write(to: &$0) }
        case .returned(let attempt): writer.head(2, attempt)
        case .restoring(let attempt): writer.head(3, attempt)
        case .restored(let attempt): writer.head(4, attempt)
        }
    }

    init?(from reader: inout PayloadReader) {
        let kind = reader.byte()
        switch (kind, kind == 0 ? nil : reader.word64()) {
        case (0, _): self = .idle
        case (1, let attempt?):
            guard let events = reader.list(max: HandledEvents.standbysMax, { HandledEvents(from: &$0) }),
                events.allSatisfy({ $0.keys.count <= HandledEvents.limit(standbys: events.count) })
            else { return nil }
            self = .saved(attempt: attempt, events)
        case (2, let attempt?): self = .returned(attempt: attempt)
        case (3, let attempt?): self = .restoring(attempt: attempt)
        case (4, let attempt?): self = .restored(attempt: attempt)
        default: return nil
        }
    }
}

/// `kind 1, from 0 | attempt 8 | shards varint, or events`
extension SwitchStep {
    func write(to writer: inout PayloadWriter) {
        switch self {
        case .wait: writer.byte(0)
        case .close(let attempt, let shards):
            writer.head(1, attempt)
            writer.varint(UInt64(shards))
        case .restore(let attempt, let events):
            writer.head(2, attempt)
            events.write(to: &writer)
        case .commit(let attempt): writer.head(3, attempt)
        }
    }

    init?(from reader: inout PayloadReader) {
        let kind = reader.byte()
        switch (kind, kind == 0 ? nil : reader.word64()) {
        case (0, _): self = .wait
        case (1, let attempt?):
            guard let shards = reader.varint(max: UInt64(PoolSize.shardsMax)) else { return nil }
            self = .close(attempt: attempt, shards: Int(shards))
        case (2, let attempt?):
            guard let events = HandledEvents(from: &reader) else { return nil }
            self = .restore(attempt: attempt, events)
        case (3, let attempt?): self = .commit(attempt: attempt)
        default: return nil
        }
    }
}

extension PayloadWriter {
    fileprivate mutating func head(_ kind: UInt8, _ attempt: UInt64) {
        byte(kind)
        word64(attempt)
    }
}
