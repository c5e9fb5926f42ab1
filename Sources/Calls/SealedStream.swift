import CRollcallSodium
package import GossipCore

/// One end of a TCP connection between two nodes (docs/internals/protocol.md, Calls).
/// ```
/// greeting   version 1 | hint of the group key 4 | random 32
/// frame      length 4 | a message, sealed with ChaCha20-Poly1305. The nonce counts the frames of this direction
/// ```
/// The dialling node greets first. Each direction has its own key: BLAKE2b, keyed with the group key, of both greetings and the
/// label. So bytes from another connection do not open. The first message of each side is its node id.
package struct SealedStream: Sendable {
    package struct Broken: Error {}

    /// What some bytes have led to.
    package struct Progress: Sendable {
        package var reply: [UInt8] = []
        /// Set once, when the other side has shown that it has the key.
        package var peer: NodeID?
        package var messages: [[UInt8]] = []
    }

    package static let randomByteCount = 32
    private static let version: UInt8 = 1
    private static let greetingBytes = 5 + randomByteCount
    private static let tagBytes = Int(crypto_aead_chacha20poly1305_ietf_ABYTES)
    /// Until a side has shown the key, it can make the other keep only this much.
    private static let firstFrameBytesMax = 256

    /// Of the group key in use; nil until it is known.
    package private(set) var hint: KeyHint?
    private let own: NodeID
    private let isDialling: Bool
    private let keyring: Keyring
    private let random: [UInt8]
    private var keys: (sealing: [UInt8], opening: [UInt8])?
    private var counts = (sealed: UInt64(0), opened: UInt64(0))
    private var buffer: [UInt8] = []

    package init(own: NodeID, isDialling: Bool, keyring: Keyring, random: [UInt8]) {
        precondition(random.count == Self.randomByteCount)
        (self.own, self.isDialling, self.keyring, self.random) = (own, isDialling, keyring, random)
        hint = isDialling ? keyring.sealing.hint : nil
    }

    /// What this side sends first; nothing until it knows the key.
    package var greeting: [UInt8] { hint.map { [Self.version] + Self.bytes($0.rawValue) + random } ?? [] }

    package mutating func take(_ bytes: some Sequence<UInt8>) throws(Broken) -> Progress {
        buffer += bytes
        var (progress, start) = (Progress(), 0)
        defer { buffer = start == buffer.count ? [] : start == 0 ? buffer : Array(buffer[start...]) }
        if keys == nil {
            guard buffer.count >= Self.greetingBytes else { return progress }
            progress.reply = try greet(Array(buffer.prefix(Self.greetingBytes)))
            start = Self.greetingBytes
        }
        while buffer.count - start >= 4 {
            let length = buffer[start..<start + 4].reduce(0) { $0 << 8 | Int($1) }
            guard length >= Self.tagBytes,
                length <= (counts.opened == 0 ? Self.firstFrameBytesMax : CallLimits.lineBytesMax)
            else { throw Broken() }
            guard buffer.count - start - 4 >= length else { break }
            let message = try open(Array(buffer[start + 4..<start + 4 + length]))
            start += 4 + length
            if counts.opened > 1 {
                progress.messages.append(message)
            } else {
                var reader = PayloadReader(message)
                guard let peer = reader.node() else { throw Broken() }
                progress.peer = peer
            }
        }
        return progress
    }

    /// Call it only after both have greeted.
    package mutating func seal(_ message: [UInt8]) -> [UInt8] {
        guard let key = keys?.sealing else { preconditionFailure("a stream seals only after its greetings") }
        var sealed = [UInt8](repeating: 0, count: message.count + Self.tagBytes)
        crypto_aead_chacha20poly1305_ietf_encrypt(
            &sealed, nil, message, UInt64(message.count), nil, 0, nil, Self.nonce(counts.sealed), key)
        counts.sealed += 1
        return Self.bytes(UInt32(sealed.count)) + sealed
    }

    private mutating func open(_ sealed: [UInt8]) throws(Broken) -> [UInt8] {
        var message = [UInt8](repeating: 0, count: sealed.count - Self.tagBytes)
        guard let key = keys?.opening,
            crypto_aead_chacha20poly1305_ietf_decrypt(
                &message, nil, nil, sealed, UInt64(sealed.count), nil, 0, Self.nonce(counts.opened), key) == 0
        else { throw Broken() }
        counts.opened += 1
        return message
    }

    /// - Returns: the reply to the other side's greeting.
    private mutating func greet(_ theirs: [UInt8]) throws(Broken) -> [UInt8] {
        guard theirs[0] == Self.version,
            let key = keyring.keys.first(where: { theirs[1..<5].elementsEqual(Self.bytes($0.hint.rawValue)) }
            ),
            hint == nil || hint == key.hint
        else { throw Broken() }
        hint = key.hint
        let context =
            Array("rollcall calls".utf8) + (isDialling ? greeting + theirs : theirs + greeting)
            + keyring.label
        var both = [UInt8](repeating: 0, count: 64)
        guard crypto_generichash(&both, 64, context, UInt64(context.count), key.bytes, key.bytes.count) == 0
        else {
            throw Broken()
        }
        let (first, second) = (Array(both[..<32]), Array(both[32...]))
        keys = isDialling ? (first, second) : (second, first)
        var writer = PayloadWriter()
        writer.node(own)
        return (isDialling ? [] : greeting) + seal(writer.bytes)
    }

    private static func nonce(_ count: UInt64) -> [UInt8] { [0, 0, 0, 0] + bytes(count) }

    private static func bytes(_ number: some FixedWidthInteger) -> [UInt8] {
        withUnsafeBytes(of: number.bigEndian, Array.init)
    }
}
