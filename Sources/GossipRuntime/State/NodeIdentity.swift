package import GossipCore

/// The identity of this node: its key, its incarnation and its stored state. Key and store belong together. If one of
/// them is missing, this is not a first start: a new one would break the node's earlier promises.
package struct NodeIdentity: Sendable {
    package var key: SigningKey
    /// Higher than any earlier one of this node, and already on the disk.
    package var incarnation: Incarnation
    package var restored: Restored

    package var id: NodeID { key.id }

    /// The addresses of the members of the last run, those that were alive first.
    package var peers: [Address] {
        restored.members.filter { $0.state != .forgotten }.sorted { $0.state < $1.state }.map(\.gossip)
    }

    /// Reads the identity, or creates it at the first start. The store is created before the key: after a crash between
    /// the two there is a store without an owner, which the next start completes.
    package static func open(_ directory: StateDirectory) throws(Failure) -> (NodeIdentity, Store) {
        let found = try NodeKey.read(path: directory.nodeKeyPath)
        if found != nil && !FileAccess.exists(directory.databasePath) {
            throw .failed(
                "\(directory.databasePath) is missing, but node.key exists. " + StateAdvice.replacement)
        }
        let store = try Store(path: directory.databasePath, mayBeNew: found == nil)
        let owner = try store.owner()
        let key: NodeKey
        if let found {
            key = found
        } else if owner != nil {
            throw .failed(
                "\(directory.nodeKeyPath) is missing, but state.sqlite exists. " + StateAdvice.replacement)
        } else {
            key = try NodeKey.make(path: directory.nodeKeyPath)
        }
        let id = key.id
        if let owner {
            guard owner == id else {
                throw .failed(
                    "\(directory.databasePath) belongs to node \(owner), but node.key to node \(id). Restore both "
                        + "from the same backup.")
            }
        } else {
            try store.setOwner(id)
        }
        let restored = try store.restore()
        do throws(VotingRestoreError) {
            try restored.check()
        } catch {
            throw .failed(
                "\(directory.databasePath) is damaged (\(error)). " + StateAdvice.replacement)
        }
        let incarnation = try store.raiseIncarnation()
        return (NodeIdentity(key: key.signingKey, incarnation: incarnation, restored: restored), store)
    }
}
