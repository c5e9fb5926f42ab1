import GossipCore
import Testing

@testable import Calls

@Suite("The sealed stream between two nodes")
struct SealedStreamTests {
    private func end(_ number: UInt8, keys: [UInt8] = [1], former: [UInt8] = [], label: [UInt8] = [])
        -> SealedStream
    {
        SealedStream(
            own: NodeID(high: 0, low: UInt64(number)), isDialling: number == 1,
            keyring: Keyring(keys: keys.compactMap(key), former: former.compactMap(key), label: label),
            random: Array(repeating: number, count: SealedStream.randomByteCount))
    }

    private func key(_ byte: UInt8) -> GroupKey? {
        GroupKey(bytes: Array(repeating: byte, count: GroupKey.byteCount))
    }

    /// - Returns: all that the first one has sent.
    @discardableResult
    private func meet(_ first: inout SealedStream, _ second: inout SealedStream) throws -> [UInt8] {
        let answered = try first.take(second.take(first.greeting).reply)
        #expect(try second.take(answered.reply).peer?.low == 1 && answered.peer?.low == 2)
        return first.greeting + answered.reply
    }

    @Test(
        "Messages arrive however their bytes are cut, also while a new key is installed",
        arguments: [1, 7, 100_000])
    func messages(size: Int) throws {
        var (first, second) = (end(1, keys: [2, 1]), end(2, keys: [1, 2]))
        try meet(&first, &second)
        let messages = [Array("secret".utf8), [], Array(repeating: 9, count: 3_000)]
        let bytes = messages.flatMap { first.seal($0) }
        #expect(!bytes.indices.contains { bytes[$0...].starts(with: "secret".utf8) })
        let parts = stride(from: 0, to: bytes.count, by: size).map { bytes[$0...].prefix(size) }
        #expect(try parts.flatMap { try second.take($0).messages } == messages)
    }

    @Test("Another key, a dropped key and another label are refused")
    func strangers() {
        for var second in [end(2, keys: [2]), end(2, keys: [2], former: [1]), end(2, label: [1])] {
            var first = end(1)
            #expect(throws: SealedStream.Broken.self) { try first.take(second.take(first.greeting).reply) }
        }
    }

    @Test("A frame cannot be changed, repeated, sent back, or played to another connection")
    func tampering() throws {
        var (first, second) = (end(1), end(2))
        let opening = try meet(&first, &second)
        let frame = first.seal([1, 2, 3])
        var flipped = frame
        flipped[5] ^= 1
        for (var stream, bytes) in [
            (second, flipped), (second, frame + frame), (first, frame), (end(3), opening + frame),
        ] {
            #expect(throws: SealedStream.Broken.self) { try stream.take(bytes) }
        }
        #expect(try second.take(frame).messages == [[1, 2, 3]])
    }

    @Test("A stranger cannot announce a large frame")
    func largeFrame() {
        var second = end(2)
        #expect(throws: SealedStream.Broken.self) { try second.take(end(1).greeting + [0, 1, 0, 0]) }
    }
}
