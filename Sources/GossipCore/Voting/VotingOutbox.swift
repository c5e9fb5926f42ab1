/// The tasks that the voting core has for its caller, in this order: commit the writes, then send the packets
/// and report the events. Packets and events that have to wait for a write are held back until
/// `Voting.persisted`, and come in a later step.
package struct VotingOutbox: Sendable {
    package struct Packet: Sendable {
        package var to: NodeID
        /// At most `Limits.votingPacketBytesMax`.
        package var bytes: [UInt8]
    }

    package internal(set) var writes: [VotingWrite] = []
    package internal(set) var packets: [Packet] = []
    package internal(set) var events: [VotingEvent] = []

    package init() {}

    package mutating func removeAll() {
        writes.removeAll(keepingCapacity: true)
        packets.removeAll(keepingCapacity: true)
        events.removeAll(keepingCapacity: true)
    }
}

/// Rows to commit in one transaction. Writes are committed in order.
package struct VotingWrite: Sendable {
    package var rows: [VotingRow]
    /// Handed back to `Voting.persisted` after the commit.
    package var sequence: UInt64
}

/// A row of the durable state. It is inserted or replaced, or deleted if `value` is nil.
package struct VotingRow: Hashable, Sendable {
    package var key: [UInt8]
    package var value: [UInt8]?

    package init(key: [UInt8], value: [UInt8]?) {
        self.key = key
        self.value = value
    }

    /// The row that lets a node without voters join only this lineage (docs/internals/voting.md, Quarrels).
    package static func adopting(_ lineage: Lineage) -> VotingRow { VotingRows.chosenLineage(lineage) }
}

/// Something that happened in the voting core.
package enum VotingEvent: Hashable, Sendable {
    /// A proposal of this node ended.
    case settled(RegisterKey, Outcome)
    /// This node learned of a voter set.
    case epoch(VoterSet)
    /// This node votes in its set from now on.
    case voting
    /// This node votes no more in this epoch, because its peers remember votes that its disk does not have.
    case resigned
}
