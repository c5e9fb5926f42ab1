import GossipCore

// What a holder and its standbys tell each other through their beats (docs/internals/switching.md). An `attempt` is a hash of the
// standbys' sessions, so a new coordinator needs no memory of it. In a `JointSwitch` it is a time.

/// What a holder has handled in the guilds that its shard shares with one standby's.
package struct HandledEvents: Hashable, Sendable {
    /// With `extra`, a beat has 300 other bytes, and a message has 1,000. The other fields of a part take the room of three keys.
    private static let keysMax = 171
    private static let overhead = 3
    /// A joint switch passes the parts in several beats, so each can have this many keys.
    private static let jointKeysMin = 12
    /// With more standbys for one shard, each would get too few keys from one beat.
    static let standbysMax = 16
    /// In a joint switch, the parts of one shard must fit a line of the channel: 64 KiB, at 220 bytes each.
    static let jointStandbysMax = 280
    package static let timeMax: UInt64 = 1 << 49 - 1

    /// The other side's: a holder names the standby's shard, and the standby is told the holder's.
    package var shard: Int
    /// The messages from this time on are the standby's, unless `keys` names them.
    package var from: UInt64
    /// Of the last events. Only adapters read them (docs/reference/channel.md, A part).
    package var keys: [UInt32]
    /// Whether earlier keys were left out.
    package var isPartial: Bool

    package init(shard: Int, from: UInt64, keys: [UInt32], isPartial: Bool) {
        (self.shard, self.from, self.keys, self.isPartial) = (shard, from, keys, isPartial)
    }

    package func naming(_ shard: Int) -> HandledEvents {
        HandledEvents(shard: shard, from: from, keys: keys, isPartial: isPartial)
    }

    /// How many keys each standby of one shard can get.
    package static func limit(_ counts: ShardCounts) -> Int {
        max(keysMax / max(counts.size(of: 0), 1) - overhead, counts.isUneven ? jointKeysMin : 0)
    }

    /// The first of these parts that fit one message.
    package static func page(of parts: some Sequence<HandledEvents>) -> [HandledEvents] {
        var left = keysMax
        return parts.prefix {
            left -= $0.keys.count + overhead
            return left >= 0
        }
    }
}

/// How far a program has come.
package enum SwitchProgress: Hashable, Sendable {
    case idle
    /// A holder has closed its gate, and has run its hooks.
    case saved(attempt: UInt64, [HandledEvents])
    /// It has opened its gate again, so what it has saved is out of date.
    case returned(attempt: UInt64)
    /// As `saved`, in a joint switch: only a coordinator can reopen its gate. These are the next of its parts.
    case pledged(attempt: UInt64, [HandledEvents])
    /// A standby has the parts of its holders up to this shard.
    case restoring(attempt: UInt64, through: Int)
    case restored(attempt: UInt64, through: Int)

    /// Whether it can fill most of a message.
    package var hasEvents: Bool {
        switch self {
        case .saved, .pledged: true
        case .idle, .returned, .restoring, .restored: false
        }
    }
}

/// What a program has to do next.
package enum SwitchStep: Hashable, Sendable {
    /// What becomes of a holder after its switch. The raw values are the kinds on the wire.
    package enum Parting: UInt8, Sendable {
        case finish = 3
        /// Its successor is a canary.
        case reserve = 10
        /// It is a canary that has failed.
        case rejected = 11
    }

    /// Its standbys are on their way.
    case wait
    /// Its standbys are ready, under this number of shards. `withAges` needs `SessionReport.hasAges` of all.
    case close(attempt: UInt64, shards: Int, withAges: Bool = false)
    /// The next parts from its holders, which have this number of shards.
    case restore(attempt: UInt64, shards: Int, [HandledEvents])
    /// Its standbys have restored.
    case commit(attempt: UInt64, Parting = .finish)
    /// To a reserve: a switch back is coming, so it has to hold its events.
    case standBy
    /// As `wait`, with the period for its beats.
    case pace(milliseconds: Int)
    /// The coordinator has so many parts of a holder that has pledged.
    case more(attempt: UInt64, parts: Int)
    /// The attempt has ended without a switch: a pledge is void, and a standby forgets its parts.
    case reopen(attempt: UInt64)
    /// Another process answers on so many shards, so this one stands aside. It needs `SessionReport.canYield`.
    case yield(to: Int, hasFailed: Bool)
    /// To a `ClusterOffer`: its successor answers on all shards.
    case finish(Absence)

    /// For a standby whose switch is not near.
    static let rest = pace(milliseconds: 1_000)
}

/// `shard, from varint | partial 1 | keys: count varint, then 4 each`
extension HandledEvents {
    fileprivate func write(to writer: inout PayloadWriter) {
        writer.varint(UInt64(shard))
        writer.varint(from)
        writer.byte(isPartial ? 1 : 0)
        writer.list(keys) { $0.word32($1) }
    }

