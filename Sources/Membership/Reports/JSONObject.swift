/// The members of one JSON object, checked but not decoded. Of a repeated key the last counts, and null is like no member.
package struct JSONObject {
    private let bytes: [UInt8]
    private var members: [String: (range: Range<Int>, value: JSONScalar)] = [:]
    /// Including those of null.
    package private(set) var keys: Set<String> = []

    /// Further members, and those with longer keys, are skipped.
    private static let membersMax = 32
    private static let keyBytesMax = 32

    /// - Returns: nil unless the bytes are one object.
    package init?(_ bytes: [UInt8]) {
        self.bytes = bytes
        var (members, keys) = (members, keys)
        let isObject = bytes.withUnsafeBytes { bytes in
            var scanner = JSONScanner(bytes)
            do throws(BodyError) {
                try scanner.readBody { scanner, key throws(JSONError) in
                    _ = scanner.peek()
                    let (start, value) = (scanner.offset, try scanner.scalar())
                    guard key.range.count <= Self.keyBytesMax, keys.count < Self.membersMax,
                        let name = scanner.string(key)
                    else { return }
                    keys.insert(name)
                    members[name] = value == .null ? nil : (start..<scanner.offset, value)
                }
            } catch { return false }
            return true
        }
        guard isObject else { return nil }
        (self.members, self.keys) = (members, keys)
    }

    package func has(_ key: String) -> Bool { members[key] != nil }

    package func text(_ key: String) -> String? {
        guard case .text(let text)? = members[key]?.value else { return nil }
        return bytes.withUnsafeBytes { JSONScanner($0).string(text) }
    }

    package func number(_ key: String) -> Double? {
        guard let value = members[key]?.value, case .number = value else { return nil }
        return bytes.withUnsafeBytes { JSONScanner($0).double(value) }
    }

    /// A number without a sign or a fraction, or a text of its digits.
    package func whole(_ key: String) -> UInt64? { members[key].flatMap { whole($0.value) } }

    /// A list of lists of such numbers.
    package func lists(_ key: String) -> [[UInt64]]? {
        guard let start = members[key]?.range.lowerBound else { return nil }
        return try? bytes.withUnsafeBytes { bytes in
            var (scanner, lists) = (JSONScanner(bytes), [[UInt64]]())
            scanner.offset = start
            var hasList = try scanner.enterArray()
            while hasList {
                var (list, hasNumber) = ([UInt64](), try scanner.enterArray())
                while hasNumber {
                    guard let number = whole(try scanner.scalar()) else { throw JSONError.malformed }
                    list.append(number)
                    hasNumber = try scanner.hasNextElement()
                }
                lists.append(list)
                hasList = try scanner.hasNextElement()
            }
            return lists
        }
    }

    /// Any value, in its shortest form; `null` if there is none.
    /// - Returns: nil if it is over `bytesMax` bytes.
    package func json(_ key: String, bytesMax: Int) -> [UInt8]? {
        guard let range = members[key]?.range else { return Array("null".utf8) }
        return bytes.withUnsafeBytes { JSONScanner($0).compacted(range, bytesMax: bytesMax) }
    }

    private func whole(_ value: JSONScalar) -> UInt64? {
        let digits: Range<Int>
        switch value {
        case .number(let range, isInteger: true): digits = range
        case .text(let text): digits = text.range
        default: return nil
        }
        guard digits.count <= 20, bytes[digits].allSatisfy(Ascii.isDigit) else { return nil }
        return UInt64(String(decoding: bytes[digits], as: UTF8.self))
    }
}
