import CRollcallSodium

/// Seals and opens with libsodium alone, in existing buffers.
struct BareSodium {
    private var text: [UInt8]
    private var sealed: [UInt8]
    private var tag = [UInt8](repeating: 0, count: 16)
    private var nonce = [UInt8](repeating: 1, count: 24)
    private let key = [UInt8](repeating: 2, count: 32)
    /// As long as the version, the key hint and the label of a real datagram.
    private let additionalData = [UInt8](repeating: 3, count: 10)

    /// - Parameter bytes: the size of the plaintext.
    init(bytes: Int) {
        precondition(sodium_init() >= 0)
        text = [UInt8](repeating: 4, count: bytes)
        sealed = text
    }

    /// - Parameter bytes: the number of bytes to seal, or nil for all.
    mutating func seal(bytes: Int? = nil) {
        crypto_aead_xchacha20poly1305_ietf_encrypt_detached(
            &sealed, &tag, nil, text, UInt64(bytes ?? text.count), additionalData,
            UInt64(additionalData.count), nil,
            nonce, key)
    }

    mutating func open() {
        let result = crypto_aead_xchacha20poly1305_ietf_decrypt_detached(
            &text, nil, sealed, UInt64(sealed.count), tag, additionalData, UInt64(additionalData.count),
            nonce,
            key)
        precondition(result == 0)
    }
}
