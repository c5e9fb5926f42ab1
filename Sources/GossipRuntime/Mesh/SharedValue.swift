import GossipCore

/// A key of a `Mesh`'s map with its value, as an entry of the node. The payload is 0 for a removed value, or 1 and the value.
struct SharedValue: Sendable {
    /// Signed by the writer; the latest write wins.
    static let space = Keyspace(rawValue: 64)

    var key: String
    /// nil if it was removed.
    var value: [UInt8]?

    var entryKey: EntryKey { EntryKey(space: Self.space, bytes: Array(key.utf8)) }

    var payload: [UInt8] { value.map { [1] + $0 } ?? [0] }

    func check() throws(MeshError) {
        guard key.utf8.count <= Mesh.keyBytesMax else {
            throw MeshError("The key has \(key.utf8.count) bytes; at most \(Mesh.keyBytesMax) are allowed.")
        }
        if let value, value.count > Mesh.valueBytesMax {
            throw MeshError("The value has \(value.count) bytes; at most \(Mesh.valueBytesMax) are allowed.")
        }
    }
}

extension SharedValue {
    /// - Returns: nil for another kind of entry.
    init?(removed key: EntryKey) {
        guard key.space == Self.space, let text = String(validating: key.bytes, as: UTF8.self) else {
            return nil
        }
        self.init(key: text, value: nil)
    }

    /// - Returns: nil for another kind of entry.
    init?(_ entry: Entry) {
        guard entry.key.space == Self.space, let key = String(validating: entry.key.bytes, as: UTF8.self),
            let kind = entry.payload.first, kind <= 1
        else { return nil }
        self.init(key: key, value: kind == 0 ? nil : Array(entry.payload.dropFirst()))
    }
}
