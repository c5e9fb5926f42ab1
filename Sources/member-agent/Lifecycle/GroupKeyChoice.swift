import AgentSettings
import GossipCore
import GossipRuntime

extension RunSettings.GroupKeySource {
    /// Reads the group keys.
    func keys(in directory: String) throws(Failure) -> [GroupKey] {
        switch self {
        case .text(let text, let name): try GroupKeyText.parse(Array(text.utf8), name: name)
        case .file(let path): try GroupKeyText.read(path: path)
        case .stateDirectory: try GroupKeyText.read(path: StateDirectory.groupKeyPath(in: directory))
        }
    }

    /// The keys that the node uses: these, or their successors after a rotation.
    func keyring(in directory: StateDirectory) throws(Failure) -> Keyring {
        let keys = try keys(in: directory.path)
        let label = Array("rollcall".utf8)
        return try RotatedKeys.read(in: directory.path)?.keyring(insteadOf: keys, label: label)
            ?? Keyring(keys: keys, label: label)
    }

    /// Checks that the keys can be read, or that `prepare` may create one.
    func check(in directory: String, isJoining: Bool) throws(Failure) {
        guard case .stateDirectory = self, !FileAccess.exists(StateDirectory.groupKeyPath(in: directory))
        else {
            _ = try keys(in: directory)
            return
        }
        if isJoining {
            throw .failed(
                "Joining a mesh needs its group key. Set ROLLCALL_GROUP_KEY_FILE to a file with the key.")
        }
    }

    /// Creates a key in the state directory, if the keys belong there and it has none.
    /// - Parameter isJoining: whether the node joins a mesh; a new key would then be wrong.
    func prepare(_ directory: StateDirectory, isJoining: Bool) throws(Failure) {
        guard case .stateDirectory = self, !FileAccess.exists(directory.groupKeyPath) else { return }
        try check(in: directory.path, isJoining: isJoining)
        do {
            try FileAccess.writeSecret(GroupKeyText.make() + [UInt8(ascii: "\n")], to: directory.groupKeyPath)
        } catch {
            throw .failed("Cannot write the group key \(directory.groupKeyPath): \(error).")
        }
    }
}