    fileprivate init?(from reader: inout PayloadReader) {
        guard let shard = reader.varint(max: UInt64(PoolSize.shardsMax)),
            let from = reader.varint(max: Self.timeMax), let isPartial = reader.flag(),
            let keys = reader.list(max: Self.keysMax, { $0.word32() })
        else { return nil }
        self.init(shard: Int(shard), from: from, keys: keys, isPartial: isPartial)
    }

    fileprivate static func readPage(from reader: inout PayloadReader) -> [HandledEvents]? {
        reader.list(max: keysMax) { HandledEvents(from: &$0) }.flatMap {
            page(of: $0).count == $0.count ? $0 : nil
        }
    }
}

/// `kind 1, from 0 | attempt 8 | the events of a holder that has saved, or a standby's shard varint`
extension SwitchProgress {
    /// Every release reads this as no progress, so a further field can follow.
    static let absent = [UInt8](repeating: .max, count: 9)

    func write(to writer: inout PayloadWriter) {
        switch self {
        case .idle: writer.byte(0)
        case .saved(let attempt, let events):
            writer.head(1, attempt)
            writer.list(events) { $1.write(to: &$0) }
        case .returned(let attempt): writer.head(2, attempt)
        case .restoring(let attempt, let shard): writer.head(3, attempt, shard)
        case .restored(let attempt, let shard): writer.head(4, attempt, shard)
        case .pledged(let attempt, let events):
            writer.head(5, attempt)
            writer.list(events) { $1.write(to: &$0) }
        }
    }

    init?(from reader: inout PayloadReader) {
        let kind = reader.byte()
        switch (kind, kind == 0 ? nil : reader.word64()) {
        case (0, _): self = .idle
        case (1, let attempt?), (5, let attempt?):
            guard let events = HandledEvents.readPage(from: &reader) else { return nil }
            self = kind == 1 ? .saved(attempt: attempt, events) : .pledged(attempt: attempt, events)
        case (2, let attempt?): self = .returned(attempt: attempt)
        case (3, let attempt?), (4, let attempt?):
            guard let shard = reader.smallNumber() else { return nil }
            self =
                kind == 3
                ? .restoring(attempt: attempt, through: shard) : .restored(attempt: attempt, through: shard)
        default: return nil
        }
    }
}

/// `kind 1, from 0 | attempt, milliseconds or flag 8 | shards or parts varint | events or absence`
extension SwitchStep {
    func write(to writer: inout PayloadWriter) {
        switch self {
        case .wait: writer.byte(0)
        case .close(let attempt, let shards, let withAges): writer.head(withAges ? 7 : 1, attempt, shards)
        case .restore(let attempt, let shards, let events):
            writer.head(2, attempt, shards)
            writer.list(events) { $1.write(to: &$0) }
        case .commit(let attempt, let parting): writer.head(parting.rawValue, attempt)
        case .standBy: writer.head(12, 0)
        case .pace(let milliseconds): writer.head(4, UInt64(milliseconds))
        case .more(let attempt, let parts): writer.head(5, attempt, parts)
        case .reopen(let attempt): writer.head(6, attempt)
        case .yield(let shards, let hasFailed): writer.head(8, hasFailed ? 1 : 0, shards)
        case .finish(let absence):
            writer.head(9, 0)
            absence.write(to: &writer)
        }
    }

    init?(from reader: inout PayloadReader) {
        let kind = reader.byte()
        switch (kind, kind == 0 ? nil : reader.word64()) {
        case (0, _): self = .wait
        case (1, let attempt?), (7, let attempt?):
            guard let shards = reader.smallNumber() else { return nil }
            self = .close(attempt: attempt, shards: shards, withAges: kind == 7)
        case (2, let attempt?):
            guard let shards = reader.smallNumber(), shards > 0,
                let events = HandledEvents.readPage(from: &reader)
            else { return nil }
            self = .restore(attempt: attempt, shards: shards, events)
        case (3, let attempt?): self = .commit(attempt: attempt)
        case (10, let attempt?): self = .commit(attempt: attempt, .reserve)
        case (11, let attempt?): self = .commit(attempt: attempt, .rejected)
        case (12, .some): self = .standBy
        case (4, let period?) where (100...1_000).contains(period): self = .pace(milliseconds: Int(period))
        case (5, let attempt?):
            guard let parts = reader.smallNumber() else { return nil }
            self = .more(attempt: attempt, parts: parts)
        case (6, let attempt?): self = .reopen(attempt: attempt)
        case (8, let flag?):
            guard let shards = reader.smallNumber() else { return nil }
            self = .yield(to: shards, hasFailed: flag != 0)
        case (9, .some):
            guard let absence = Absence(from: &reader) else { return nil }
            self = .finish(absence)
        default: return nil
        }
    }
}

extension PayloadWriter {
    fileprivate mutating func head(_ kind: UInt8, _ attempt: UInt64, _ number: Int? = nil) {
        byte(kind)
        word64(attempt)
        if let number { varint(UInt64(number)) }
    }
}

extension PayloadReader {
    fileprivate mutating func smallNumber() -> Int? {
        varint(max: UInt64(PoolSize.shardsMax)).map { Int($0) }
    }
}
