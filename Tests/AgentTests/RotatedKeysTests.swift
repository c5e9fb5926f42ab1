import GossipCore
import Testing

@testable import AgentSettings
@testable import GossipRuntime
@testable import member_agent

@Suite("The file with changed group keys")
struct RotatedKeysTests {
    private static func key(_ byte: UInt8) throws -> GroupKey {
        try #require(GroupKey(bytes: Array(repeating: byte, count: 32)))
    }

    private static let label = Array("rollcall".utf8)

    /// The keyring of a node that was set up with key 1, and has changed to key 2.
    private func changed() throws -> Keyring {
        let ring = Keyring(keys: [try Self.key(1)], label: Self.label)
        return try ring.installing(try Self.key(2)).using(try Self.key(2).hint).settling()
    }

    @Test("A replaced key in the operator's file stands for its successors, and a new one counts")
    func successors() throws {
        let directory = try TemporaryDirectory()
        #expect(try RotatedKeys.read(in: directory.path) == nil)
        let ring = try changed()
        try RotatedKeys.write(ring, in: directory.path)
        #expect(FileAccess.mode(directory.file("rotated.keys")) == 0o600)
        let kept = try #require(try RotatedKeys.read(in: directory.path))
        /// The hints of the keys that the node uses with these in the operator's file.
        func used(_ given: UInt8...) throws -> [KeyHint] {
            let ring = kept.keyring(insteadOf: try given.map(Self.key), label: Self.label)
            #expect(ring.settled == (try Self.key(2).digest))
            return ring.keys.map(\.hint)
        }
        #expect(try used(1) == [try Self.key(2).hint])
        #expect(try used(2) == [try Self.key(2).hint])
        #expect(try used(3, 1) == [try Self.key(3).hint, try Self.key(2).hint])
        #expect(try used(3) == [try Self.key(3).hint])
        let read = kept.keyring(insteadOf: [try Self.key(1)], label: Self.label)
        #expect(read.former.map(\.hint) == ring.former.map(\.hint))
    }

    @Test("However often the key has changed, the first one in the operator's file is known to be replaced")
    func manyChanges() throws {
        let directory = try TemporaryDirectory()
        var ring = Keyring(keys: [try Self.key(1)], label: Self.label)
        for next in 2...20 as ClosedRange<UInt8> {
            let key = try Self.key(next)
            ring = try ring.installing(key).using(key.hint).settling()
            try RotatedKeys.write(ring, in: directory.path)
        }
        let kept = try #require(try RotatedKeys.read(in: directory.path))
        #expect(kept.keys(insteadOf: [try Self.key(1)]).map(\.hint) == [try Self.key(20).hint])
    }

    @Test("A damaged file is refused with its name", arguments: ["", "use", "use AAAA\n", "what is this\n"])
    func damaged(text: String) throws {
        let directory = try TemporaryDirectory()
        let path = try directory.write(text, to: "rotated.keys")
        #expect {
            _ = try RotatedKeys.read(in: directory.path)
        } throws: {
            "\($0)".contains(path)
        }
    }

    @Test("The code for the next host has the new key")
    func joinCode() throws {
        let directory = try TemporaryDirectory()
        let setup = HostSetup(directory: directory.path + "/etc")
        let old = String(decoding: Base64.encode(Array(repeating: 1, count: 32)), as: UTF8.self)
        let code = JoinCode(join: ["10.0.0.1:9189"], groupKey: old, token: "secret")
        try setup.write(HostSetup.Choices(region: "asia", advertise: nil), code)
        #expect(try setup.joinCode(stateDirectory: directory.path).groupKey == old)
        try RotatedKeys.write(try changed(), in: directory.path)
        let new = String(decoding: Base64.encode(Array(repeating: 2, count: 32)), as: UTF8.self)
        #expect(try setup.joinCode(stateDirectory: directory.path).groupKey == new)
    }
}
