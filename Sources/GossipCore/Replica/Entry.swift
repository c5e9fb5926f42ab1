/// An entry of the map. The domain defines what the payload means.
package struct Entry: Hashable, Sendable {
    package var key: EntryKey
    package var stamp: Stamp
    /// At most `Limits.entryPayloadBytesMax`, together with `proof`.
    package var payload: [UInt8]
    /// The writer's key and signature (`Keyspace.isSigned`). Empty if nodes have no keys, as in some tests.
    package var proof: [UInt8]

    package init(key: EntryKey, stamp: Stamp, payload: [UInt8], proof: [UInt8] = []) {
        self.key = key
        self.stamp = stamp
        self.payload = payload
        self.proof = proof
    }
}
