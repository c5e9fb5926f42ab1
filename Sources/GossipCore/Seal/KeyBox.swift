import CRollcallSodium

/// A group key on its way from one node to another. Only the receiver can open the box, and it knows who sealed it
/// (libsodium's `crypto_box`: X25519, XSalsa20 and Poly1305).
///
/// The nonce is a part of the key's hash, which the receiver knows. So no two different texts have the same nonce.
package enum KeyBox {
    package static let byteCount = GroupKey.byteCount + Int(crypto_box_MACBYTES)

    /// - Returns: nil if `receiver` is no key.
    package static func seal(
        _ key: GroupKey, from sender: SigningKey, to receiver: VoterKey
    ) -> [UInt8]? {
        guard let theirs = receiver.exchangeKey else { return nil }
        var box = [UInt8](repeating: 0, count: byteCount)
        let status = crypto_box_easy(
            &box, key.bytes, UInt64(key.bytes.count), nonce(key.digest), theirs, sender.exchangeKey)
        return status == 0 ? box : nil
    }

    /// - Parameter digest: the hash of the key that is expected.
    /// - Returns: nil if the box is damaged, not for this receiver, not from this sender, or has another key.
    package static func open(
        _ box: [UInt8], digest: [UInt8], from sender: VoterKey, to receiver: SigningKey
    ) -> GroupKey? {
        guard box.count == byteCount, digest.count == Blake2b256.byteCount, let theirs = sender.exchangeKey
        else { return nil }
        var bytes = [UInt8](repeating: 0, count: GroupKey.byteCount)
        let status = crypto_box_open_easy(
            &bytes, box, UInt64(box.count), nonce(digest), theirs, receiver.exchangeKey)
        guard status == 0, let key = GroupKey(bytes: bytes), key.digest == digest else { return nil }
        return key
    }

    private static func nonce(_ digest: [UInt8]) -> [UInt8] {
        Array(digest.prefix(Int(crypto_box_NONCEBYTES)))
    }
}
