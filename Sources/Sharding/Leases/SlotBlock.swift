import GossipCore

/// The holder of one shard.
package struct ShardSlot: Hashable, Sendable {
    /// nil while the shard is free.
    package var session: SessionID?
    /// A hash of the `Rollcall-Instance` that held it last; zero without one.
    package var instance: UInt64 = 0
    /// A hash of the cluster that holds it, as its bot said; zero without one.
    package var cluster: UInt64 = 0
    /// Whether every promise that may run on this shard is that of a `ShortLease`.
    package var isShort = false
    /// `Seat.beginsAt`. While there is one, it stands in the place of `cluster`.
    package var beginsAt: UInt64 = 0
}

/// The register of 20 shards, and the term under which they are served. Each change compares the whole value.
/// So a coordinator can change nothing here once another term stands in the register.
package struct SlotBlock: Hashable, Sendable {
    /// 1 + 10 + 20 * (1 + 16 + 8 + 8) = 671 bytes at most (`Limits.registerBytesMax`).
    package static let shards = 20

    package var term: UInt64
    package var slots = Array(repeating: ShardSlot(), count: shards)
    /// Each slot's flags and the trailing fields of a later release, which a rewrite keeps.
    private var unknownFlags = [UInt8](repeating: 0, count: shards)
    private var tail: [UInt8] = []

    package init(term: UInt64) { self.term = term }

    /// Writes a term into the register, unless a later one stands there.
    static func stamp(_ term: UInt64) -> RegisterChange {
        RegisterChange { value in
            guard var block = value.map({ SlotBlock(encoded: $0) }) ?? SlotBlock(term: 0), block.term < term
            else { return nil }
            block.term = term
            return block.encoded
        }
    }

    /// Writes `next` over exactly this value.
    func replaced(by next: SlotBlock) -> RegisterChange {
        let (former, next) = (encoded, next.encoded)
        return RegisterChange { $0 == former ? next : nil }
    }
}

/// `format 1 | term varint | 20 slots: flags 1 | session 16 | instance 8 | cluster 8`. The flags say which of
/// the three are there: 1, 2 and 4. Flag 8 marks a short lease. With flag 16, the time at which a standby begins stands in
/// the place of the cluster.
extension SlotBlock {
    private static let format: UInt8 = 1

    package var encoded: [UInt8] {
        var writer = PayloadWriter()
        writer.byte(Self.format)
        writer.varint(term)
        for (slot, unknown) in zip(slots, unknownFlags) {
            let last = slot.beginsAt == 0 ? slot.cluster : slot.beginsAt
            var flags: UInt8 = (slot.session == nil ? 0 : 1) | (slot.instance == 0 ? 0 : 2)
            flags |= (last == 0 ? 0 : 4) | (slot.isShort ? 8 : 0)
            writer.byte(flags | (slot.beginsAt == 0 ? 0 : 16) | unknown)
            if let session = slot.session { writer.session(session) }
            if slot.instance != 0 { writer.word64(slot.instance) }
            if last != 0 { writer.word64(last) }
        }
        return writer.bytes + tail
    }

    /// - Returns: nil for a value of another format. Then nothing is changed, and nothing is granted.
    package init?(encoded: [UInt8]) {
        var reader = PayloadReader(encoded)
        guard reader.byte() == Self.format, let term = reader.varint() else { return nil }
        self.init(term: term)
        for place in slots.indices {
            guard let flags = reader.byte() else { return nil }
            unknownFlags[place] = flags & ~31
            slots[place].isShort = flags & 8 != 0
            if flags & 1 != 0 {
                guard let session = reader.session() else { return nil }
                slots[place].session = session
            }
            if flags & 2 != 0 {
                guard let instance = reader.word64() else { return nil }
                slots[place].instance = instance
            }
            if flags & 4 != 0 {
                guard let last = reader.word64() else { return nil }
                if flags & 16 == 0 { slots[place].cluster = last } else { slots[place].beginsAt = last }
            }
        }
        tail = reader.tail()
    }
}
