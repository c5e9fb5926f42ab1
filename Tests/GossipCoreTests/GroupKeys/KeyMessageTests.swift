import Testing

@testable import GossipCore

@Suite("Messages about a new group key")
struct KeyMessageTests {
    private let digest = Array(1...32 as ClosedRange<UInt8>)

    @Test("Each message is read as it was written, and no shorter part of it is one")
    func coding() throws {
        let key = try #require(SigningKey(seed: Array(repeating: 1, count: 32))).publicKey
        let messages: [KeyMessage] = [
            .missed(generation: 1, payload: Array(repeating: 5, count: 130)),
            .ask(generation: 300, .init(identity: key, hint: KeyHint(rawValue: 77))),
            .keys(
                generation: .max, from: key,
                Array(
                    repeating: .init(digest: digest, box: Array(repeating: 6, count: KeyBox.byteCount)),
                    count: Keyring.keysMax)),
        ]
        for message in messages {
            let bytes = message.encoded
            #expect(MessageKind(of: bytes) == .groupKeys && bytes.count <= Limits.messageBytesMax)
            #expect(KeyMessage(decoding: bytes) == message)
            for count in bytes.indices { #expect(KeyMessage(decoding: Array(bytes[..<count])) != message) }
        }
    }

    @Test("A rotation is read from its entry and from its register")
    func rotation() throws {
        let excluded = (1...KeyRotation.excludedMax).map { NodeID(high: UInt64($0), low: 2) }
        let rotation = KeyRotation(generation: 9, digest: digest, excluded: excluded)
        #expect(KeyRotation(generation: 9, content: rotation.content) == rotation)
        #expect(rotation.content.count <= Limits.registerBytesMax)
        let attestation = [UInt8](repeating: 0, count: Attestation.byteCount)
        let payload = attestation + rotation.content
        #expect(payload.count <= Limits.entryPayloadBytesMax)
        let stamp = Stamp(ticks: 1, writer: NodeID(high: 1, low: 1))
        #expect(KeyRotation(Entry(key: rotation.entryKey, stamp: stamp, payload: payload)) == rotation)
        #expect(KeyRotation(generation: 0, content: rotation.content) == nil)
        #expect(KeyRotation(generation: 9, content: rotation.content.dropLast()) == nil)
    }
}
