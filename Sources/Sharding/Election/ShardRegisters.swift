package import GossipCore

/// The names of the registers of shards (docs/internals/grants.md, Registers).
package enum ShardRegisters {
    /// Registers of the former version, in which each node promised shards to its own bots.
    package static let formerSpaces: ClosedRange<UInt8> = 16...19
    private static let pools: UInt8 = 20
    private static let slots: UInt8 = 21
    /// `recover-voters` writes it: the lost voters may have had registers of pools that are not here.
    package static let recovery = RegisterKey(space: pools, name: [], index: 0)

    package static func pool(_ application: ApplicationID) -> RegisterKey {
        RegisterKey(space: pools, name: application.bytes, index: 0)
    }

    package static func slots(_ block: Int, of application: ApplicationID) -> RegisterKey {
        RegisterKey(space: slots, name: application.bytes, index: UInt32(block))
    }

    /// The size of a pool in a state directory of schema 2: `format 1 | size`.
    package static func inheritedSize(of application: ApplicationID, at node: borrowing Node) -> PoolSize? {
        var reader = PayloadReader(
            node.copy(of: RegisterKey(space: 18, name: application.bytes, index: 0)) ?? [])
        return reader.byte() == 1 ? PoolSize(from: &reader) : nil
    }

    /// The registers as they have to be after `recover-voters`. They tell the next coordinator that grants may be
    /// lost, and give it a term above all that a surviving voter accepted.
    package static func recovered(_ registers: [RegisterKey: [UInt8]]) -> [RegisterKey: [UInt8]] {
        var recovered: [RegisterKey: [UInt8]] = [recovery: [1]]
        var term: UInt64 = 0
        for (key, value) in registers where key.space == slots {
            guard var block = SlotBlock(encoded: value) else { continue }
            term = max(term, block.term)
            // If the pool's register is lost, its terms begin anew.
            block.term = 0
            recovered[key] = block.encoded
        }
        for (key, value) in registers where key.space == pools {
            guard var record = PoolRecord(encoded: value) else { continue }
            record.term = max(record.term, term)
            record.renewal += 1
            record.state = .recovered
            record.mayHaveLostGrants = true
            recovered[key] = record.encoded
        }
        return recovered
    }

    /// Whether a register is about shards.
    package static func owns(_ key: RegisterKey) -> Bool { (pools...slots).contains(key.space) }
}

extension PayloadWriter {
    package mutating func session(_ session: SessionID) {
        word64(session.high)
        word64(session.low)
    }
}

extension PayloadReader {
    package mutating func session() -> SessionID? {
        guard let high = word64(), let low = word64() else { return nil }
        return SessionID(high: high, low: low)
    }

    package mutating func application() -> ApplicationID? { word64().map { ApplicationID(number: $0) } }
}
