package import GossipCore
package import GossipRuntime

/// The file with the group keys of this node since `member-agent rotate-key`. The operator's own key file stays as it was: a key
/// in it that was replaced stands for its successors.
///
/// Each line has a word and 32 bytes in base64:
/// - `use`: a key; the first one encrypts
/// - `former`: a key that was replaced
/// - `settled`: the hash of the key that this node took last (`Keyring.settled`)
package struct RotatedKeys {
    private var keys: [GroupKey] = []
    private var former: [GroupKey] = []
    private var settled: [UInt8] = []

    /// - Returns: nil if there was no rotation.
    package static func read(in directory: String) throws(Failure) -> RotatedKeys? {
        let path = path(in: directory)
        guard FileAccess.exists(path) else { return nil }
        do {
            let text = String(decoding: try FileAccess.read(path), as: UTF8.self)
            guard let keys = RotatedKeys(text) else {
                throw Failure.failed(
                    "\(path) is damaged. Restore it from a backup. Only if a majority of the voters runs on other hosts, you can instead set up this node again with a new join code."
                )
            }
            return keys
        } catch let failure as Failure {
            throw failure
        } catch {
            throw .failed("Cannot read \(path): \(error).")
        }
    }

    /// Keeps all former keys that are in the file already. Without them, a very old key in the operator's file would count
    /// as a new one.
    package static func write(_ keyring: Keyring, in directory: String) throws(Failure) {
        let known = keyring.keys + keyring.former
        let older = try read(in: directory).map { $0.keys + $0.former } ?? []
        let former = keyring.former + older.filter { old in !known.contains { $0.digest == old.digest } }
        let lines =
            keyring.keys.map { ("use", $0.bytes) } + former.map { ("former", $0.bytes) }
            + (keyring.settled.isEmpty ? [] : [("settled", keyring.settled)])
        let text = lines.map { "\($0) \(String(decoding: Base64.encode($1), as: UTF8.self))\n" }.joined()
        do {
            try FileAccess.writeSecret(Array(text.utf8), to: path(in: directory))
        } catch {
            throw .failed("Cannot write \(path(in: directory)): \(error).")
        }
    }

    private static func path(in directory: String) -> String { directory + "/rotated.keys" }

    private init?(_ text: String) {
        for line in text.split(separator: "\n") {
            let words = line.split(separator: " ")
            guard words.count == 2, let bytes = Base64.decode(words[1].utf8), let key = GroupKey(bytes: bytes)
            else { return nil }
            switch words[0] {
            case "use": keys.append(key)
            case "former": former.append(key)
            case "settled": settled = bytes
            default: return nil
            }
        }
        if keys.isEmpty { return nil }
    }

    /// The keys that a node uses.
    /// - Parameter given: those of the operator.
    package func keys(insteadOf given: [GroupKey]) -> [GroupKey] {
        given.flatMap { key in (keys + former).contains { $0.digest == key.digest } ? keys : [key] }
    }

    package func keyring(insteadOf given: [GroupKey], label: [UInt8]) -> Keyring {
        Keyring(keys: keys(insteadOf: given), former: former, settled: settled, label: label)
    }
}
