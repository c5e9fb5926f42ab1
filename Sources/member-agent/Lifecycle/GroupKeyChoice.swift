import GossipCore
import GossipRuntime

extension RunSettings.GroupKeySource {
    /// Reads the group keys.
    func keys(in directory: StateDirectory) throws(Failure) -> [GroupKey] {
        switch self {
        case .text(let text, let name): try GroupKeyText.parse(Array(text.utf8), name: name)
        case .file(let path): try GroupKeyText.read(path: path)
        case .stateDirectory: try GroupKeyText.read(path: directory.groupKeyPath)
        }
    }

    /// The keys that the node uses: these, or their successors after a rotation.
    func keyring(in directory: StateDirectory) throws(Failure) -> Keyring {
        let keys = try keys(in: directory)
        let label = Array("rollcall".utf8)
        return try RotatedKeys.read(in: directory.path)?.keyring(insteadOf: keys, label: label)
            ?? Keyring(keys: keys, label: label)
    }

    /// Creates a key in the state directory, if the keys belong there and it has none.
    /// - Parameter isJoining: whether the node joins a mesh; a new key would then be wrong.
    func prepare(_ directory: StateDirectory, isJoining: Bool) throws(Failure) {
        guard case .stateDirectory = self, !FileAccess.exists(directory.groupKeyPath) else { return }
        if isJoining {
            throw .failed(
                "Joining a mesh needs its group key. Set ROLLCALL_GROUP_KEY_FILE to a file with the key.")
        }
        do {
            try FileAccess.writeSecret(GroupKeyText.make() + [UInt8(ascii: "\n")], to: directory.groupKeyPath)
        } catch {
            throw .failed("Cannot write the group key \(directory.groupKeyPath): \(error).")
        }
    }
}
