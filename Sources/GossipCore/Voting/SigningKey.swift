import CRollcallSodium

/// The Ed25519 key pair of a node. With it the node votes, and opens what is meant for it alone.
package struct SigningKey: Sendable {
    package let publicKey: VoterKey
    private let secret: [UInt8]

    /// - Parameter seed: the private key of RFC 8032.
    /// - Returns: nil unless there are 32 bytes.
    package init?(seed: [UInt8]) {
        Sodium.prepare()
        guard seed.count == Int(crypto_sign_SEEDBYTES) else { return nil }
        var publicBytes = [UInt8](repeating: 0, count: VoterKey.wireBytes)
        var secretBytes = [UInt8](repeating: 0, count: Int(crypto_sign_SECRETKEYBYTES))
        guard crypto_sign_seed_keypair(&publicBytes, &secretBytes, seed) == 0,
            let key = VoterKey(bytes: publicBytes)
        else { return nil }
        publicKey = key
        secret = secretBytes
    }

    package var id: NodeID { publicKey.id }

    /// The secret for X25519 that belongs to this key.
    var exchangeKey: [UInt8] {
        var key = [UInt8](repeating: 0, count: Int(crypto_scalarmult_curve25519_BYTES))
        let status = crypto_sign_ed25519_sk_to_curve25519(&key, secret)
        precondition(status == 0, "every secret key has one")
        return key
    }

    package func sign(_ message: [UInt8]) -> Signature {
        if SignatureScheme.current == .double { return SignatureScheme.double(publicKey, message) }
        var signature = [UInt8](repeating: 0, count: Signature.wireBytes)
        let status = crypto_sign_detached(&signature, nil, message, UInt64(message.count), secret)
        precondition(status == 0, "Ed25519 signs any message")
        return Signature(bytes: signature)
    }
}
