/// The signed statement of a voter that an entry of the map tells what was decided. It is the voter's key and
/// a signature, 32 + 64 bytes, at the beginning of the payload. Entries of attested spaces
/// (`Keyspace.isAttested`) need one. So a member that has the group key, but no voter's key, cannot invent
/// decisions.
///
/// One voter signs it, not a majority, because voters are trusted to run this code (docs/internals/voting.md,
/// Assumptions).
package enum Attestation {
    package static let byteCount = VoterKey.wireBytes + Signature.wireBytes
    /// The voter's key comes first.
    package static let keyBytes = VoterKey.wireBytes

    /// The bytes that are signed. They contain everything that gives the rest of the payload its meaning.
    static func statement(_ lineage: Lineage, _ key: EntryKey, _ content: some Sequence<UInt8>) -> [UInt8] {
        Array("rollcall attestation 1".utf8) + lineage.encoded() + [key.space.rawValue]
            + VotingRows.bytes(UInt64(key.bytes.count)) + key.bytes + content
    }

    /// - Returns: the voter that attested this payload; nil if the signature is wrong.
    static func attester(of payload: [UInt8], for key: EntryKey, in lineage: Lineage) -> NodeID? {
        guard payload.count >= byteCount,
            let voter = VoterKey(bytes: Array(payload.prefix(VoterKey.wireBytes)))
        else { return nil }
        let signature = Signature(bytes: Array(payload[VoterKey.wireBytes..<byteCount]))
        let statement = statement(lineage, key, payload.dropFirst(byteCount))
        return voter.verifies(signature, of: statement) ? voter.id : nil
    }
}

/// Attests entries with a voter's key.
package struct Attestor: Sendable {
    let key: SigningKey
    let lineage: Lineage

    package init(key: SigningKey, lineage: Lineage) {
        self.key = key
        self.lineage = lineage
    }

    /// The attestation of an entry, which goes before `content`.
    /// - Parameter content: the payload without the attestation.
    package func attest(_ entry: EntryKey, _ content: [UInt8]) -> [UInt8] {
        key.publicKey.bytes + key.sign(Attestation.statement(lineage, entry, content)).bytes
    }
}
