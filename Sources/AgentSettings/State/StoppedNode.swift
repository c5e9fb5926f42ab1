package import GossipRuntime

/// Opens the state of a stopped node, for the commands that change it.
package enum StoppedNode {
    /// - Throws: if there is no state, or if its node is running.
    package static func open(_ path: String) throws(Failure) -> (StateDirectory, Store) {
        guard FileAccess.exists(path + "/state.sqlite") else {
            throw .failed(
                "\(path) does not contain the state of a node. Set --state-dir to its state directory.")
        }
        let directory = try StateDirectory(path: path)
        return (directory, try Store(path: directory.databasePath))
    }
}
