/// Writes a JSON document as UTF-8 without white space.
///
/// `JSONEncoder` would take ten times as long, and a view of 5,000 clusters has over 3 MB. The generic parts are
/// inlinable, so that other modules specialize them.
@usableFromInline
package struct JSONWriter {
    @usableFromInline package internal(set) var bytes: [UInt8] = []
    /// Whether the current object or array already has a value.
    @usableFromInline var needsComma = false

    package init(capacity: Int = 512) { bytes.reserveCapacity(capacity) }

    /// One object, whose members `members` writes.
    package static func document(_ members: (inout JSONWriter) -> Void) -> [UInt8] {
        var json = JSONWriter(capacity: 128)
        json.object(members)
        return json.bytes
    }

    /// A message of the channel: one object with its `type` first, and a newline.
    package static func line(_ type: String, _ members: (inout JSONWriter) -> Void = { _ in }) -> [UInt8] {
        var line = document { json in
            json.field("type", type)
            members(&json)
        }
        line.append(UInt8(ascii: "\n"))
        return line
    }

    // Containers.

    @inlinable @inline(__always)
    package mutating func object(_ members: (inout JSONWriter) -> Void) {
        container(open: "{", close: "}", members)
    }

    @inlinable @inline(__always)
    package mutating func array(_ elements: (inout JSONWriter) -> Void) {
        container(open: "[", close: "]", elements)
    }

    @inlinable @inline(__always)
    mutating func container(
        open: Unicode.Scalar, close: Unicode.Scalar, _ content: (inout JSONWriter) -> Void
    ) {
        separate()
        bytes.append(UInt8(ascii: open))
        needsComma = false
        content(&self)
        bytes.append(UInt8(ascii: close))
        needsComma = true
    }

    // Members of an object.

    /// - Parameter name: must need no escaping.
    @inlinable @inline(__always)
    package mutating func key(_ name: StaticString) {
        separate()
        bytes.append(UInt8(ascii: "\""))
        name.withUTF8Buffer { bytes.append(contentsOf: $0) }
        bytes.append(UInt8(ascii: "\""))
        bytes.append(UInt8(ascii: ":"))
        needsComma = false
    }

    /// A key that may need escaping.
    package mutating func key(text name: String) {
        string(name)
        bytes.append(UInt8(ascii: ":"))
        needsComma = false
    }

    package mutating func field(_ name: StaticString, _ value: String) {
        key(name)
        string(value)
    }

    /// A nil becomes `null`.
    package mutating func field(_ name: StaticString, _ value: String?) {
        key(name)
        if let value { string(value) } else { null() }
    }

    package mutating func field(_ name: StaticString, _ value: Double) {
        key(name)
        number(value)
    }

    package mutating func field(_ name: StaticString, _ value: Double?) {
        key(name)
        if let value { number(value) } else { null() }
    }

    @inlinable
    package mutating func field(_ name: StaticString, _ value: some FixedWidthInteger) {
        key(name)
        number(value)
    }

    package mutating func field(_ name: StaticString, _ value: Bool) {
        key(name)
        bool(value)
    }

    @inlinable
    package mutating func field(_ name: StaticString, numbers: [some FixedWidthInteger]) {
        key(name)
        array { json in for number in numbers { json.number(number) } }
    }

    /// - Parameter json: a complete JSON value.
    package mutating func field(_ name: StaticString, json: [UInt8]) {
        key(name)
        value(json)
    }

    /// Copies the members of an object that `document` has written.
    package mutating func members(of document: [UInt8]) {
        guard document.count > 2 else { return }
        separate()
        needsComma = true
        bytes += document.dropFirst().dropLast()
    }

    // Values.

    package mutating func null() { raw("null") }

    package mutating func bool(_ value: Bool) { raw(value ? "true" : "false") }

    /// The shortest text for the number, always with a point or an exponent, as Python prints a float. JSON has no
    /// infinity and no NaN: they become the largest finite number and zero.
    package mutating func number(_ value: Double) {
        separate()
        needsComma = true
        if value == 0 {
            bytes.append(contentsOf: [UInt8(ascii: "0"), UInt8(ascii: "."), UInt8(ascii: "0")])
        } else if value.magnitude < 1e15, value == value.rounded(.towardZero) {
            decimal(Int64(value))
            bytes.append(UInt8(ascii: "."))
            bytes.append(UInt8(ascii: "0"))
        } else if value.isFinite {
            bytes.append(contentsOf: value.description.utf8)
        } else {
            let nearest =
                value.isNaN ? 0 : Double(signOf: value, magnitudeOf: .greatestFiniteMagnitude)
            bytes.append(contentsOf: nearest.description.utf8)
        }
    }

    @inlinable
    package mutating func number(_ value: some FixedWidthInteger) {
        separate()
        needsComma = true
        decimal(value)
    }

    package mutating func string(_ value: String) {
        separate()
        needsComma = true
        bytes.append(UInt8(ascii: "\""))
        var value = value
        value.withUTF8 { escape($0) }
        bytes.append(UInt8(ascii: "\""))
    }

    /// A string whose bytes need no escaping.
    package mutating func quoted(_ write: (inout [UInt8]) -> Void) {
        separate()
        needsComma = true
        bytes.append(UInt8(ascii: "\""))
        write(&bytes)
        bytes.append(UInt8(ascii: "\""))
    }

    /// - Parameter json: a complete JSON value.
    package mutating func value(_ json: [UInt8]) {
        separate()
        needsComma = true
        bytes.append(contentsOf: json)
    }

    // Helpers.

    @inlinable @inline(__always)
    mutating func separate() {
        if needsComma { bytes.append(UInt8(ascii: ",")) }
    }

    private mutating func raw(_ text: StaticString) {
        separate()
        needsComma = true
        text.withUTF8Buffer { bytes.append(contentsOf: $0) }
    }

    @inlinable
    mutating func decimal<Number: FixedWidthInteger>(_ value: Number) {
        bytes.appendDecimal(value)
    }

    /// Escapes quotes, backslashes and control characters (RFC 8259, section 7).
    private mutating func escape(_ text: UnsafeBufferPointer<UInt8>) {
        var start = 0
        for index in text.indices {
            let byte = text[index]
            guard byte < 0x20 || byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") else { continue }
            bytes.append(contentsOf: text[start..<index])
            start = index + 1
            bytes.append(UInt8(ascii: "\\"))
            switch byte {
            case UInt8(ascii: "\""), UInt8(ascii: "\\"): bytes.append(byte)
            case UInt8(ascii: "\n"): bytes.append(UInt8(ascii: "n"))
            case UInt8(ascii: "\r"): bytes.append(UInt8(ascii: "r"))
            case UInt8(ascii: "\t"): bytes.append(UInt8(ascii: "t"))
            default:
                bytes.append(contentsOf: "u00".utf8)
                bytes.appendHexadecimal(byte)
            }
        }
        bytes.append(contentsOf: text[start...])
    }
}
