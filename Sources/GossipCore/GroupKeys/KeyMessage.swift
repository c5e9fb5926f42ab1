/// Messages between nodes during a rotation of the group key. The first byte is the kind, from 128 to 143.
///
/// ```
///  128 missed  generation varint, payload bytes
///  129 ask     generation varint, identity key 32, hint 4
///  130 keys    generation varint, identity key 32, keys: each hash 32, box 48
/// ```
package enum KeyMessage: Hashable, Sendable {
    /// Tells a node of a rotation that it missed: the payload of the map's entry.
    case missed(generation: UInt32, payload: [UInt8])
    /// Asks for the new key.
    case ask(generation: UInt32, Asker)
    /// The new key, and all others that the sender uses.
    case keys(generation: UInt32, from: VoterKey, [SealedKey])

    /// A group key in a `KeyBox`.
    package struct SealedKey: Hashable, Sendable {
        var digest: [UInt8]
        var box: [UInt8]
    }

    package struct Asker: Hashable, Sendable {
        var identity: VoterKey
        /// The key under which it can read the answer.
        var hint: KeyHint
    }

    package var encoded: [UInt8] {
        var writer = PayloadWriter()
        switch self {
        case .missed(let generation, let payload):
            writer.byte(128)
            writer.varint(UInt64(generation))
            writer.bytes(payload)
        case .ask(let generation, let asker):
            writer.byte(129)
            writer.varint(UInt64(generation))
            writer.fixed(asker.identity.bytes)
            writer.word32(asker.hint.rawValue)
        case .keys(let generation, let sender, let keys):
            writer.byte(130)
            writer.varint(UInt64(generation))
            writer.fixed(sender.bytes)
            for key in keys { writer.fixed(key.digest + key.box) }
        }
        return writer.bytes
    }

    /// - Returns: nil for what is damaged, and for another kind.
    package init?(decoding bytes: [UInt8]) {
        var reader = PayloadReader(bytes)
        guard let kind = reader.byte(), let generation = reader.varint().flatMap(UInt32.init(exactly:))
        else { return nil }
        switch kind {
        case 128:
            guard let payload = reader.bytes(max: Limits.entryPayloadBytesMax) else { return nil }
            self = .missed(generation: generation, payload: payload)
        case 129:
            guard let identity = reader.fixed(32).flatMap(VoterKey.init(bytes:)), let hint = reader.word32()
            else { return nil }
            self = .ask(
                generation: generation, Asker(identity: identity, hint: KeyHint(rawValue: hint)))
        case 130:
            guard let sender = reader.fixed(32).flatMap(VoterKey.init(bytes:)) else { return nil }
            var keys: [SealedKey] = []
            while reader.remaining > 0 {
                guard let digest = reader.fixed(Blake2b256.byteCount),
                    let box = reader.fixed(KeyBox.byteCount)
                else { return nil }
                keys.append(SealedKey(digest: digest, box: box))
            }
            self = .keys(generation: generation, from: sender, keys)
        default: return nil
        }
    }
}
