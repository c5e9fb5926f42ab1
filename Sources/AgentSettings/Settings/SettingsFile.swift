import Console
import GossipRuntime

/// The configuration file: one JSON object, its keys the flags in snake_case, its values text,
/// numbers, booleans or lists of text.
struct SettingsFile {
    private(set) var values: [Setting: String] = [:]
    private(set) var lines: [Setting: Int] = [:]
    private(set) var warnings: [String] = []

    static func read(path: String) throws(Failure) -> [Setting: String] {
        try SettingsFile(path: path).values
    }

    static func parse(_ bytes: [UInt8], path: String) throws(Failure) -> [Setting: String] {
        try SettingsFile(bytes, path: path).values
    }

    /// - Throws: a `Failure.usage` that names the file, the line and the cause.
    init(path: String) throws(Failure) {
        let bytes: [UInt8]
        do { bytes = try TypedText.read(path) } catch { throw Self.unreadable(path, error) }
        try self.init(bytes, path: path)
    }

    init(_ bytes: [UInt8], path: String) throws(Failure) {
        let document: TypedJSON
        do { document = try TypedJSON.parse(bytes) } catch { throw Self.unreadable(path, error) }
        guard let members = document.members else {
            throw Self.unreadable(path, .init(line: document.line, cause: "it must be a JSON object"))
        }
        let known = Dictionary(uniqueKeysWithValues: Setting.allCases.map { ($0.key, $0) })
        for (key, value) in members {
            guard let setting = known[key] else {
                let meant = Spelling.nearest(to: key.lowercased(), among: known.keys.sorted())
                let advice =
                    meant.map { "Did you mean \($0)?" } ?? "Keys are the flags of `run` in snake_case."
                throw .usage("\(path) has an unknown key: \(key) (line \(value.line)). \(advice)")
            }
            if let first = lines[setting] {
                warnings.append(
                    "\(key) (\(path), line \(value.line)) has no effect; line \(first) already sets it")
                continue
            }
            lines[setting] = value.line
            do { values[setting] = try Self.text(of: value, key) } catch {
                throw Self.unreadable(path, error)
            }
        }
    }

    /// - Returns: nil for null, which is the same as no key.
    private static func text(of value: TypedJSON, _ key: String) throws(TypedText.Defect) -> String? {
        switch value.content {
        case .null: return nil
        case .bool(let bool): return String(bool)
        case .number(let digits): return value.integer?.description ?? Double(digits)?.description
        case .text(let text): return text
        case .list(let items) where items.allSatisfy({ $0.text != nil }):
            return items.compactMap(\.text).joined(separator: ",")
        case .list, .object:
            throw .init(
                line: value.line, cause: "\(key) must be a text, a number, a boolean or a list of texts")
        }
    }

    private static func unreadable(_ path: String, _ defect: TypedText.Defect) -> Failure {
        .usage("Cannot read the configuration file \(path): \(defect).")
    }
}
