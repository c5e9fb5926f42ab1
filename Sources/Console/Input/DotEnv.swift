/// The syntax of `.env` files: `NAME=VALUE` with `export`, comments, quotes and `${NAME}`.
package enum DotEnv {
    package struct Assignment {
        package var text: String
        package var line: Int
        /// Why the value is unusable. That matters only if the variable is ours: other programs share the file.
        package var defect: String?
        package var isQuoted = false
    }

    package enum Dialect {
        case usual
        /// For `bot.env`, which may be written for systemd: backslashes work as in a shell, and an unknown `${NAME}` is text.
        case unit
    }

    /// - Returns: the last assignment of each variable.
    package static func parse(_ bytes: [UInt8], environment: [String: String], dialect: Dialect = .usual)
        throws(TypedText.Defect) -> [String:
        Assignment]
    {
        let all = String(decoding: TypedText.utf8(bytes), as: UTF8.self).split(
            separator: "\n", omittingEmptySubsequences: false)
        var lines = all[...]
        var found: [String: Assignment] = [:]
        while var rest = lines.popFirst()?.drop(while: TypedText.isBlank) {
            let line = lines.startIndex
            if rest.contains("\0") { throw .init(line: line, cause: TypedText.notUTF8) }
            if rest.isEmpty || ["#", ";", "//"].contains(where: { rest.hasPrefix($0) }) { continue }
            if rest.hasPrefix("export ") || rest.hasPrefix("export\t") {
                rest = rest.dropFirst(7).drop(while: TypedText.isBlank)
            }
            let name = rest.prefix { $0.isASCII && ($0.isLetter || $0.isNumber || "_.-".contains($0)) }
            rest = rest[name.endIndex...].drop(while: TypedText.isBlank)
            // For Docker, a bare name passes the variable through.
            if rest.isEmpty, name == name.uppercased() { continue }
            guard !name.isEmpty, rest.popFirst() == "=" else {
                throw .init(line: line, cause: "expected NAME=VALUE")
            }
            let first = rest.drop(while: TypedText.isBlank).first
            var assignment = Assignment(text: try value(rest, &lines, dialect), line: line)
            assignment.isQuoted = first.flatMap { TypedText.closingQuotes[$0] } != nil
            if first != "'" { expand(&assignment) { environment[$0] ?? found[$0]?.text } }
            if dialect == .unit { assignment.defect = nil }
            if assignment.text.contains("\u{FFFD}") { assignment.defect = TypedText.notUTF8 }
            found[String(name)] = assignment
        }
        return found
    }

    /// - Parameter lines: the following lines, over which a quoted value may continue.
    private static func value(_ text: Substring, _ lines: inout ArraySlice<Substring>, _ dialect: Dialect)
        throws(TypedText
        .Defect) -> String
    {
        var rest = text.drop(while: TypedText.isBlank)
        guard let closing = rest.popFirst().flatMap({ TypedText.closingQuotes[$0] }) else {
            let comment = zip(text.indices, text.dropFirst()).first { text[$0].isWhitespace && $1 == "#" }
            let bare = text[..<(comment?.0 ?? text.endIndex)]
            return (dialect == .unit ? unescaped(bare, &lines) : bare).trimming(while: TypedText.isBlank)
        }
        let line = lines.startIndex
        var escapes: [Character: Character] = ["\\": "\\", closing: closing]
        if closing == "\"" { escapes.merge(["n": "\n", "r": "\r", "t": "\t", "'": "'"]) { $1 } }
        if dialect == .unit {
            escapes = closing == "\"" ? ["\\": "\\", "\"": "\"", "$": "$", "`": "`"] : [:]
        }
        var value = ""
        while rest.first != closing {
            if dialect == .unit, closing == "\"", rest == "\\", let next = lines.popFirst() {
                rest = next
            } else if let character = rest.popFirst() {
                let escaped = character == "\\" ? rest.first.flatMap { escapes[$0] } : nil
                if escaped != nil { rest.removeFirst() }
                value.append(escaped ?? character)
            } else if let next = lines.popFirst() {
                value.append("\n")
                rest = next
            } else {
                throw .init(line: line, cause: "the closing quote is missing")
            }
        }
        rest = rest.dropFirst().drop(while: TypedText.isBlank)
        guard rest.isEmpty || rest.first == "#" else {
            throw .init(line: line, cause: "the quotes must enclose the whole value")
        }
        return value
    }

    /// A backslash stands for the next character. At the end of a line, it continues the value.
    private static func unescaped(_ text: Substring, _ lines: inout ArraySlice<Substring>) -> Substring {
        var (value, rest) = (Substring(), text)
        while let character = rest.popFirst() {
            if let next = character == "\\" ? rest.popFirst() : character {
                value.append(next)
            } else {
                rest = lines.popFirst() ?? ""
            }
        }
        return value
    }

    /// Replaces `${NAME}` and `${NAME:-DEFAULT}`.
    private static func expand(_ assignment: inout Assignment, _ lookUp: (String) -> String?) {
        var rest = assignment.text[...]
        var text = ""
        while let open = rest.firstRange(of: "${"), let close = rest[open.upperBound...].firstIndex(of: "}") {
            let reference = rest[open.upperBound..<close]
            let sign = reference.firstRange(of: ":-")
            let name = String(reference[..<(sign?.lowerBound ?? close)])
            guard let value = lookUp(name) ?? sign.map({ String(reference[$0.upperBound...]) }) else {
                assignment.defect =
                    "${...} names a variable that is not set; use single quotes for literal text"
                return
            }
            guard text.utf8.count + value.utf8.count <= 1 << 20 else {
                assignment.defect = "the value is larger than 1 MiB"
                return
            }
            text += rest[..<open.lowerBound] + value
            rest = rest[close...].dropFirst()
        }
        assignment.text = text + rest
    }
}
