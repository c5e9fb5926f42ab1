/// A decision of the voters to change the group key (docs/internals/protocol.md, The group key). It stands in the map, so all
/// nodes hear of it. It names the new key only by its hash.
///
/// ```
///  key:  generation 4, big-endian
///  payload:  attestation 96 | format 1 | digest 32 | excluded: varint count, each a NodeID of 16
/// ```
/// The register in which the voters decide it has the payload without the attestation.
package struct KeyRotation: Hashable, Sendable {
    /// Write-once, and attested by a voter.
    package static let space = Keyspace(rawValue: 194)
    private static let registerSpace: UInt8 = 24
    private static let format: UInt8 = 1
    /// So many fit into a register and into a message.
    package static let excludedMax = 32

    /// Counts the rotations of a mesh, from 1.
    package var generation: UInt32
    /// Of the new key.
    package var digest: [UInt8]
    /// Nodes that do not get the new key.
    package var excluded: [NodeID] = []

    package var hint: KeyHint { KeyHint(of: digest) }

    package var entryKey: EntryKey { EntryKey(space: Self.space, bytes: generation.networkBytes) }

    package var register: RegisterKey { RegisterKey(space: Self.registerSpace, name: [], index: generation) }

    package static func owns(_ register: RegisterKey) -> Bool { register.space == registerSpace }

    /// The payload after the attestation, and the value of the register.
    package var content: [UInt8] {
        var writer = PayloadWriter()
        writer.byte(Self.format)
        writer.fixed(digest)
        writer.varint(UInt64(excluded.count))
        for node in excluded { writer.node(node) }
        return writer.bytes
    }

    /// The voter that attested an entry with this payload.
    package static func attester(of payload: [UInt8]) -> NodeID? {
        VoterKey(bytes: Array(payload.prefix(Attestation.keyBytes)))?.id
    }

    /// The payload of the map's entry.
    package func payload(by attestor: Attestor) -> [UInt8] { attestor.attest(entryKey, content) + content }
}

extension KeyRotation {
    /// - Returns: nil where the entry is no such decision.
    package init?(_ entry: Entry) {
        guard entry.key.space == Self.space, entry.key.bytes.count == 4 else { return nil }
        let generation = UInt32(networkBytes: entry.key.bytes[...])
        self.init(generation: generation, content: entry.payload.dropFirst(Attestation.byteCount))
    }

    /// - Returns: nil where the bytes are not of this format. Bytes after the end are of a later version.
    package init?(generation: UInt32, content: some Sequence<UInt8>) {
        var reader = PayloadReader(Array(content))
        guard generation > 0, reader.byte() == Self.format,
            let digest = reader.fixed(Blake2b256.byteCount),
            let count = reader.varint(), count <= UInt64(Self.excludedMax)
        else { return nil }
        self.init(generation: generation, digest: digest)
        for _ in 0..<count {
            guard let node = reader.node() else { return nil }
            excluded.append(node)
        }
    }
}
