import Console
import GossipCore
package import GossipRuntime

/// Reads and creates group keys, the secret of the mesh. A file or variable holds one or more keys of 32 bytes in
/// base64, on separate lines or separated by commas. The first encrypts, all decrypt.
package enum GroupKeyText {
    /// The expected form, for errors.
    private static let shape = "32 bytes in base64, as `member-agent keygen` prints"

    /// - Parameter name: the file or variable that an error names.
    package static func parse(_ text: [UInt8], name: String) throws(Failure) -> [GroupKey] {
        var keys: [GroupKey] = []
        for part in TypedText.list(String(decoding: text, as: UTF8.self)) {
            guard let bytes = Base64.decode(Array(part.utf8)[...]) else {
                throw .failed("The group key in \(name) is not base64; it must be \(shape).")
            }
            guard let key = GroupKey(bytes: bytes) else {
                throw .failed("The group key in \(name) has \(bytes.count) bytes; it must be \(shape).")
            }
            keys.append(key)
        }
        guard !keys.isEmpty else { throw .failed("The group key in \(name) is empty; it must be \(shape).") }
        guard keys.count <= Keyring.keysMax else {
            throw .failed("\(name) has \(keys.count) group keys; at most \(Keyring.keysMax) are allowed.")
        }
        return keys
    }

    package static func read(path: String) throws(Failure) -> [GroupKey] {
        let content: [UInt8]
        do {
            content = Array(try SecretText.read(path).utf8)
        } catch {
            throw .failed("Cannot read the group key file \(path): \(error).")
        }
        return try parse(content, name: path)
    }

    /// Creates a key, as text.
    package static func make() -> [UInt8] { Base64.encode(SecureRandom.bytes(32)) }
}
