/// Something that a driver hands to a node.
package enum Input {
    /// Bytes that arrived. They are valid only during the call. They are opened in place, so the buffer holds
    /// plaintext afterwards.
    case datagram(UnsafeMutableRawBufferPointer, from: Address)
    /// The deadline that the node asked for has come. An early wake does no harm.
    case wake
    /// The change with this token is on the disk.
    case persisted(PersistToken)
    case command(Command)
}

/// A command of the domain or an operator to a node.
package enum Command: Sendable {
    /// The addresses of the seeds: at the start, and after each `Event.resolveSeeds`. `isFirstSeed` says
    /// whether this node is the first of them, which founds the voters if there are none.
    case seeds([Address], isFirstSeed: Bool = false)
    /// Writes an entry, stamped by this node's hybrid clock. In a write-once space, an existing entry stays.
    /// With a token, `Event.persisted` follows when the entry is on the disk, and peers hear of a new entry
    /// only then.
    case put(EntryKey, payload: [UInt8], token: PersistToken?)
    /// Sends a message of the domain to a member, once and without retry. It has at most
    /// `Limits.messageBytesMax` bytes. The member may be dead, but not forgotten.
    case send(to: NodeID, [UInt8])
    /// Lets the voters decide a register. `Event.decided` follows. Its outcome is `.unknown` if there is no
    /// decision within the span, and at once if this node is no voter (`VotingStatus.isVoter`) or is already
    /// deciding this register.
    case decide(RegisterKey, RegisterChange, within: Instant.Span)
    /// Tells the others that this node leaves. `Event.left` follows when they have had time to hear it, after
    /// 2 s at most.
    case leave
    /// Forgets a member for good. A living member is not forgotten.
    case forget(NodeID)
    /// Sends a message of the domain under an older group key, because its receiver may have no other one. The
    /// receiver need not be a member.
    case sendUnder(KeyHint, to: Address, [UInt8])
    /// Replaces the group keys.
    case keyring(Keyring)
    /// Replaces the addresses that peers are told.
    case advertise(Address, http: Address?)
}

/// Names one request to persist. It is unique within a run of the node.
@usableFromInline
package struct PersistToken: Hashable, Sendable {
    @usableFromInline package var number: UInt64

    @inlinable
    package init(_ number: UInt64) { self.number = number }
}
