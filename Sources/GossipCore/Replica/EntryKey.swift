/// The key of an entry: a key space, which fixes how two values merge, and bytes that the domain chose. Keys
/// are ordered by space, then by bytes.
package struct EntryKey: Hashable, Comparable, Sendable {
    package var space: Keyspace
    /// At most `Limits.keyBytesMax`.
    package var bytes: [UInt8]

    package init(space: Keyspace, bytes: [UInt8]) {
        self.space = space
        self.bytes = bytes
    }

    /// The key of the notice that a member writes about itself.
    package static func notice(of member: NodeID) -> EntryKey {
        EntryKey(space: .notices, bytes: member.encoded())
    }

    package static func < (left: EntryKey, right: EntryKey) -> Bool {
        left.space == right.space
            ? left.bytes.lexicographicallyPrecedes(right.bytes)
            : left.space.rawValue < right.space.rawValue
    }
}

/// A family of entries. Its number fixes the merge rule, so that all nodes merge an entry in the same way.
/// Below 128 the latest write wins. From 128 on the first write stays for ever. Below 192 the writer signs the entry, and
/// from there on a voter attests it.
@usableFromInline
package struct Keyspace: RawRepresentable, Hashable, Sendable {
    @usableFromInline package var rawValue: UInt8

    @inlinable
    package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// Whether an entry is written only once. Of two entries, the one with the earlier stamp stays.
    @inlinable
    package var isWriteOnce: Bool { rawValue >= 128 }

    /// Whether the writer signs its entries. Voter sets carry their own proof.
    package var isSigned: Bool { !isAttested && self != VoterSetEntry.space }

    /// Whether an entry needs a voter's `Attestation`. Such a space is also write-once.
    @inlinable
    package var isAttested: Bool { rawValue >= 192 }

    /// The space of notices, in which members tell about themselves. The key is the member's id. Only that
    /// member writes the entry, and the entry is removed when the member is forgotten.
    package static let notices = Keyspace(rawValue: 3)

    /// The space with an entry for each feature level that the mesh has reached (docs/internals/formats.md).
    package static let levels = Keyspace(rawValue: 196)
}
