import CRollcallSodium

/// The secret that all nodes of a mesh share: 32 bytes for XChaCha20-Poly1305.
public struct GroupKey: Sendable {
    package let bytes: [UInt8]
    /// The BLAKE2b hash of the key. It names the key, and does not help to guess it.
    package let digest: [UInt8]
    package let hint: KeyHint

    package static let byteCount = Int(crypto_aead_xchacha20poly1305_ietf_KEYBYTES)

    /// - Returns: nil unless there are 32 bytes.
    public init?(bytes: [UInt8]) {
        guard bytes.count == Self.byteCount else { return nil }
        self.bytes = bytes
        digest = Blake2b256.hash(bytes)
        hint = KeyHint(of: digest)
    }
}

/// Printing or dumping a key shows only its hint.
extension GroupKey: CustomStringConvertible, CustomReflectable {
    public var description: String { "GroupKey(\(hint))" }

    public var customMirror: Mirror { Mirror(self, children: []) }
}
