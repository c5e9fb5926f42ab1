/// Which nodes can become voters. At first all can. So a stolen group key is enough, until a voter closes the mesh with an
/// entry of the map. From then on there is an entry for each node that can.
package struct Admission: Sendable {
    static let space = Keyspace(rawValue: 195)
    /// The entry that closes the mesh.
    package static let closing = EntryKey(space: space, bytes: [])

    /// The entry that admits a node. A voter attested it, or an `Invitation` did.
    package static func entryKey(_ node: NodeID) -> EntryKey { EntryKey(space: space, bytes: node.encoded()) }

    private var isClosed = false
    private var nodes: Set<NodeID> = []

    /// - Returns: whether the entry belongs here.
    mutating func take(_ entry: Entry) -> Bool {
        guard entry.key.space == Self.space else { return false }
        if entry.key == Self.closing { isClosed = true }
        if let node = try? NodeID(decoding: entry.key.bytes) { nodes.insert(node) }
        return true
    }

    mutating func remove(_ node: NodeID) { nodes.remove(node) }

    /// The nodes that can become voters; nil if all can.
    var admitted: Set<NodeID>? { isClosed ? nodes : nil }
}
