package import GossipCore
package import Sharding

/// The pre-shared key for TLS between `exec` and the nodes of other hosts (docs/internals/fail-open.md, Another node). Every node
/// derives it from the group key, and it does not reveal that key.
package struct PeerKey: Sendable {
    /// Names the group key and the application, so that one bot cannot pose as a node to another.
    package let identity: String
    package let bytes: [UInt8]

    package init(for application: ApplicationID, _ keyring: Keyring) {
        self.init("\(keyring.sealing.hint)/\(application.number)", keyring.sealing, keyring)
    }

    /// A host learns of a new group key only from its own node, so former keys count too.
    /// - Returns: nil if the identity names none of the keys.
    package init?(identity: String, _ keyring: Keyring) {
        guard let key = (keyring.keys + keyring.former).first(where: { identity.hasPrefix("\($0.hint)/") })
        else { return nil }
        self.init(identity, key, keyring)
    }

    private init(_ identity: String, _ key: GroupKey, _ keyring: Keyring) {
        self.identity = identity
        bytes = Blake2b256.hash(
            key.bytes + Blake2b256.hash(keyring.label) + Array("rollcall exec \(identity)".utf8))
    }
}

/// Printing or dumping it shows only its identity.
extension PeerKey: CustomStringConvertible, CustomReflectable {
    package var description: String { "PeerKey(\(identity))" }

    package var customMirror: Mirror { Mirror(self, children: []) }
}

/// `identity | key`
extension PeerKey {
    private static let identityBytesMax = 64

    func write(to writer: inout PayloadWriter) {
        writer.text(identity, max: Self.identityBytesMax)
        writer.bytes(bytes)
    }

    init?(from reader: inout PayloadReader) {
        guard let identity = reader.text(max: Self.identityBytesMax),
            let bytes = reader.bytes(max: Blake2b256.byteCount)
        else { return nil }
        (self.identity, self.bytes) = (identity, bytes)
    }
}
