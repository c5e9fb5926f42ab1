import Membership

/// Writes server-sent events (WHATWG HTML, section 9.2). The data is always one line, because JSON escapes line ends.
struct EventText {
    private(set) var bytes: [UInt8] = []

    var isEmpty: Bool { bytes.isEmpty }

    /// - Parameter id: nil if the reader should keep its last id.
    mutating func event(_ name: String, id: String?, _ data: (inout JSONWriter) -> Void) {
        if let id { line("id", id) }
        line("event", name)
        var json = JSONWriter()
        data(&json)
        bytes.append(contentsOf: "data: ".utf8)
        bytes.append(contentsOf: json.bytes)
        bytes.append(contentsOf: "\n\n".utf8)
    }

    /// A comment, which clients ignore.
    mutating func comment(_ text: String) { bytes.append(contentsOf: ": \(text)\n\n".utf8) }

    private mutating func line(_ name: String, _ value: String) {
        bytes.append(contentsOf: "\(name): \(value)\n".utf8)
    }
}
