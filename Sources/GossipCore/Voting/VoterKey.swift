import CRollcallSodium

/// The public half of a node's Ed25519 key. The node's id follows from it.
package struct VoterKey: Hashable, Sendable {
    /// 32 bytes.
    package let bytes: [UInt8]
    /// The first 16 bytes of the BLAKE2b hash of the key.
    package let id: NodeID

    /// - Returns: nil unless there are 32 bytes.
    package init?(bytes: [UInt8]) {
        guard bytes.count == Self.wireBytes else { return nil }
        self.bytes = bytes
        let name = HashName(hashing: bytes)
        id = NodeID(high: name.high, low: name.low)
    }

    /// The public key for X25519 that belongs to this key; nil if these bytes are no key.
    var exchangeKey: [UInt8]? {
        var key = [UInt8](repeating: 0, count: Int(crypto_scalarmult_curve25519_BYTES))
        return crypto_sign_ed25519_pk_to_curve25519(&key, bytes) == 0 ? key : nil
    }

    /// Whether the owner of this key signed `message`.
    func verifies(_ signature: Signature, of message: [UInt8]) -> Bool {
        guard signature.bytes.count == Signature.wireBytes else { return false }
        if SignatureScheme.current == .double { return signature == SignatureScheme.double(self, message) }
        return crypto_sign_verify_detached(signature.bytes, message, UInt64(message.count), bytes) == 0
    }
}

extension VoterKey: WireValue {
    static let wireBytes = 32

    func write(to sink: inout some WireSink) { bytes.withUnsafeBytes { sink.put($0) } }

    init(from reader: inout WireReader) throws(WireError) {
        // The bytes are kept even if the reader keeps no contents, because the id is computed from them at
        // once.
        var bytes: [UInt8] = []
        bytes.reserveCapacity(Self.wireBytes)
        for _ in 0..<Self.wireBytes { bytes.append(try reader.byte()) }
        guard let key = VoterKey(bytes: bytes) else { throw .value }
        self = key
    }
}
