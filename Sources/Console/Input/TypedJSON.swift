/// JSON from a person or from Python, with the line of each value. It may have comments, trailing commas, `Infinity` and
/// `NaN`. `JSONDecoder` reports neither lines nor repeated keys, and its errors quote the text.
package struct TypedJSON {
    package enum Content {
        case null
        case bool(Bool)
        case number(String)
        case text(String)
        case list([TypedJSON])
        case object([(key: String, value: TypedJSON)])
    }

    package var line: Int
    package var content: Content
    /// Where it is in the UTF-8 text: a member from its key to its end, the outermost object between its braces.
    package var span = 0..<0

    /// - Parameter skipped: keys whose values are checked but not kept, to save memory.
    package static func parse(_ bytes: [UInt8], skipping skipped: Set<String> = []) throws(TypedText.Defect)
        -> TypedJSON
    {
        let text = TypedText.utf8(bytes)
        var parser = Parser(rest: text[...], count: text.count, skipped: skipped)
        let value = try parser.value(depth: 0)
        try parser.skipBlanks()
        guard parser.rest.isEmpty else { throw parser.expected("the end of the file") }
        return value
    }

    package subscript(key: String) -> TypedJSON? { members?.first { $0.key == key }?.value }

    package var members: [(key: String, value: TypedJSON)]? {
        if case .object(let all) = content { all } else { nil }
    }
    package var items: [TypedJSON]? { if case .list(let all) = content { all } else { nil } }
    package var text: String? { if case .text(let text) = content { text } else { nil } }

    package var integer: Int? {
        switch content {
        case .number(let digits), .text(let digits):
            Int(digits) ?? Double(digits).flatMap { Int(exactly: $0) }
        case .null, .bool, .list, .object: nil
        }
    }
}

private struct Parser {
    typealias Defect = TypedText.Defect

    var rest: ArraySlice<UInt8>
    let count: Int
    let skipped: Set<String>
    var line = 1

    private var offset: Int { count - rest.count }

    private static let depthMax = 64
    private static let escapes = Dictionary(
        uniqueKeysWithValues: zip("\"\\/bfnrt".utf8, "\"\\/\u{8}\u{C}\n\r\t".utf8))

    mutating func value(depth: Int) throws(Defect) -> TypedJSON {
        guard depth < Self.depthMax else { throw Defect(line: line, cause: "values are nested too deeply") }
        try skipBlanks()
        let start = line
        if consume("\"") { return TypedJSON(line: start, content: .text(try string())) }
        if consume("[") {
            var items: [TypedJSON] = []
            while try hasElement(before: "]", isFirst: items.isEmpty) {
                items.append(try value(depth: depth + 1))
            }
            return TypedJSON(line: start, content: .list(items))
        }
        guard consume("{") else { return TypedJSON(line: start, content: try word()) }
        var members: [(key: String, value: TypedJSON)] = []
        let opening = offset
        while try hasElement(before: "}", isFirst: members.isEmpty) {
            let keyOffset = offset
            guard consume("\"") else { throw expected("a key in double quotes") }
            let key = try string()
            try skipBlanks()
            guard consume(":") else { throw expected("a colon after the key") }
            var member = try value(depth: depth + 1)
            if skipped.contains(key), member.members != nil { member.content = .null }
            member.span = keyOffset..<offset
            members.append((key, member))
        }
        return TypedJSON(line: start, content: .object(members), span: opening..<offset - 1)
    }

    private mutating func hasElement(before end: String, isFirst: Bool) throws(Defect) -> Bool {
        let previous = line
        try skipBlanks()
        if consume(end) { return false }
        guard isFirst || consume(",") else {
            throw rest.isEmpty
                ? expected(end)
                : Defect(line: previous, cause: "a comma or \(end) is missing after the value")
        }
        try skipBlanks()
        return !consume(end)
    }

    private mutating func word() throws(Defect) -> TypedJSON.Content {
        let bytes = rest.prefix { (0x21...0x7E).contains($0) && !",]}/#".utf8.contains($0) }
        let word = String(decoding: bytes, as: UTF8.self)
        let content: TypedJSON.Content
        switch word {
        case "null": content = .null
        case "true", "false": content = .bool(word == "true")
        default:
            guard Double(word) != nil else {
                throw expected("text in double quotes, a number, true, false or null")
            }
            content = .number(word)
        }
        rest = rest.dropFirst(bytes.count)
        return content
    }

    /// Reads from after the opening quote.
    private mutating func string() throws(Defect) -> String {
        var bytes: [UInt8] = []
        while let byte = rest.popFirst(), byte != 0x0A {
            if byte == UInt8(ascii: "\"") {
                guard let text = String(validating: bytes, as: UTF8.self) else {
                    throw Defect(line: line, cause: TypedText.notUTF8)
                }
                return text
            }
            if byte == UInt8(ascii: "\\") { bytes += try escape() } else { bytes.append(byte) }
        }
        throw Defect(line: line, cause: "the closing quote (\") is missing")
    }

    private mutating func escape() throws(Defect) -> [UInt8] {
        let wrong = Defect(line: line, cause: "invalid escape; write a backslash as \\\\")
        guard consume("u") else {
            guard let byte = rest.popFirst().flatMap({ Self.escapes[$0] }) else { throw wrong }
            return [byte]
        }
        var units: [UInt16] = []
        repeat {
            guard let unit = UInt16(String(decoding: rest.prefix(4), as: UTF8.self), radix: 16) else {
                throw wrong
            }
            units.append(unit)
            rest = rest.dropFirst(4)
        } while consume("\\u")
        return Array(String(decoding: units, as: UTF16.self).utf8)
    }

    mutating func skipBlanks() throws(Defect) {
        while let byte = rest.first {
            if byte == 0x20 || byte == 0x09 || byte == 0x0A {
                advance()
            } else if consume("//") || consume("#") {
                rest = rest.drop { $0 != 0x0A }
            } else if consume("/*") {
                let start = line
                while !consume("*/") {
                    guard !rest.isEmpty else { throw Defect(line: start, cause: "the comment is not closed") }
                    advance()
                }
            } else if !consume("\u{A0}") {
                return
            }
        }
    }

    func expected(_ what: String) -> Defect {
        guard let next = String(decoding: rest.prefix(4), as: UTF8.self).first else {
            return Defect(line: line, cause: "the file ends too early; expected \(what)")
        }
        let isQuote = "'\u{2018}\u{2019}\u{201C}\u{201D}\u{201E}".contains(next)
        return Defect(
            line: line,
            cause: isQuote ? "use straight double quotes (\"), not curly or single ones" : "expected \(what)")
    }

    private mutating func advance() { if rest.removeFirst() == 0x0A { line += 1 } }

    private mutating func consume(_ text: String) -> Bool {
        guard rest.first == text.utf8.first, rest.starts(with: text.utf8) else { return false }
        rest = rest.dropFirst(text.utf8.count)
        return true
    }
}
