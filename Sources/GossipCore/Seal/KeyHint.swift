/// The first four bytes of the BLAKE2b hash of a group key. It tells which key sealed a datagram. People can
/// also use it to name a key, because it gives nothing away.
@usableFromInline
package struct KeyHint: RawRepresentable, Hashable, Sendable, CustomStringConvertible {
    /// The four bytes, big-endian.
    @usableFromInline package var rawValue: UInt32

    @inlinable
    package init(rawValue: UInt32) { self.rawValue = rawValue }

    /// - Parameter digest: `GroupKey.digest`.
    package init(of digest: [UInt8]) { rawValue = UInt32(networkBytes: digest.prefix(4)) }

    /// Eight lowercase hexadecimal digits.
    @usableFromInline package var description: String {
        let digits = String(rawValue, radix: 16)
        return String(repeating: "0", count: 8 - digits.utf8.count) + digits
    }
}
