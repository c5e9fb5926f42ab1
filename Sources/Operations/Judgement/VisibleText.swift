/// Makes names from outside safe to display. Control characters can command a terminal, and bidi characters can reorder
/// the text around a name.
package enum VisibleText {
    /// Whether it is a control character, a line or paragraph separator, or a bidi control.
    package static func isControl(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case 0..<0x20, 0x7F...0x9F, 0x061C, 0x200E, 0x200F, 0x2028...0x202E, 0x2066...0x2069: true
        default: false
        }
    }

    /// Spells such characters out, as in `<U+202E>`. Different texts stay different, as labels of metrics must.
    /// - Parameter kept: a character that the output format escapes by itself.
    package static func escape(_ text: String, keeping kept: Unicode.Scalar? = nil) -> String {
        var escaped = ""
        var rest = text.unicodeScalars[...]
        while let scalar = rest.popFirst() {
            if isControl(scalar) && scalar != kept || scalar == "<" && rest.starts(with: "U+".unicodeScalars)
            {
                escaped += "<U+\(digits(of: scalar))>"
            } else {
                escaped.unicodeScalars.append(scalar)
            }
        }
        return escaped
    }

    /// Replaces such characters in compact JSON by escapes, which leaves its values unchanged.
    package static func escape(json: String) -> String {
        json.unicodeScalars.map { isControl($0) ? "\\u" + digits(of: $0) : String($0) }.joined()
    }

    private static func digits(of scalar: Unicode.Scalar) -> String {
        String(("000" + String(scalar.value, radix: 16, uppercase: true)).suffix(4))
    }
}
