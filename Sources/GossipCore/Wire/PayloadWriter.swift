/// A `WireSink` that grows. It writes what `PayloadReader` reads.
package struct PayloadWriter {
    private struct Sink: WireSink {
        var bytes: [UInt8] = []

        mutating func put<Value: FixedWidthInteger & BitwiseCopyable>(_ value: Value) {
            withUnsafeBytes(of: value) { bytes += $0 }
        }

        mutating func put(_ part: UnsafeRawBufferPointer) { bytes += part }
    }

    private var sink = Sink()

    package init() {}

    /// Begins a message of the domain.
    package init(kind: UInt8) { byte(kind) }

    package var bytes: [UInt8] { sink.bytes }

    package mutating func byte(_ value: UInt8) { sink.byte(value) }

    package mutating func word32(_ value: UInt32) { sink.word32(value) }

    package mutating func word64(_ value: UInt64) { sink.word64(value) }

    package mutating func varint(_ value: UInt64) { sink.varint(value) }

    package mutating func bytes(_ value: [UInt8]) { sink.bytes(value) }

    /// Cuts what is longer than `max` bytes, at a character's boundary in UTF-8.
    package mutating func text(_ value: String, max: Int) { sink.text(Self.prefix(of: value, max: max)) }

    package mutating func fixed(_ value: [UInt8]) { sink.bytes += value }

    package mutating func node(_ node: NodeID) {
        word64(node.high)
        word64(node.low)
    }

    package mutating func optional<Value>(_ value: Value?, _ write: (inout PayloadWriter, Value) -> Void) {
        byte(value == nil ? 0 : 1)
        if let value { write(&self, value) }
    }

    private static func prefix(of text: String, max: Int) -> String {
        if text.utf8.count <= max { return text }
        var end = text.utf8.index(text.utf8.startIndex, offsetBy: max)
        while end.samePosition(in: text.unicodeScalars) == nil { end = text.utf8.index(before: end) }
        return String(text.unicodeScalars[..<end])
    }
}
