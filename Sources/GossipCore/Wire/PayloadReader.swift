/// A `WireReader` that owns its bytes, for payloads, messages and registers. Every method returns nil where the bytes end
/// early, are not in the shortest form, or exceed a bound.
package struct PayloadReader {
    /// A value that may be missing, in a box, so that nil is left for bytes that do not decode.
    package struct Optionally<Value> {
        package var value: Value?
    }

    /// Larger numbers are refused, so that no member can make a sum overflow and end the program.
    package static let numberMax: UInt64 = 1 << 53

    private let bytes: [UInt8]
    private var offset = 0
    /// Why the last read returned nil.
    package private(set) var error = WireError.value

    package init(_ bytes: [UInt8]) { self.bytes = bytes }

    package var remaining: Int { bytes.count - offset }

    package mutating func byte() -> UInt8? { read { wire throws(WireError) in try wire.byte() } }

    package mutating func word32() -> UInt32? { read { wire throws(WireError) in try wire.word32() } }

    package mutating func word64() -> UInt64? { read { wire throws(WireError) in try wire.word64() } }

    package mutating func varint(max: UInt64 = numberMax) -> UInt64? {
        read { wire throws(WireError) in
            let number = try wire.varint()
            guard number <= max else { throw .limit }
            return number
        }
    }

    /// A varint length of at most `max`, and as many bytes.
    package mutating func bytes(max: Int) -> [UInt8]? {
        read { wire throws(WireError) in try wire.bytes(max: max) }
    }

    /// The same, as UTF-8.
    package mutating func text(max: Int) -> String? {
        read { wire throws(WireError) in try wire.text(max: max) }
    }

    package mutating func fixed(_ count: Int) -> [UInt8]? {
        read { wire throws(WireError) in
            var part = try wire.part(count)
            return try part.rest(max: count)
        }
    }

    /// All remaining bytes: the fields of a later release (docs/internals/formats.md).
    package mutating func tail() -> [UInt8] { fixed(remaining) ?? [] }

    /// Two little-endian words, unlike an id in a record.
    package mutating func node() -> NodeID? {
        guard let high = word64(), let low = word64() else { return nil }
        return NodeID(high: high, low: low)
    }

    package mutating func flag() -> Bool? { byte().flatMap { $0 < 2 ? $0 == 1 : nil } }

    package mutating func optional<Value>(_ read: (inout PayloadReader) -> Value?) -> Optionally<Value>? {
        guard let isThere = flag() else { return nil }
        guard isThere else { return Optionally(value: nil) }
        return read(&self).map { Optionally(value: $0) }
    }

    @inline(__always)
    private mutating func read<Value>(_ body: (inout WireReader) throws(WireError) -> Value) -> Value? {
        let bytes = bytes
        return bytes.withUnsafeBytes { bytes in
            var wire = WireReader(UnsafeRawBufferPointer(rebasing: bytes[offset...]))
            defer { offset = bytes.count - wire.remaining }
            do throws(WireError) {
                return try body(&wire)
            } catch {
                self.error = error
                return nil
            }
        }
    }
}
