/// A JSON string that was found and checked, but not decoded: the bytes between its quotes.
package struct JSONText: Hashable {
    /// Offsets into the scanned bytes.
    var range: Range<Int>
    /// Without a backslash the bytes are the text.
    var hasEscapes: Bool

    /// One JSON value in its shortest form.
    /// - Returns: nil if `bytes` is not exactly one value, or if it is over `bytesMax` bytes.
    package static func compacted(_ bytes: [UInt8], bytesMax: Int) -> [UInt8]? {
        bytes.withUnsafeBytes { bytes in
            var scanner = JSONScanner(bytes)
            do throws(JSONError) {
                try scanner.skipValue()
                try scanner.end()
            } catch { return nil }
            return scanner.compacted(0..<bytes.count, bytesMax: bytesMax)
        }
    }

    /// A JSON string (RFC 8259, section 7).
    package static func quoted(_ text: String) -> String {
        var json = JSONWriter(capacity: text.utf8.count + 2)
        json.string(text)
        return String(decoding: json.bytes, as: UTF8.self)
    }
}
