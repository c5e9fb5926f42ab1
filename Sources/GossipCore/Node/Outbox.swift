/// The tasks that a node has for its driver. The driver owns the outbox, and empties it after each `handle`.
/// The outbox keeps its capacity, so a steady state allocates nothing.
package struct Outbox: Sendable {
    package struct Datagram: Sendable {
        package var to: Address
        /// The place of its sealed bytes in `bytes`.
        package var range: Range<Int>
    }

    /// The sealed bytes of all datagrams, end to end.
    package internal(set) var bytes: [UInt8] = []
    package internal(set) var datagrams: [Datagram] = []
    package internal(set) var events: [Event] = []
    package internal(set) var persist: [PersistRequest] = []

    package init() {}

    package mutating func removeAll() {
        bytes.removeAll(keepingCapacity: true)
        datagrams.removeAll(keepingCapacity: true)
        events.removeAll(keepingCapacity: true)
        persist.removeAll(keepingCapacity: true)
    }

    /// Adds a change of the domain to the commit of the node's changes.
    package mutating func store(_ change: PersistRequest.Change) {
        persist.append(PersistRequest(change: change, token: nil))
    }

    /// Returns the events and removes them. The domain reacts to them before the driver sees the rest.
    package mutating func takeEvents() -> [Event] {
        defer { events.removeAll(keepingCapacity: true) }
        return events
    }
}

/// A change to commit to the disk. Requests are carried out in order.
package struct PersistRequest: Sendable {
    package enum Change: Sendable {
        /// Insert or replace the entry of this key.
        case entry(Entry)
        case removeEntry(EntryKey)
        /// Insert or replace the record of this member.
        case member(MemberRecord)
        /// Remove the record of this member. Its tombstone expired, or a full table dropped it.
        case removeMember(NodeID)
        /// Replace this node's own incarnation.
        case incarnation(Incarnation)
        /// Commit rows of the voting core, all or none. When a token comes back, all earlier rows are on the
        /// disk, too.
        case rows([VotingRow])
        /// Delete the map and all votes, and store these rows instead, all or nothing. The members stay.
        case startOver([VotingRow])
    }
    package var change: Change
    /// Handed back as `Input.persisted` after the commit. Without a token, the change may be written late.
    package var token: PersistToken?
}

/// Something that happened, for the domain and the driver.
package enum Event: Sendable {
    /// A member appeared or changed. `previous` is nil for a new one.
    case member(MemberRecord, previous: MemberState?)
    /// The map took this entry, from a peer or from `Command.put`.
    case entry(Entry)
    /// The entry was obsolete.
    case entryRemoved(EntryKey)
    /// This node no longer holds any record of a member.
    case memberDropped(NodeID)
    /// A member sent a message of the domain. `isProven` says whether that is certain. Otherwise anybody with the group
    /// key may have sent it.
    case message(from: NodeID, [UInt8], isProven: Bool)
    /// A datagram came under another group key than the one with which this node seals. If that is a former key,
    /// nothing of the datagram counts, and `message` is the message for the domain in it.
    case otherKey(KeyHint, from: NodeID, at: Address, message: [UInt8]?)
    /// The entry of `Command.put` with this token is on disk.
    case persisted(PersistToken)
    /// A `Command.decide` ended. If it brought a decision, that is on the disks of a majority of the voters.
    case decided(RegisterKey, Outcome)
    /// `Node.voting` changed.
    case votersChanged
    /// This node went over to another mesh (docs/internals/voting.md, Quarrels). Its map is empty, and open decisions and
    /// writes have no answer.
    case startedOver
    /// The driver has to resolve the names of the seeds and hand in `Command.seeds`.
    case resolveSeeds
    /// Another living node uses this node's id, because the state directory was cloned. If this one started later,
    /// the driver has to end it at once, without a goodbye.
    case cloned(at: Address, isLater: Bool)
    /// Two living nodes have the same name.
    case nameConflict(NodeID, NodeID)
    /// The others had time to hear that this node leaves. The driver may stop.
    case left
}
