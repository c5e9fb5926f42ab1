import CRollcallSodium
package import GossipCore

/// The Ed25519 key of a node. It identifies the node for good and signs its votes (docs/internals/voting.md).
package struct NodeKey: Equatable {
    /// The private key of RFC 8032, from which libsodium derives the rest.
    private let seed: [UInt8]
    package let publicKey: [UInt8]

    static let seedBytes = Int(crypto_sign_SEEDBYTES)

    /// - Returns: nil unless there are 32 bytes.
    package init?(seed: [UInt8]) {
        guard seed.count == Self.seedBytes else { return nil }
        var publicKey = [UInt8](repeating: 0, count: Int(crypto_sign_PUBLICKEYBYTES))
        var secretKey = [UInt8](repeating: 0, count: Int(crypto_sign_SECRETKEYBYTES))
        guard crypto_sign_seed_keypair(&publicKey, &secretKey, seed) == 0 else { return nil }
        sodium_memzero(&secretKey, secretKey.count)
        self.seed = seed
        self.publicKey = publicKey
    }

    /// The key in the form that the voting code uses.
    package var signingKey: SigningKey {
        guard let key = SigningKey(seed: seed) else { preconditionFailure("32 bytes are a seed") }
        return key
    }

    /// The first 16 bytes of BLAKE2b of the public key.
    package var id: NodeID {
        var hash = [UInt8](repeating: 0, count: 32)
        crypto_generichash(&hash, hash.count, publicKey, UInt64(publicKey.count), nil, 0)
        func word(_ bytes: ArraySlice<UInt8>) -> UInt64 { bytes.reduce(0) { $0 << 8 | UInt64($1) } }
        return NodeID(high: word(hash[0..<8]), low: word(hash[8..<16]))
    }

    /// Reads a key file; nil if there is none yet.
    package static func read(path: String) throws(Failure) -> NodeKey? {
        guard FileAccess.exists(path) else { return nil }
        let content: [UInt8]
        do {
            content = try FileAccess.read(path)
        } catch {
            throw .failed("Cannot read the node key \(path): \(error).")
        }
        guard let seed = Base64.decode(content), let key = NodeKey(seed: seed) else {
            throw .failed(
                "The node key \(path) is damaged: it is not 32 bytes in base64. Restore it from a backup.")
        }
        return key
    }

    package static func random() -> NodeKey {
        guard let key = NodeKey(seed: SecureRandom.bytes(seedBytes)) else {
            preconditionFailure("libsodium refused a seed of its own size")
        }
        return key
    }

    /// Creates a key and writes it to a file that only its owner may read.
    package static func make(path: String) throws(Failure) -> NodeKey {
        let key = random()
        do {
            try FileAccess.writeSecret(Base64.encode(key.seed) + [UInt8(ascii: "\n")], to: path)
        } catch {
            throw .failed("Cannot write the node key \(path): \(error).")
        }
        return key
    }
}
