import CRollcallSodium

/// BLAKE2b with a result of 256 bits (RFC 7693), for content of which only the hash is kept.
package enum Blake2b256 {
    package static let byteCount = 32

    package static func hash(_ bytes: [UInt8]) -> [UInt8] {
        var hash = [UInt8](repeating: 0, count: byteCount)
        let status = crypto_generichash(&hash, hash.count, bytes, UInt64(bytes.count), nil, 0)
        precondition(status == 0, "BLAKE2b takes any message and 32 bytes of result")
        return hash
    }
}
