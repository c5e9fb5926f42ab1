/// The limits of the core, with the arithmetic that gave them.
package enum Limits {
    /// Bytes of a datagram. Every IPv6 path carries 1,280 bytes (RFC 8200, 5). Without 40 for IPv6, 8 for UDP
    /// and 32 for a tunnel, 1,200 are left, so no datagram is ever fragmented.
    package static let datagramBytesMax = 1_200
    /// Bytes of a datagram on a path that drops larger ones: the 576 that every IPv4 host accepts, without 28 of headers.
    static let smallDatagramBytes = 548
    /// Version 1, key hint 4, nonce 24 (docs/internals/protocol.md, Datagram).
    package static let headerBytes = 29
    /// The tag of Poly1305.
    package static let tagBytes = 16
    /// Bytes that are left for the sealed part.
    package static let plaintextBytesMax = datagramBytesMax - headerBytes - tagBytes  // 1,155
    /// Bytes of an entry's key. Identities and the names of fleets have up to 256, and a few more give the
    /// structure.
    package static let keyBytesMax = 288
    /// Bytes of the name of a node or a region.
    package static let nameBytesMax = 64
    /// Bytes of an entry's payload and proof. An entry must fit into a datagram beside the prologue (17), the lineage
    /// (18), its own frame (3), space (1), key (288 + 2), stamp (24) and two lengths (3):
    /// 1,155 - 17 - 18 - 3 - 1 - 290 - 24 - 3 = 799.
    package static let entryPayloadBytesMax = 799
    /// Bytes of a message of the domain: 1,155 - 17 - 18 - 3 = 1,117 would fit.
    package static let messageBytesMax = 1_000
    /// Members that a node holds, including dead and forgotten ones.
    package static let membersMax = 20_000
    /// Living members with the same IP address. One host may run some hundred nodes. But each node pings one member a
    /// second, so a hostile host that invents thousands would delay the news of a real death.
    package static let membersAtHostMax = 1_000
    /// Entries of the map. 25,000 identities need two each (registration, number), and so do 5,000 nodes (notice,
    /// admission). Twice that leaves room for voter sets, and lets one host's share hold all registrations.
    package static let entriesMax = 131_072
    /// From this many entries on, only `Configuration.reservedSpace` grows.
    package static let unreservedEntriesMax = entriesMax / 8 * 7
    /// Datagrams that a replay window covers (RFC 6479).
    package static let replayWindowBits = 2_048
    /// Boots that have a replay window. The one that was heard least recently makes room.
    package static let replayWindowsMax = 32_768
    /// Days that a tombstone is kept. No mesh should stay divided for longer.
    package static let tombstoneDays = 30
    /// Open probes of a node, including those on behalf of others.
    package static let probesMax = 128
    /// Seeds that are kept from one resolution. The others are ignored.
    package static let seedsMax = 64
    /// Updates that wait to be gossiped.
    package static let updatesMax = 8_192
    /// Bytes of the IPv4 and UDP headers, 20 and 8, which quotas count.
    package static let packetOverheadBytes = 28
    /// Hours after which a member that left is forgotten.
    package static let leftHours = 24
    /// Hours after which a dead member is forgotten, unless it is a voter. A weekend fits in.
    package static let deadHours = 72
}
