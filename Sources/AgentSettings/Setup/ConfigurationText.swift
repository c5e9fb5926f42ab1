import Console
import GossipRuntime
import Membership

/// The text of a configuration file, for changing single settings. Comments and all other lines stay as they are.
struct ConfigurationText {
    private let path: String
    private(set) var bytes: [UInt8]

    /// An empty configuration if there is no such file.
    init(path: String) throws(Failure) {
        self.path = path
        do {
            bytes = FileAccess.exists(path) ? try TypedText.read(path) : Array("{\n}\n".utf8)
        } catch {
            throw .failed("Cannot read \(path): \(error). Run this as root.")
        }
    }

    func settings() throws(Failure) -> [Setting: String] { try SettingsFile.parse(bytes, path: path) }

    /// - Parameter values: nil removes a setting.
    /// - Returns: the settings that had another value.
    mutating func set(_ values: [Setting: String?]) throws(Failure) -> [Setting] {
        let former = try settings()
        let changed = values.filter { former[$0.key] != $0.value }.sorted { $0.key.key < $1.key.key }
        // A new key becomes the first one, so this order sorts a new file.
        for (setting, value) in changed.reversed() { set(setting, to: value) }
        return changed.map(\.key)
    }

    private mutating func set(_ setting: Setting, to value: String?) {
        guard let document = try? TypedJSON.parse(bytes), let members = document.members else {
            preconditionFailure("the text was a JSON object, and each change keeps it one")
        }
        let line = "\"\(setting.key)\" : \(Self.json(value, of: setting))"
        guard let span = document[setting.key]?.span else {
            let text = "\n  \(line)\(members.isEmpty ? "" : ",")"
            return bytes.insert(contentsOf: text.utf8, at: document.span.lowerBound)
        }
        // Elsewhere null stands in for the removal: it needs no comma moved, and still hides a repeated key.
        if value == nil, bytes[span.upperBound] == UInt8(ascii: ","),
            members.count(where: { $0.key == setting.key }) == 1
        {
            let blanks = bytes[(span.upperBound + 1)...].prefix { $0 == 0x20 || $0 == 0x0A }
            bytes.removeSubrange(span.lowerBound..<blanks.endIndex)
        } else {
            bytes.replaceSubrange(span, with: line.utf8)
        }
    }

    private static func json(_ value: String?, of setting: Setting) -> String {
        guard let value else { return "null" }
        if setting == .join {
            return "[\(SettingsReader.parts(value).map(JSONText.quoted).joined(separator: ", "))]"
        }
        if [.maxShards, .bootstrapExpect].contains(setting), let number = Int(value) {
            return String(number)
        }
        return JSONText.quoted(value)
    }
}
