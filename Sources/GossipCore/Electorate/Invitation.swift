import CRollcallSodium

/// Lets the nodes of further hosts become voters. It is a part of the join code: a key, and the statement of a voter that
/// this key may admit nodes.
///
/// A new host uses it once, and does not keep it. So a thief of that host can admit others only if it is or was a voter.
package struct Invitation: Sendable {
    private let seed: [UInt8]
    private let key: SigningKey
    /// The voter's attestation.
    private let voucher: [UInt8]

    private static let seedBytes = Int(crypto_sign_SEEDBYTES)

    private init?(seed: [UInt8], voucher: [UInt8]) {
        guard voucher.count == Attestation.byteCount, let key = SigningKey(seed: seed) else { return nil }
        self.seed = seed
        self.key = key
        self.voucher = voucher
    }

    /// A voter always makes the same one, so its join code stays the same.
    package init(by voter: SigningKey, in lineage: Lineage) {
        let seed = Blake2b256.hash(voter.sign(Array("rollcall invitation 1".utf8) + lineage.encoded()).bytes)
        guard let key = SigningKey(seed: seed) else { preconditionFailure("a hash has 32 bytes") }
        self.seed = seed
        self.key = key
        voucher = Attestor(key: voter, lineage: lineage).attest(Self.entryKey(key.id), [])
    }

    package init?(bytes: [UInt8]) {
        self.init(
            seed: Array(bytes.prefix(Self.seedBytes)), voucher: Array(bytes.dropFirst(Self.seedBytes)))
    }

    /// Whoever has them can admit nodes.
    package var bytes: [UInt8] { seed + voucher }

    /// The payload of the entry that admits a node.
    package func admit(_ node: NodeID, in lineage: Lineage) -> [UInt8] {
        Attestor(key: key, lineage: lineage).attest(Admission.entryKey(node), voucher) + voucher
    }

    /// - Parameter payload: of an entry that `signer` attested.
    /// - Returns: the voter that let `signer` admit nodes; nil if none did.
    static func voter(behind signer: NodeID, _ payload: [UInt8], in lineage: Lineage) -> NodeID? {
        Attestation.attester(
            of: Array(payload.dropFirst(Attestation.byteCount)), for: entryKey(signer), in: lineage)
    }

    /// What the voter signs. The map has no such entry. It is longer than that of a node, so neither can stand for the other.
    private static func entryKey(_ key: NodeID) -> EntryKey {
        EntryKey(space: Admission.space, bytes: Array("invitation".utf8) + key.encoded())
    }
}
