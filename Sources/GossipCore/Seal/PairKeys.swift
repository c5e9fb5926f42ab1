import CRollcallSodium

/// A message of the domain that only its receiver can read, and that proves its sender. All members have the group key, so
/// the seal of a datagram proves only that some member sent it.
struct SealedMessage: Hashable, Sendable {
    /// The public key of the sender, 32 bytes.
    var sender: [UInt8]
    var tag: HashName
    /// The encrypted message, at most `Limits.messageBytesMax`.
    var bytes: [UInt8]
}

/// The secrets that this node shares with one other node each (X25519 of their identity keys). Messages are sealed with them
/// (XChaCha20-Poly1305).
///
/// The nonce is that of the datagram, which holds only one message. So a member that recorded a message cannot send it again
/// in a datagram of its own.
struct PairKeys: Sendable {
    private let own: SigningKey
    private let exchangeKey: [UInt8]
    private var secrets: [NodeID: [UInt8]] = [:]

    /// A coordinator talks to all nodes whose bots have shards. A full table is emptied, and the secrets are computed
    /// again, in 50 µs each.
    private static let countMax = 8_192

    init(own: SigningKey) {
        self.own = own
        exchangeKey = own.exchangeKey
    }

    /// - Parameter nonce: of the datagram that will carry the message.
    /// - Returns: nil if the receiver has no key.
    mutating func seal(
        _ message: [UInt8], in nonce: Nonce, to receiver: NodeID, _ key: @autoclosure () -> VoterKey?
    ) -> SealedMessage? {
        guard let secret = secret(with: receiver, key()) else { return nil }
        var bytes = message
        var tag = [UInt8](repeating: 0, count: HashName.byteCount)
        let sender = own.id.encoded()
        let status = crypto_aead_xchacha20poly1305_ietf_encrypt_detached(
            &bytes, &tag, nil, message, UInt64(message.count), sender, UInt64(sender.count), nil,
            nonce.bytes, secret)
        precondition(status == 0, "any message can be sealed")
        return SealedMessage(sender: own.publicKey.bytes, tag: HashName(tag), bytes: bytes)
    }

    /// - Parameter nonce: of the datagram that carried the message.
    /// - Returns: nil unless `sender` sealed it for this node.
    mutating func open(_ message: SealedMessage, in nonce: Nonce, from sender: NodeID) -> [UInt8]? {
        guard let secret = secret(with: sender, VoterKey(bytes: message.sender)) else { return nil }
        var bytes = message.bytes
        let data = sender.encoded()
        let status = crypto_aead_xchacha20poly1305_ietf_decrypt_detached(
            &bytes, nil, message.bytes, UInt64(message.bytes.count), message.tag.bytes, data,
            UInt64(data.count), nonce.bytes, secret)
        return status == 0 ? bytes : nil
    }

    /// - Parameter key: of the node. It is needed only the first time.
    /// - Returns: nil if the key is not that of the node.
    private mutating func secret(with node: NodeID, _ key: @autoclosure () -> VoterKey?) -> [UInt8]? {
        if let known = secrets[node] { return known }
        guard let key = key(), key.id == node, let secret = secret(with: key) else { return nil }
        if secrets.count >= Self.countMax { secrets.removeAll() }
        secrets[node] = secret
        return secret
    }

    private func secret(with peer: VoterKey) -> [UInt8]? {
        if SignatureScheme.current == .double {
            let keys = [own.publicKey, peer].sorted { $0.id < $1.id }
            return Blake2b256.hash(keys[0].bytes + keys[1].bytes)
        }
        guard let theirs = peer.exchangeKey else { return nil }
        var secret = [UInt8](repeating: 0, count: Int(crypto_box_BEFORENMBYTES))
        return crypto_box_beforenm(&secret, theirs, exchangeKey) == 0 ? secret : nil
    }
}

extension Nonce {
    /// As in the datagram.
    fileprivate var bytes: [UInt8] {
        withUnsafeBytes(of: (boot.high.bigEndian, boot.low.bigEndian, counter.littleEndian)) { Array($0) }
    }
}

extension HashName {
    fileprivate var bytes: [UInt8] { withUnsafeBytes(of: (high.bigEndian, low.bigEndian)) { Array($0) } }
}

extension SealedMessage: WireValue {
    func write(to sink: inout some WireSink) {
        sender.withUnsafeBytes { sink.put($0) }
        sink.ordered64(tag.high)
        sink.ordered64(tag.low)
        bytes.withUnsafeBytes { sink.put($0) }
    }

    init(from reader: inout WireReader) throws(WireError) {
        var key = try reader.part(VoterKey.wireBytes)
        sender = try key.rest(max: VoterKey.wireBytes)
        tag = HashName(high: try reader.ordered64(), low: try reader.ordered64())
        bytes = try reader.rest(max: Limits.messageBytesMax)
    }
}
