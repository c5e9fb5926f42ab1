/// A kind of datagram that a hostile member sends. It holds the group key and ignores all rules (docs/internals/threats.md).
/// One kind comes from a node with another version of the protocol.
package enum Attack: Sendable, CaseIterable {
    /// Random bytes, sealed. They are dropped as malformed.
    case garbage
    /// Well-formed records of unknown types. They are skipped.
    case unknownRecords
    /// Another wire version. It is dropped unopened.
    case foreignVersion
    /// A valid record, then one that ends too early. The whole datagram is dropped.
    case brokenRecord
    /// Numbers without a voter's attestation. They are dropped.
    case numbers
    /// Unsigned packets of voters. They are dropped.
    case votes
    /// Records of healthy members with a false address, incarnation or goodbye. The members did not sign them, so they are
    /// dropped.
    case records
    /// Suspicions, deaths and tombstones of healthy members, in the names of others. They are checked first, and refuted.
    case accusations
    /// The highest counters under the boot ids of others. So they are not heard until they refute.
    case counters
    /// Members that do not exist, each with a key of its own. They are soon called dead.
    case members
    /// Registrations, reports and candidacies, which are not signed. The map takes them, and all nodes agree on them.
    case entries
    /// Pings as fast as possible. Each gets one answer, and no quota pays for it (INV-11).
    case flood

    /// Whether the datagram must not change any state (INV-9).
    var isVoid: Bool {
        switch self {
        case .garbage, .unknownRecords, .foreignVersion, .brokenRecord, .numbers, .votes, .records: true
        case .accusations, .counters, .members, .entries, .flood: false
        }
    }
}
